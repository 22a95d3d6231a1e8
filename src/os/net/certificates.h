#pragma once

#include <openssl/x509.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/status.h"
#include "os/net/tls_context.h"

namespace rkv::net {

// Reads X.509 certificates and keys, and describes them for people.

template <auto Free>
struct FreedBy {
  template <typename T>
  void operator()(T* object) const {
    Free(object);
  }
};
using Certificate = std::unique_ptr<X509, FreedBy<X509_free>>;
using RevocationList = std::unique_ptr<X509_CRL, FreedBy<X509_CRL_free>>;
using PrivateKey = std::unique_ptr<EVP_PKEY, FreedBy<EVP_PKEY_free>>;

// kInvalid, with a reason that begins with the option and the path.
Status wrong_file(const TlsFile& file, const std::string& what);

// All certificates of the file, at least one. These three fail as wrong_file().
Result<std::vector<Certificate>> read_certificates(const TlsFile& file);
// The key is of a kind that TLS 1.3 can sign with.
Result<PrivateKey> read_private_key(const TlsFile& file);
// All lists of the file, at least one. The file is PEM or DER.
Result<std::vector<RevocationList>> read_revocation_lists(const TlsFile& file);

// See TlsPeer::names. Names with other than printable ASCII characters are left out.
std::vector<std::string> names_in(const X509* certificate);
// See TlsPeer::common_name. It is UTF-8.
std::string common_name_in(const X509* certificate);
// The hash of its public key. It stays the same when a root is renewed with its key.
std::string key_hash_of(const X509* certificate);
// Seconds since 1970.
std::int64_t expiry_of(const X509* certificate);
// For messages: "CN=a", and "2030-01-31 12:00 UTC".
std::string text_of(const X509_NAME* name);
std::string text_of(const ASN1_TIME* time);
// Why it was refused, for an X509_V_ERR_*: "the certificate of CN=a has expired on ...".
std::string describe_refusal(const X509* certificate, int error, const TlsFile& roots);
// The reason of OpenSSL's last error on this thread. Clears the errors.
std::string take_openssl_reason();

}  // namespace rkv::net
