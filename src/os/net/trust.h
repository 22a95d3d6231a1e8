#pragma once

#include <openssl/x509.h>

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/status.h"
#include "os/net/certificates.h"
#include "os/net/tls_context.h"

namespace rkv::net {

// Whom a TlsContext trusts: the authorities of its files, less the revoked certificates. OpenSSL
// checks signatures, dates and names; this class judges the chains that have passed. Any thread may
// use a loaded one.
class Trust {
 public:
  // A certificate first, then its issuers, as OpenSSL has verified them. Not empty.
  using Chain = const STACK_OF(X509) *;
  struct Refusal {
    int error;  // an X509_V_ERR_*, which decides the alert that the other side gets
    std::string reason;
  };

  // Reads the authorities into `store`, and the revocation lists. Fails as wrong_file().
  static Result<std::shared_ptr<const Trust>> load(const TlsFiles& files, X509_STORE* store);

  bool has_roots() const { return !roots_.empty() || !other_roots_.empty(); }
  // Whether the chain ends at an authority of TlsFiles::other_ca.
  bool has_other_root(Chain chain) const;
  // `is_other`: what has_other_root() said when the chain was verified, maybe by older files.
  std::optional<Refusal> check(Chain chain, bool is_other) const;
  // The reason, if a list has a certificate of the chain.
  std::optional<std::string> find_revoked(Chain chain) const;
  // Names a list whose next update is overdue. Such a list stays in force.
  std::optional<std::string> find_outdated_list() const;

  // From now on, expires_s() includes the authorities of this chain.
  void note_use(Chain chain) const;
  // Seconds since 1970: when the first authority in use expires, or the last one of a file.
  std::int64_t expires_s() const { return expires_s_; }
  // The same for one certificate. An authority that was renewed with its key has the later date.
  std::int64_t renewed_expiry_of(const X509* certificate) const;

 private:
  using Authorities = std::map<std::string, std::int64_t>;  // by key_hash_of(): the last expiry
  struct List {
    RevocationList content;
    TlsFile file;
  };

  Status load_authorities(const TlsFile& file, const TlsFile& lists, Authorities& authorities,
                          X509_STORE* store);
  Status load_lists(const TlsFile& file, const std::vector<Certificate>& authorities);
  void expire_by(std::int64_t time_s) const;

  TlsFiles files_;
  Authorities roots_;
  Authorities other_roots_;
  Authorities barred_;
  std::vector<List> lists_;
  mutable std::atomic<std::int64_t> expires_s_ = INT64_MAX;
};

}  // namespace rkv::net
