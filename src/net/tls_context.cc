#include "net/tls_context.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <ctime>
#include <utility>

#include "net/certificates.h"
#include "net/tls_stream.h"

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
std::shared_ptr<SSL_CTX> make_ssl_context() {
  // A global object of a program may end its connections after main() has returned.
  OPENSSL_init_ssl(OPENSSL_INIT_NO_ATEXIT, nullptr);
  std::shared_ptr<SSL_CTX> context(SSL_CTX_new(TLS_method()), SSL_CTX_free);
  SSL_CTX* const ssl = context.get();
  if (ssl == nullptr) return nullptr;
  SSL_CTX_set_min_proto_version(ssl, TLS1_3_VERSION);
  if (SSL_CTX_set1_groups_list(ssl, kGroups) != 1) {
    ERR_clear_error();
    if (SSL_CTX_set1_groups_list(ssl, kOlderGroups) != 1) return nullptr;
  }
  SSL_CTX_set_num_tickets(ssl, 0);
  SSL_CTX_set_session_cache_mode(ssl, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_mode(ssl, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_read_ahead(ssl, 1);
  SSL_CTX_set_max_cert_list(ssl, kChainSizeMax);
  SSL_CTX_set_verify_depth(ssl, kIntermediatesMax);
  SSL_CTX_set_alpn_select_cb(ssl, TlsStream::choose_protocol, nullptr);
  return context;
}

}  // namespace

Result<TlsContext> TlsContext::load(const TlsFiles& files) {
  if (files.cert.path.empty() != files.key.path.empty()) {
    return Status::invalid(files.cert.option + " and " + files.key.option + " go together");
  }
  TlsContext context;
  context.ssl_ = make_ssl_context();
  if (context.ssl_ == nullptr) return Status::internal("OpenSSL: " + take_openssl_reason());
  context.ca_ = files.ca;
  Status status = context.load_roots(files.ca, context.roots_);
  if (status.ok()) status = context.load_roots(files.other_ca, context.other_roots_);
  if (status.ok() && !files.cert.path.empty()) {
    status = context.load_certificate(files.cert, files.key);
  }
  if (!status.ok()) return status;
  if (std::ranges::find_first_of(context.roots_, context.other_roots_) != context.roots_.end()) {
    return wrong_file(files.other_ca,
                      fmt::format("it has the same root as {} {}: each needs a root of its own",
                                  files.ca.option, files.ca.path));
  }
  return context;
}

// A chain must end at a self-signed root. If an intermediate were enough, two files could trust the
// same certificates without having one in common.
Status TlsContext::load_roots(const TlsFile& file, std::vector<std::string>& roots) {
  if (file.path.empty()) return {};
  const Result<std::vector<Certificate>> all = read_certificates(file);
  if (!all.ok()) return all.status();
  std::int64_t last_expiry = 0;
  for (const Certificate& each : all.value()) {
    if (X509_STORE_add_cert(SSL_CTX_get_cert_store(ssl_.get()), each.get()) != 1) {
      return wrong_file(file, take_openssl_reason());
    }
    if (X509_self_signed(each.get(), 0) != 1) continue;
    roots.push_back(key_hash_of(each.get()));
    last_expiry = std::max(last_expiry, expiry_of(each.get()));
  }
  if (roots.empty()) {
    return wrong_file(file,
                      "it has no root: add the self-signed certificate that has issued these");
  }
  expires_s_ = std::min(expires_s_.value_or(last_expiry), last_expiry);
  return {};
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
    const std::int64_t expiry = expiry_of(each.get());
    expires_s_ = std::min(expires_s_.value_or(expiry), expiry);
  }
  if (!is_taken) return wrong_file(cert, "OpenSSL refuses it: " + take_openssl_reason());
  cert_ = cert;
  names_ = names_in(own->get());
  return {};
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
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(ssl_.get(), &chain);
  for (const int purpose : {X509_PURPOSE_SSL_SERVER, X509_PURPOSE_SSL_CLIENT}) {
    const std::unique_ptr<X509_STORE_CTX, FreedBy<X509_STORE_CTX_free>> check(X509_STORE_CTX_new());
    if (check == nullptr || X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(ssl_.get()),
                                                SSL_CTX_get0_certificate(ssl_.get()), chain) != 1) {
      return Status::internal("OpenSSL: " + take_openssl_reason());
    }
    X509_STORE_CTX_set_purpose(check.get(), purpose);
    X509_STORE_CTX_set_flags(check.get(), X509_V_FLAG_NO_CHECK_TIME);
    if (X509_verify_cert(check.get()) == 1) continue;
    ERR_clear_error();
    return wrong_file(cert_, describe_refusal(X509_STORE_CTX_get0_cert(check.get()),
                                              X509_STORE_CTX_get_error(check.get()), ca_));
  }
  return {};
}

std::uint64_t TlsContext::seconds_left() const {
  const std::int64_t left_s = expires_s_.value_or(INT64_MAX) - std::time(nullptr);
  return static_cast<std::uint64_t>(std::max<std::int64_t>(left_s, 0));
}

}  // namespace rkv::net
