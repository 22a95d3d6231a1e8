#include "os/net/tls_context.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <ctime>
#include <utility>

#include "os/net/certificates.h"
#include "os/net/tls_stream.h"
#include "os/net/trust.h"

namespace rkv::net {
namespace {

// These bound the work and the memory that a stranger's chain can cost.
constexpr int kChainSizeMax = 32 * 1024;
constexpr int kIntermediatesMax = 6;
// The client chooses the key exchange. OpenSSL's default has ffdhe8192 too, with which one
// ClientHello holds the loop for over 100 ms. The first list needs OpenSSL 3.5.
constexpr const char* kGroups = "*X25519MLKEM768:*X25519:P-256:P-384";
constexpr const char* kOlderGroups = "X25519:P-256:P-384";

// Every handshake is a full one, so each connection is checked against the present roots.
std::shared_ptr<SSL_CTX> make_ssl_context(const std::string& more_groups) {
  // A global object of a program may end its connections after main() has returned.
  OPENSSL_init_ssl(OPENSSL_INIT_NO_ATEXIT, nullptr);
  std::shared_ptr<SSL_CTX> context(SSL_CTX_new(TLS_method()), SSL_CTX_free);
  SSL_CTX* const ssl = context.get();
  if (ssl == nullptr) return nullptr;
  SSL_CTX_set_min_proto_version(ssl, TLS1_3_VERSION);
  if (SSL_CTX_set1_groups_list(ssl, (kGroups + more_groups).c_str()) != 1) {
    ERR_clear_error();
    if (SSL_CTX_set1_groups_list(ssl, (kOlderGroups + more_groups).c_str()) != 1) return nullptr;
  }
  SSL_CTX_set_num_tickets(ssl, 0);
  SSL_CTX_set_options(ssl, SSL_OP_NO_TICKET);
  SSL_CTX_set_session_cache_mode(ssl, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_mode(ssl, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_read_ahead(ssl, 1);
  SSL_CTX_set_max_cert_list(ssl, kChainSizeMax);
  SSL_CTX_set_verify_depth(ssl, kIntermediatesMax);
  SSL_CTX_set_alpn_select_cb(ssl, TlsStream::choose_protocol, nullptr);
  return context;
}

// RFC 9113, section 9.2, demands all this of TLS 1.2 under HTTP/2.
bool allow_tls_1_2(SSL_CTX* ssl) {
  SSL_CTX_set_options(ssl, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION);
  return SSL_CTX_set_cipher_list(ssl, "ECDHE+AESGCM:ECDHE+CHACHA20") == 1 &&
         SSL_CTX_set_min_proto_version(ssl, TLS1_2_VERSION) == 1;
}

using ChainCheck = std::unique_ptr<X509_STORE_CTX, FreedBy<X509_STORE_CTX_free>>;

// Prepares a check of the own certificate against the own roots, without dates. Null on failure.
ChainCheck own_chain_check(SSL_CTX* ssl) {
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(ssl, &chain);
  ChainCheck check(X509_STORE_CTX_new());
  if (check == nullptr || X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(ssl),
                                              SSL_CTX_get0_certificate(ssl), chain) != 1) {
    return nullptr;
  }
  X509_STORE_CTX_set_flags(check.get(), X509_V_FLAG_NO_CHECK_TIME);
  return check;
}

}  // namespace

Result<TlsContext> TlsContext::load(const TlsFiles& files) {
  if (files.cert.path.empty() != files.key.path.empty()) {
    return Status::invalid(files.cert.option + " and " + files.key.option + " go together");
  }
  TlsContext context;
  // In TLS 1.2 the groups also bound the curves of clients' certificates.
  context.ssl_ = make_ssl_context(files.allows_tls_1_2 ? ":P-521" : "");
  if (context.ssl_ == nullptr || (files.allows_tls_1_2 && !allow_tls_1_2(context.ssl_.get()))) {
    return Status::internal("OpenSSL: " + take_openssl_reason());
  }
  context.ca_ = files.ca;
  Result<std::shared_ptr<const Trust>> trust =
      Trust::load(files, SSL_CTX_get_cert_store(context.ssl_.get()));
  if (!trust.ok()) return trust.status();
  context.trust_ = std::move(trust).value();
  if (files.cert.path.empty()) return context;
  if (Status own = context.load_certificate(files.cert, files.key); !own.ok()) return own;
  context.examine_own_chain();
  return context;
}

Status TlsContext::load_certificate(const TlsFile& cert, const TlsFile& key) {
  const Result<std::vector<Certificate>> chain = read_certificates(cert);
  if (!chain.ok()) return chain.status();
  const Result<PrivateKey> secret = read_private_key(key);
  if (!secret.ok()) return secret.status();
  const auto own = std::ranges::find_if(chain.value(), [&secret](const Certificate& each) {
    return X509_check_private_key(each.get(), secret.value().get()) == 1;
  });
  ERR_clear_error();
  if (own == chain.value().end()) {
    return wrong_file(
        key, fmt::format("the key does not fit the certificate of {} {}", cert.option, cert.path));
  }
  bool is_taken = SSL_CTX_use_certificate(ssl_.get(), own->get()) == 1 &&
                  SSL_CTX_use_PrivateKey(ssl_.get(), secret.value().get()) == 1;
  for (const Certificate& each : chain.value()) {
    if (is_taken && each != *own) is_taken = SSL_CTX_add1_chain_cert(ssl_.get(), each.get()) == 1;
    own_expiry_s_ = std::min(own_expiry_s_, expiry_of(each.get()));
  }
  if (!is_taken) return wrong_file(cert, "OpenSSL refuses it: " + take_openssl_reason());
  cert_ = cert;
  names_ = names_in(own->get());
  return {};
}

// The own certificate need not come from the own roots. Then all certificates of its file count.
void TlsContext::examine_own_chain() {
  const ChainCheck check = own_chain_check(ssl_.get());
  const bool is_whole = check != nullptr && X509_verify_cert(check.get()) == 1;
  ERR_clear_error();
  if (!is_whole) return;
  const Trust::Chain chain = X509_STORE_CTX_get0_chain(check.get());
  own_revocation_ = trust_->find_revoked(chain);
  own_expiry_s_ = INT64_MAX;
  for (int i = 0; i < sk_X509_num(chain); ++i) {
    own_expiry_s_ = std::min(own_expiry_s_, trust_->renewed_expiry_of(sk_X509_value(chain, i)));
  }
}

bool TlsContext::has_roots() const { return trust_->has_roots(); }

std::optional<std::string> TlsContext::revocation_warning() const {
  if (own_revocation_) return wrong_file(cert_, *own_revocation_).reason();
  return trust_->find_outdated_list();
}

Status TlsContext::check_dates() const {
  const X509* const own = SSL_CTX_get0_certificate(ssl_.get());
  if (own == nullptr) return {};
  const bool has_begun = X509_cmp_current_time(X509_get0_notBefore(own)) < 0;
  if (has_begun && X509_cmp_current_time(X509_get0_notAfter(own)) > 0) return {};
  const int error = has_begun ? X509_V_ERR_CERT_HAS_EXPIRED : X509_V_ERR_CERT_NOT_YET_VALID;
  return wrong_file(cert_, describe_refusal(own, error, ca_));
}

Status TlsContext::check_mutual() const {
  for (const int purpose : {X509_PURPOSE_SSL_SERVER, X509_PURPOSE_SSL_CLIENT}) {
    const ChainCheck check = own_chain_check(ssl_.get());
    if (check == nullptr) return Status::internal("OpenSSL: " + take_openssl_reason());
    X509_STORE_CTX_set_purpose(check.get(), purpose);
    if (X509_verify_cert(check.get()) == 1) continue;
    ERR_clear_error();
    return wrong_file(cert_, describe_refusal(X509_STORE_CTX_get0_cert(check.get()),
                                              X509_STORE_CTX_get_error(check.get()), ca_));
  }
  return {};
}

std::uint64_t TlsContext::seconds_left() const {
  const std::int64_t left_s = std::min(own_expiry_s_, trust_->expires_s()) - std::time(nullptr);
  return static_cast<std::uint64_t>(std::max<std::int64_t>(left_s, 0));
}

}  // namespace rkv::net
