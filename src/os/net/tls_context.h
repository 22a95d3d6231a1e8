#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/status.h"

struct ssl_ctx_st;

namespace rkv::net {

class Trust;

enum class TlsMode {
  kOff,
  kOffer,    // TLS if the other side has it, else plain TCP: for moving a running cluster over
  kRequire,  // never plain TCP
};

// A PEM file. It may have text around its blocks, and any line ends.
struct TlsFile {
  std::string path;    // empty: there is none
  std::string option;  // by which a user names it, for reasons: "--cert"
};

struct TlsFiles {
  TlsFile ca;    // the roots or intermediates that the other side's certificate must come from
  TlsFile cert;  // the own certificate and its intermediates, in any order
  TlsFile key;   // without a password; it may be the same file as `cert`
  // Further roots, for another kind of caller: see TlsPeer. None of them may be in `ca`.
  TlsFile other_ca = {};
  // Lists of revoked certificates, in PEM or DER. Both count for every chain. The signatures of the
  // first are checked with `ca` when it is read, and those of the second with `other_ca`.
  TlsFile crl = {};
  TlsFile other_crl = {};
  // Certificates that come from these are refused, even if a root of `ca` has issued these.
  TlsFile barred_ca = {};
  // Also TLS 1.2, with forward secrecy and AEAD. Not for ONC RPC: see RFC 9289, section 5.
  bool allows_tls_1_2 = false;
};

// The certificates of one end of TLS connections, as a client or as a server. A value that is
// cheap to copy. Streams refer to it by a shared pointer, so its owner can assign a newly loaded
// one on their thread. New connections then use that.
class TlsContext {
 public:
  // kInvalid, with a reason that names the option, the file and what is wrong. An expired
  // certificate loads: see check_dates().
  static Result<TlsContext> load(const TlsFiles& files);

  // kInvalid if the own certificate has expired, or is not valid yet.
  Status check_dates() const;
  // kInvalid unless the own certificate comes from the roots, and is good for servers and clients.
  Status check_mutual() const;
  // Names a revocation list that has expired, or the own certificate if it is revoked.
  std::optional<std::string> revocation_warning() const;
  // Until a certificate of the own chain expires, or a root that the other side of a connection has
  // used, or the last root of a file; 0: it has.
  std::uint64_t seconds_left() const;
  // Those of the own certificate, as in TlsPeer.
  const std::vector<std::string>& names() const { return names_; }
  bool has_certificate() const { return !cert_.path.empty(); }
  bool has_roots() const;

 private:
  friend class TlsStream;
  TlsContext() = default;
  Status load_certificate(const TlsFile& cert, const TlsFile& key);
  void examine_own_chain();

  std::shared_ptr<ssl_ctx_st> ssl_;
  TlsFile ca_;
  TlsFile cert_;
  std::shared_ptr<const Trust> trust_;
  std::vector<std::string> names_;
  std::int64_t own_expiry_s_ = INT64_MAX;  // since 1970
  std::optional<std::string> own_revocation_;
};

}  // namespace rkv::net
