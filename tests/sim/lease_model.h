#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "model/cluster/member_list.h"
#include "model/kv/command.h"
#include "model/kv/lease.h"
#include "sim/model.h"

namespace rkv::sim {

// The part of the model for the commands from kv::Command::Kind::kLevel on. It knows no time.
class LeaseModel {
 public:
  // A lease from its grant to its end. Its id may be granted again afterwards.
  struct Life {
    std::uint64_t ttl_ms = 0;
    Position granted = 0;
    Position ended = 0;  // 0: it has not ended
  };
  // Sees each lease that ends by an expiry, when the first replica applies that.
  using Expired = std::function<void(kv::LeaseId id, const Life& life)>;

  void observe(Expired expired) { expired_ = std::move(expired); }
  // Executes such a command, or a kMembers, on these keys. Positions must grow.
  Effect apply(const kv::Command& command, const KeyStates& keys, Position position);

  // The size of these keys and of the leases, and whether the limit forbids changes of them.
  std::uint64_t size_of(const KeyStates& keys) const;
  bool forbids(const KeyStates& keys, const KeyStates& changes, bool adds_lease = false) const;
  std::uint64_t size_limit() const { return size_limit_; }

  // The leases after the last command.
  const LeaseStates& present() const { return present_; }
  // Null if the lease did not exist at this position. Valid until the next command.
  const Life* life_at(kv::LeaseId id, Position position) const;
  std::uint64_t expiries() const { return expiries_; }
  std::uint64_t void_expiries() const { return void_expiries_; }  // a renewal came first

 private:
  Effect compact(Position revision, Position position);
  Effect grant(const kv::LeaseOrder& order, const KeyStates& keys, Position position);
  Effect renew(const kv::LeaseOrder& order, Position position);
  Effect end(const kv::Command& command, const KeyStates& keys, Position position);

  LeaseStates present_;
  std::map<kv::LeaseId, std::vector<Life>> lives_;
  MembersAt members_;
  Position compacted_ = 0;
  std::uint64_t size_limit_ = 0;
  Expired expired_;
  std::uint64_t expiries_ = 0;
  std::uint64_t void_expiries_ = 0;
};

}  // namespace rkv::sim
