#pragma once

#include <cstdint>
#include <functional>
#include <map>

#include "base/ids.h"
#include "base/random.h"
#include "base/time.h"
#include "model/kv/command.h"
#include "model/kv/lease.h"
#include "sim/counters.h"
#include "sim/invariants_state.h"
#include "sim/replica_caller.h"
#include "sim/scheduler.h"
#include "sim/violation.h"

namespace rkv::sim {

// Clients that grant leases, put keys on them, renew them, and revoke or abandon them. They also
// compact the history. Only they write their keys, and no history records those. Checks that no
// lease expires less than its TTL of true time after its grant or a successful renewal was sent.
class LeaseHolders {
 public:
  // The arguments passed by reference must outlive the object.
  LeaseHolders(const Scheduler& scheduler, ReplicaCaller& caller, std::uint64_t seed,
               States& states, Counters& counters, Violation& violation);
  LeaseHolders(const LeaseHolders&) = delete;
  LeaseHolders& operator=(const LeaseHolders&) = delete;

  void start();
  // The holders begin no further call.
  void stop() { is_stopped_ = true; }
  // Grants a lease that nobody renews. Tries until `granted` can be called.
  void abandon_one(Duration ttl, const std::function<void()>& granted);

 private:
  struct Held {
    kv::LeaseId id = 0;
    Duration ttl;
  };
  // What is known of a lease from one grant to its end, in true time.
  struct Times {
    TimePoint trusted_until;
    TimePoint expired_at = kNever;
  };
  // Null: the write has failed, or its result is unknown.
  using Written = std::function<void(const kv::Applied* applied)>;

  void write(const kv::Command& command, const Written& written);
  void trust(const kv::Command& command, const kv::Applied& applied, TimePoint sent);
  void check(kv::LeaseId id, const Times& times);
  void begin_lease();
  void go_on(const Held& held);
  void act(const Held& held);
  void renew(const Held& held, const std::function<void()>& renewed);
  void renew_at_expiry(const Held& held);
  kv::Command draw_transaction(kv::LeaseId id);
  void read(const Held& held);
  void check_read(kv::LeaseId id, const Replica& replica);

  const Scheduler& scheduler_;
  ReplicaCaller& caller_;
  Random random_;
  States& states_;
  Counters& counters_;
  Violation& violation_;
  std::map<Position, Times> times_;  // by the position of the grant
  bool is_stopped_ = false;
};

}  // namespace rkv::sim
