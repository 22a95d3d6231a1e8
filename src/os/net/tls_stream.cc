#include "os/net/tls_stream.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <new>
#include <string_view>
#include <utility>

#include "os/net/certificates.h"
#include "os/net/trust.h"

namespace rkv::net {
namespace {

// Reads of the inner stream in one call. Records without data must not keep the loop here.
constexpr int kInnerReadsMax = 16;
// Bytes that are encrypted before they are written; so about this many are buffered at most.
constexpr std::size_t kWriteChunkSize = 64 * 1024;

constexpr IoResult kNothingYet = {IoResult::Kind::kWouldBlock, 0, 0};

constexpr std::size_t kPlainRequestBytesMax = 16 * 1024;
// The end of the connection ends its body (RFC 9112, section 6.3).
constexpr std::string_view kReplyToPlainHttp =
    "HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain\r\nConnection: close\r\n\r\n"
    "This port requires TLS. Use https:// in the address.\n";

const unsigned char* as_octets(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

}  // namespace

TlsStream::TlsStream(std::shared_ptr<const TlsContext> context, std::unique_ptr<ByteStream> inner,
                     TlsTerms terms)
    : context_(std::move(context)),
      inner_(std::move(inner)),
      terms_(std::move(terms)),
      output_(std::move(terms_.first_output)),
      has_heard_(!output_.empty() || !terms_.first_input.empty()) {
  attach();
  SSL_set_accept_state(ssl_);
  using enum TlsTerms::ClientCertificate;
  if (terms_.client_certificate == kNotAsked) return;
  const int required = terms_.client_certificate == kRequired ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0;
  SSL_set_verify(ssl_, SSL_VERIFY_PEER | required, check_certificate);
}

TlsStream::TlsStream(std::shared_ptr<const TlsContext> context, std::unique_ptr<ByteStream> inner,
                     const std::string& host, const std::string& protocol)
    : context_(std::move(context)),
      inner_(std::move(inner)),
      terms_{.protocols = {protocol}, .requires_protocol = true} {
  attach();
  SSL_set_connect_state(ssl_);
  SSL_set_verify(ssl_, SSL_VERIFY_PEER, check_certificate);
  SSL_set_hostflags(ssl_, X509_CHECK_FLAG_NO_WILDCARDS | X509_CHECK_FLAG_NEVER_CHECK_SUBJECT);
  const Result<Address> numeric = Address::parse(host, 0);
  const std::string name = host.ends_with('.') ? host.substr(0, host.size() - 1) : host;
  X509_VERIFY_PARAM* const check = SSL_get0_param(ssl_);
  const bool has_name =
      numeric.ok() ? X509_VERIFY_PARAM_set1_ip_asc(check, numeric.value().host().c_str()) == 1
                   : !name.empty() && X509_VERIFY_PARAM_set1_host(check, name.c_str(), 0) == 1 &&
                         SSL_set_tlsext_host_name(ssl_, name.c_str()) == 1;
  const std::string offer = static_cast<char>(protocol.size()) + protocol;
  if (!has_name ||
      SSL_set_alpn_protos(ssl_, as_octets(offer), static_cast<unsigned>(offer.size())) != 0) {
    failure_ = "no certificate can name this host";
  }
}

void TlsStream::attach() {
  ssl_ = SSL_new(context_->ssl_.get());
  BIO* const bio = ssl_ == nullptr ? nullptr : BIO_new(bio_method());
  if (bio == nullptr) {
    SSL_free(ssl_);
    throw std::bad_alloc();
  }
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  SSL_set_bio(ssl_, bio, bio);
  SSL_set_app_data(ssl_, this);
}

TlsStream::~TlsStream() {
  if (!is_finishing_ && failure_.empty() && SSL_is_init_finished(ssl_) == 1) SSL_shutdown(ssl_);
  if (!output_.empty()) inner_->write(output_.data(), output_.size());
  SSL_free(ssl_);
  ERR_clear_error();
}

// ---- between OpenSSL and the inner stream -------------------------------------------------------

const BIO_METHOD* TlsStream::bio_method() {
  static const BIO_METHOD* const kMethod = [] {
    BIO_METHOD* const method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "stream");
    if (method == nullptr) throw std::bad_alloc();
    BIO_meth_set_read_ex(method, read_inner);
    BIO_meth_set_write_ex(method, keep_output);
    BIO_meth_set_ctrl(method, [](BIO*, int command, auto number, void*) -> decltype(number) {
      return command == BIO_CTRL_FLUSH ? 1 : 0;
    });
    return method;
  }();
  return kMethod;
}

// To OpenSSL every lack of input is a passing one. stop_ has the truth.
int TlsStream::read_inner(BIO* bio, char* buffer, std::size_t size, std::size_t* taken) {
  TlsStream& self = *static_cast<TlsStream*>(BIO_get_data(bio));
  BIO_clear_retry_flags(bio);
  if (std::string& first = self.terms_.first_input; !first.empty()) {
    *taken = first.copy(buffer, size);
    first = first.substr(*taken);
    return 1;
  }
  if (self.reads_left_ > 0 && self.stop_.kind == IoResult::Kind::kWouldBlock) {
    const IoResult result = self.inner_->read(buffer, size);
    // After a short read the socket is empty, and one more call would only say so.
    self.reads_left_ = result.bytes < size ? 0 : self.reads_left_ - 1;
    *taken = result.bytes;
    if (result.kind == IoResult::Kind::kBytes) {
      self.has_heard_ = true;
      return 1;
    }
    self.stop_ = result;
  }
  BIO_set_retry_read(bio);
  return 0;
}

int TlsStream::keep_output(BIO* bio, const char* data, std::size_t size, std::size_t* taken) {
  try {
    static_cast<TlsStream*>(BIO_get_data(bio))->output_.append(data, size);
  } catch (const std::bad_alloc&) {
    return 0;  // an exception must not pass through C
  }
  *taken = size;
  return 1;
}

IoResult TlsStream::flush() {
  while (!output_.empty()) {
    const IoResult result = inner_->write(output_.data(), output_.size());
    if (result.kind != IoResult::Kind::kBytes) return result;
    output_.erase(0, result.bytes);
    if (output_.empty() && is_finishing_) inner_->finish_output();
  }
  constexpr std::size_t kKeptSize = 4096;  // a server has many idle connections
  if (output_.capacity() > kKeptSize) output_.shrink_to_fit();
  return {IoResult::Kind::kBytes, 0, 0};
}

// ---- the handshake ------------------------------------------------------------------------------

int TlsStream::choose_protocol(SSL* ssl, const unsigned char** chosen, unsigned char* chosen_size,
                               const unsigned char* offered, unsigned offered_size,
                               void* /*unused*/) {
  const std::string_view list(reinterpret_cast<const char*>(offered), offered_size);
  for (const std::string& own : static_cast<TlsStream*>(SSL_get_app_data(ssl))->terms_.protocols) {
    for (std::size_t at = 0; at < list.size(); at += 1 + offered[at]) {
      if (list.substr(at + 1, offered[at]) != own) continue;
      *chosen = offered + at + 1;
      *chosen_size = offered[at];
      return SSL_TLSEXT_ERR_OK;
    }
  }
  return SSL_TLSEXT_ERR_ALERT_FATAL;
}

// OpenSSL calls this for each fault, and for each good certificate from the root down.
int TlsStream::check_certificate(int is_good, X509_STORE_CTX* check) {
  const X509* const certificate = X509_STORE_CTX_get_current_cert(check);
  if (certificate == nullptr) return is_good;
  const auto* const ssl =
      static_cast<SSL*>(X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx()));
  TlsStream& self = *static_cast<TlsStream*>(SSL_get_app_data(ssl));
  if (is_good == 0) {
    self.failure_ =
        describe_refusal(certificate, X509_STORE_CTX_get_error(check), self.context_->ca_);
    return 0;
  }
  if (X509_STORE_CTX_get_error_depth(check) > 0) return 1;
  const Trust& trust = *self.context_->trust_;
  const Trust::Chain chain = X509_STORE_CTX_get0_chain(check);
  self.peer_.has_other_root = trust.has_other_root(chain);
  const std::optional<Trust::Refusal> refusal = trust.check(chain, self.peer_.has_other_root);
  if (!refusal) return 1;
  X509_STORE_CTX_set_error(check, refusal->error);
  self.failure_ = refusal->reason;
  return 0;
}

Result<bool> TlsStream::handshake() {
  if (!failure_.empty()) return Status(StatusCode::kDenied, failure_);
  ERR_clear_error();
  reads_left_ = kInnerReadsMax;
  const int returned = SSL_do_handshake(ssl_);
  if (ERR_GET_REASON(ERR_peek_error()) == SSL_R_HTTP_REQUEST &&
      std::ranges::contains(terms_.protocols, kHttpProtocol)) {
    output_ = kReplyToPlainHttp;
    // Newer versions of OpenSSL have read only five bytes. A close with unread input is a reset.
    std::string rest(kPlainRequestBytesMax, '\0');
    inner_->read(rest.data(), rest.size());
  }
  const IoResult stop = returned == 1 ? kNothingYet : stop_of(returned);
  // If this fails, the next read says why: the other side may have sent its reason.
  flush();
  if (returned == 1) return end_handshake();
  if (!failure_.empty()) return Status(StatusCode::kDenied, failure_);
  if (stop.kind == IoResult::Kind::kWouldBlock) return false;
  return Status::unavailable("the other side has closed the connection in the handshake");
}

Result<bool> TlsStream::end_handshake() {
  const unsigned char* protocol = nullptr;
  unsigned size = 0;
  SSL_get0_alpn_selected(ssl_, &protocol, &size);
  peer_.protocol.assign(protocol, protocol + size);
  if (size == 0 && terms_.requires_protocol) {
    failure_ = "the other side does not name the protocol " + terms_.protocols.front() + " (ALPN)";
    return Status(StatusCode::kDenied, failure_);
  }
  has_read_ahead_ = SSL_has_pending(ssl_) == 1 || !terms_.first_input.empty();
  const STACK_OF(X509)* const chain = SSL_get0_verified_chain(ssl_);
  if (sk_X509_num(chain) <= 0) return true;
  peer_.has_certificate = true;
  peer_.names = names_in(sk_X509_value(chain, 0));
  peer_.common_name = common_name_in(sk_X509_value(chain, 0));
  failure_ = distrust();
  if (failure_.empty()) return true;
  return Status(StatusCode::kDenied, failure_);
}

std::string TlsStream::distrust() const {
  const std::shared_ptr<const Trust>& trust = context_->trust_;
  if (!peer_.has_certificate || trusted_by_.lock() == trust) return {};
  const Trust::Chain chain = SSL_get0_verified_chain(ssl_);
  if (const auto refusal = trust->check(chain, peer_.has_other_root)) return refusal->reason;
  trust->note_use(chain);
  trusted_by_ = trust;
  return {};
}

// An alert is all that the other side tells (RFC 8446, section 6.2).
std::string TlsStream::describe_error() const {
  const std::string refuses = "it refuses the certificate of " + context_->cert_.option + ": ";
  switch (ERR_GET_REASON(ERR_peek_error())) {
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
    case SSL_R_TLSV1_ALERT_DECRYPT_ERROR:
      return refuses + "unknown root";
    case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
      return refuses + "it has expired";
    case SSL_R_SSLV3_ALERT_CERTIFICATE_REVOKED:
      return refuses + "it is revoked";
    case SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE:
      return refuses + "it is not for this use (extendedKeyUsage)";
    case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
      if (const Status dates = context_->check_dates(); !dates.ok()) return dates.reason();
      if (SSL_is_server(ssl_) == 0) return refuses + "it is bad, or not valid yet there";
      return refuses + "probably a wrong name; it names " + list_of_names(context_->names());
    case SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED:
      return "it requires a certificate";
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
      return "it has shown no certificate";
    case SSL_R_UNSUPPORTED_PROTOCOL:
    case SSL_R_TLSV1_ALERT_PROTOCOL_VERSION:
      return SSL_get_min_proto_version(ssl_) == TLS1_2_VERSION ? "it speaks neither TLS 1.2 nor 1.3"
                                                               : "it does not speak TLS 1.3";
    case SSL_R_NO_SHARED_CIPHER:
      return "it offers no fitting cipher; TLS 1.2 needs ECDHE with AES-GCM or ChaCha20";
    case SSL_R_NO_APPLICATION_PROTOCOL:
    case SSL_R_TLSV1_ALERT_NO_APPLICATION_PROTOCOL:
      return "it does not speak the protocol " + terms_.protocols.front() + " (ALPN)";
    case SSL_R_WRONG_VERSION_NUMBER:
    case SSL_R_HTTP_REQUEST:
      return "it does not speak TLS";
    default:
      return take_openssl_reason();
  }
}

// Why a call of OpenSSL has moved no bytes.
IoResult TlsStream::stop_of(int returned) {
  const int error = SSL_get_error(ssl_, returned);
  if (error == SSL_ERROR_WANT_READ) return stop_;
  if (error == SSL_ERROR_ZERO_RETURN) return stop_ = {IoResult::Kind::kEnd, 0, 0};
  if (failure_.empty()) failure_ = describe_error();
  ERR_clear_error();
  return stop_ = {IoResult::Kind::kError, 0, EPROTO};
}

// ---- data ---------------------------------------------------------------------------------------

// SSL_get_error() needs an empty queue of errors. Looking at it is cheaper than clearing it.
IoResult TlsStream::read(char* buffer, std::size_t size) {
  has_read_ahead_ = false;
  if (!failure_.empty()) return {IoResult::Kind::kError, 0, EPROTO};
  if (ERR_peek_error() != 0) ERR_clear_error();
  reads_left_ = kInnerReadsMax;
  std::size_t filled = 0;
  while (filled < size) {
    std::size_t count = 0;
    const int returned = SSL_read_ex(ssl_, buffer + filled, size - filled, &count);
    if (returned != 1) {
      const IoResult stop = stop_of(returned);
      if (filled == 0) return stop;
      has_read_ahead_ = stop.kind != IoResult::Kind::kWouldBlock;  // the next read tells it
      break;
    }
    filled += count;
    const bool is_pending = SSL_has_pending(ssl_) == 1;
    has_read_ahead_ = is_pending && filled == size;
    if (!is_pending && reads_left_ == 0) break;
  }
  return {IoResult::Kind::kBytes, filled, 0};
}

bool TlsStream::has_buffered_input() const { return has_read_ahead_; }

IoResult TlsStream::write(const char* data, std::size_t size) {
  if (!failure_.empty()) return {IoResult::Kind::kError, 0, EPROTO};
  std::size_t taken = 0;
  IoResult flushed = flush();
  while (taken < size && flushed.kind == IoResult::Kind::kBytes) {
    std::size_t count = 0;
    if (SSL_write_ex(ssl_, data + taken, std::min(size - taken, kWriteChunkSize), &count) != 1) {
      ERR_clear_error();
      flushed = {IoResult::Kind::kError, 0, EPIPE};
      break;
    }
    taken += count;
    flushed = flush();
  }
  return taken > 0 ? IoResult{IoResult::Kind::kBytes, taken, 0} : flushed;
}

void TlsStream::finish_output() {
  if (std::exchange(is_finishing_, true)) return;
  if (failure_.empty()) SSL_shutdown(ssl_);
  ERR_clear_error();
  if (output_.empty()) inner_->finish_output();
  flush();
}

}  // namespace rkv::net
