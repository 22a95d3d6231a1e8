#pragma once

#include <string>
#include <vector>

#include "etcd/proto/methods.h"
#include "model/access/access_rules.h"
#include "model/kv/entry.h"
#include "model/kv/range.h"

namespace rkv::etcd {

// What a client must have been granted for a request. docs/security.txt has the table. Pure.
struct RequiredRights {
  struct Keys {
    access::Right right = access::Right::kRead;
    kv::Range range;
    bool is_one = false;  // only the first key of the range counts
  };

  std::string_view method;  // a constant, for the log
  access::Needs::Standing standing =
      access::Needs::Standing::kOwnLine;  // counts if there are no keys
  std::vector<Keys> keys = {};
  std::vector<kv::LeaseId> leases = {};  // it needs write on all their keys

  // Refers to this object. It leaves out the leases.
  access::Needs needs() const;
};

// `request` has the type of the method. For a stream, this is about one of its messages.
RequiredRights rights_for(const Method& method, const Message& request);

// The keys of a lock or an election begin with this.
inline std::string lock_prefix_of(const std::string& name) { return name + '/'; }

}  // namespace rkv::etcd
