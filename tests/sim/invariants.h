#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/log_record.h"
#include "base/time.h"
#include "model/kv/command.h"
#include "model/kv/scan.h"
#include "replication/protocol/effect.h"
#include "replication/protocol/event.h"
#include "server/replica/manager.h"
#include "sim/counters.h"
#include "sim/network.h"
#include "sim/protocol_under_test.h"
#include "sim/read_promise.h"
#include "sim/violation.h"
#include "store/cache/store.h"
#include "store/machine/session_table.h"

namespace rkv::sim {

// Facts about the simulation that invariants need.
struct Facts {
  std::function<Incarnation(ReplicaId replica)> incarnation_of;  // of the present or last process
                                                                 // of the replica
  std::function<Position(ReplicaId replica)> saved_of;  // of the state that a crash would leave
  std::function<bool(ReplicaId replica)> is_damaged;    // whether its log was ever damaged
  kv::SessionLimits sessions;                           // the same at all replicas
  std::uint64_t kept_slots = 0;  // chosen slots kept for lagging replicas; 0: all
};

// Everything that must hold of a protocol. The simulation reports each event here as it happens,
// message by message and record by record. The checks report everything that does not hold.
// Functions that a protocol does not need do nothing.
class Invariants : public MessageWatcher {
 public:
  Invariants() = default;
  virtual ~Invariants() = default;
  Invariants(const Invariants&) = delete;
  Invariants& operator=(const Invariants&) = delete;

  void sending(ReplicaId /*from*/, ReplicaId /*to*/,
               const protocol::Message& /*message*/) override {}
  void answering(ReplicaId /*from*/, ReplicaId /*to*/, const protocol::Message& /*request*/,
                 const protocol::Message& /*answer*/) override {}

  // ---- The process of a replica ----

  // It starts with the state of position `saved`. Its log was opened before.
  virtual void process_started(ReplicaId /*replica*/, Position /*saved*/) {}
  // From now on its state of this position would survive a crash.
  virtual void saved(ReplicaId /*replica*/, Position /*position*/) {}
  // The state on its disk is now that of another replica, of this position. Its log stays.
  virtual void received(ReplicaId /*replica*/, Position /*position*/) {}
  // From `now` on it believes that it holds a lease until `until`; both are true time. `until` is
  // in the past if it holds none, or if its process has ended.
  virtual void believes(ReplicaId /*replica*/, TimePoint /*until*/, TimePoint /*now*/) {}

  // ---- The log of a replica ----

  // The log is opened and has these records; the state has position `saved`.
  virtual void recovered(ReplicaId /*replica*/, const RecoveredLog& /*log*/, Position /*saved*/) {}
  // The log was read while it is open.
  virtual void read_again(ReplicaId /*replica*/, const RecoveredLog& /*log*/, Position /*saved*/) {}
  // From now on this batch would survive a crash. The replica does not know yet.
  virtual void durable(ReplicaId /*replica*/, const LogBatch& /*batch*/) {}
  // The replica can send others the values chosen after this position, but not earlier ones.
  virtual void keeps_behind(ReplicaId /*replica*/, Position /*truncated*/) {}
  // The log may drop the slots up to this one; the state on disk has position `saved`.
  virtual void truncate(ReplicaId /*replica*/, Position /*slot*/, Position /*saved*/) {}

  // ---- The protocol of a replica ----

  // The protocol is about to process an event; `now` is the time of the replica's clock.
  virtual void happens(ReplicaId /*replica*/, const protocol::Event& /*event*/, TimePoint /*now*/) {
  }
  // The protocol has decided on this effect, which has not been executed yet.
  virtual void decides(ReplicaId /*replica*/, const protocol::Effect& /*effect*/,
                       TimePoint /*now*/) {}
  virtual void role_stopped(ReplicaId /*replica*/, std::string_view /*role*/) {}
  virtual void role_started(ReplicaId /*replica*/, std::string_view /*role*/, TimePoint /*now*/) {}

  // ---- The state of a replica, and its answers ----

  virtual void changes(ReplicaId /*replica*/, Position /*position*/,
                       const std::vector<kv::Change>& /*changes*/) {}
  virtual void lease_changes(ReplicaId /*replica*/, Position /*position*/,
                             const std::vector<kv::LeaseChange>& /*changes*/) {}
  // The replica answers a client's write, or a read at a position. The answer may be lost.
  virtual void write_answered(ReplicaId /*replica*/, const kv::Command& /*command*/,
                              const replica::WriteResult& /*result*/) {}
  virtual void read_answered(ReplicaId /*replica*/, std::string_view /*key*/,
                             const kv::Entry* /*entry*/, Position /*position*/) {}
  virtual void transaction_read(ReplicaId /*replica*/, const kv::Transaction& /*transaction*/,
                                const kv::Applied& /*applied*/) {}
  virtual void page_answered(ReplicaId /*replica*/, const kv::Scan& /*scan*/,
                             const kv::ScanPage& /*page*/) {}
  // The read of these keys at this position had to be at least as new as this promise.
  virtual void promised(ReplicaId /*replica*/, const std::vector<std::string>& /*keys*/,
                        Position /*position*/, const ReadPromise& /*promise*/) {}

  // ---- The members, if each write needs all of them ----

  // A list is decided: from now on these replicas are the members, without `left`. Some may not
  // know it yet.
  virtual void members_changed(const protocol::SetMembers& /*members*/, ReplicaId /*left*/) {}

  // A new replica has the state of another one, of this position.
  virtual void state_copied(ReplicaId /*to*/, ReplicaId /*from*/, Position /*position*/) {}

  // ---- The clients ----

  // The highest position whose effect any client has seen, if all replicas have one order of
  // writes.
  virtual Position seen() const { return 0; }
  // A client learns now that its write of these keys has succeeded. `seen_before` is the value of
  // seen() when the write began.
  virtual void acknowledged(const OperationId& /*operation*/,
                            const std::vector<std::string>& /*keys*/, const kv::Applied& /*result*/,
                            Position /*seen_before*/, TimePoint /*now*/) {}
  // A client gets the result of a read at this position.
  virtual void seen_at(Position /*position*/) {}
  // A client learns that its write has not been applied and never will be.
  virtual void refused(const OperationId& /*operation*/) {}

  // ---- The end of a run ----

  // What a replica that has applied this many writes still lacks; empty if nothing.
  virtual std::string lacks(ReplicaId /*replica*/, Position /*applied*/) const { return {}; }
  // Adds the events that were seen.
  virtual void count(Counters& /*counters*/) const {}
};

// The invariants of a protocol. `violation` must outlive them.
std::unique_ptr<Invariants> make_invariants(Replication replication, std::size_t replicas,
                                            Facts facts, Violation& violation);

}  // namespace rkv::sim
