#pragma once

#include <absl/functional/function_ref.h>

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "model/access/access_file.h"
#include "model/access/caller.h"
#include "model/kv/entry.h"

namespace rkv::access {

enum class Right { kRead, kWrite };

// What a caller must have been granted for a call. It refers to the call's arguments.
struct Needs {
  // What a call needs if it names no keys.
  enum class Standing {
    kNone,
    kAnyLineOrPeer,  // as the next one, or the peer certificate of a host that is no member
    kAnyLine,        // a line of the access file names the caller, or it has a member's certificate
    kOwnLine,   // a line names the caller, whatever right it grants; over UDP it must grant `read`
    kAnyWrite,  // the caller has `write` on some keys
    kTrial,     // as kAnyLine, but not over UDP
    kAdmin,
  };
  // A key, or the keys from `first` up to below `end`; an empty end is behind the last key.
  struct Keys {
    Right right = Right::kRead;
    std::string_view first;
    std::string_view end;
    bool is_one = false;
  };

  const char* procedure = "";  // for messages
  Standing standing = Standing::kAnyLine;
  std::vector<Keys> keys = {};
};

// All that the lines allow one caller.
struct Rights {
  struct Grant {
    bool may_read = false;
    bool may_write = false;
  };
  bool is_admin = false;
  std::map<std::string, Grant> grants;  // by prefix
};

// The lines of an access file, arranged so that a check takes logarithmic time. Pure.
class AccessRules {
 public:
  explicit AccessRules(std::vector<AccessLine> lines);
  // Reads the file of --access, and so blocks. kInvalid, with a reason that names the file.
  static Result<AccessRules> read(const std::string& path, Doubts& doubts);

  // kDenied, with a reason that names the missing right and the caller.
  Status check(const Caller& caller, const Needs& needs) const;
  // The same for a call that reaches all keys of a lease. The reason names none of them.
  Status check(const Caller& caller, const char* procedure, Right right, kv::LeaseId id,
               const std::set<std::string, std::less<>>& keys) const;
  bool is_admin(const Caller& caller) const;
  Rights rights_of(const Caller& caller) const;
  // The first name in the caller's certificate that has a line; null if none has.
  const std::string* matched_name(const Caller& caller) const;

  // Below 2^32. The order of the lines does not count.
  std::uint64_t hash() const { return hash_; }
  bool has_names() const { return !by_name_.empty() || !by_common_name_.empty(); }
  bool has_common_name(std::string_view name) const { return by_common_name_.contains(name); }
  bool operator==(const AccessRules& other) const { return lines_ == other.lines_; }

 private:
  // Each prefix with the end of its keys. None begins with another one.
  using Prefixes = std::map<std::string, std::string, std::less<>>;
  // The lines of one name or network.
  struct Granted {
    bool is_admin = false;
    Prefixes read;
    Prefixes write;
  };
  using ByName = std::map<std::string, Granted, std::less<>>;

  Granted& granted_by(const AccessLine& line);
  // Whether `test` holds for what some name or network of the caller was granted.
  bool any(const Caller& caller, absl::FunctionRef<bool(const Granted&)> test) const;
  bool has_standing(const Caller& caller, Needs::Standing standing) const;
  bool covers(const Caller& caller, const Needs::Keys& keys) const;

  std::vector<AccessLine> lines_;  // sorted, each once
  ByName by_name_;
  ByName by_common_name_;
  ByName by_user_;
  std::map<net::Network, Granted> by_network_;
  std::set<unsigned> network_bits_;
  std::uint64_t hash_ = 0;
};

// For messages: "billing.example (192.0.2.7)", "192.0.2.7 (over UDP)". It has the name that
// one of `rules` matches, or else the names of the certificate.
std::string describe_caller(const Caller& caller, const AccessRules* rules = nullptr);
// The owner of the leases that it is granted: see kv::Lease.
std::string owner_name_of(const Caller& caller, const AccessRules* rules);

}  // namespace rkv::access
