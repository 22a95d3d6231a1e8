#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/check.h"
#include "base/ids.h"
#include "base/log_record.h"
#include "base/time.h"
#include "replication/protocol/effect.h"
#include "replication/protocol/event.h"

namespace rkv::protocol {

// The role of a replica, for STATUS.
struct Role {
  std::string_view name;  // "replica", "leader", ...
  ReplicaId leader;       // empty if there is none, or none is needed
  std::string problem;    // a problem for the operator to fix, or empty
  bool has_room = true;   // for writes
  // This replica has missed writes that no log within reach has any more, so it needs the whole
  // state of another replica, at a position above `state_above`.
  bool needs_state = false;
  Position state_above = 0;
  bool lags = false;  // it knows of chosen writes that it has not learned
  // From then on it may be cut off, unless it hears from its leader, or as a leader from a
  // majority. The failure detector may take longer to tell.
  TimePoint in_touch_until = kNever;
  // Why it has begun an election; empty unless it campaigns. Valid until the protocol's next turn.
  std::string_view campaign_reason = {};
  // Forward only: why it refuses puts for lack of room, here or at a peer; empty: it takes them.
  std::string why_no_room = {};
};

// The data with which a replica starts, or one of its roles.
struct Recovery {
  Position applied = 0;         // the last position that its state includes
  Incarnation incarnation = 0;  // of this start
  RecoveredLog log;             // empty for a protocol that keeps none
  // Numbers given out since this start begin here. It is random, below 2^61, so that a replica with
  // a new disk in place of a lost one, or a copy of a replica, does not take the result of another
  // write for its own.
  std::uint64_t first_number = 1;
  // The state came from another replica, at this position; 0: it did not. Up to there the log does
  // not tell which of this replica's votes were for chosen values.
  Position received = 0;
  // The state was damaged and is gone, `applied` is 0, and the log is whole. This replica needs the
  // state of another one.
  bool is_state_lost = false;
};

// The guarantees of a replication protocol for writes.
struct Guarantees {
  // A write is durable in a log, which the protocol writes with Persist, before it is applied. If
  // false, the state itself must be made durable after a write is applied.
  bool durable_log = false;
  // All replicas apply all writes in one order, so a position means the same everywhere.
  bool total_order = false;
  // A write happens at every replica or at none.
  bool atomic = false;

  // Whether the protocol itself makes sure that an operation which a client sends twice is applied
  // once. With a total order the state machine skips the second one. An atomic protocol without a
  // total order asks the state with Check before it decides, and needs the keys of each proposal.
  bool checks_operations() const { return atomic && !total_order; }
};

// A transaction for which this replica has voted, and whose outcome it does not know.
struct InDoubt {
  TransactionNumber transaction;
  std::string key;  // the first one that it locks
  OperationId operation = {};
};

// How replicas agree on writes. Pure: its decisions depend only on the events and times that it is
// given. It does nothing by itself, but returns effects for the caller to execute.
//
// Call recover() once, then run turns. In a turn: stop or start roles, step() for each event,
// tick() if its time has come, then flush() once. `now` never goes back.
class Protocol {
 public:
  virtual ~Protocol() = default;

  // Continues from the data on disk at the start.
  virtual void recover(Recovery recovery, TimePoint now, Effects& effects) = 0;

  // Never changes during the life of a protocol.
  virtual Guarantees guarantees() const = 0;
  // The sync point that must be durable before the present state may be saved; nothing while part
  // of that state cannot be logged yet. If a saved state were ahead of the log, this replica could
  // not tell its peers about the writes that only the state has. Ask at the end of a turn. 0: only
  // durable writes are applied.
  virtual std::optional<SyncPoint> applied_sync() const { return 0; }
  // The records that must outlive older parts of the log: those of every slot above the last
  // TruncateLog that is not known to be chosen. As of the last Persist.
  virtual std::vector<LogRecord> live_records() const { return {}; }

  // Processes one event and appends the effects that follow from it. Execute effects in order.
  virtual void step(Event event, TimePoint now, Effects& effects) = 0;

  // Runs everything that is due at this time. Harmless if nothing is due.
  virtual void tick(TimePoint now, Effects& effects) = 0;
  // When tick() must be called next; kNever if nothing is waiting for time.
  virtual TimePoint next_tick() const = 0;

  // Ends a turn: appends the messages that gather the results of the turn's events.
  virtual void flush(TimePoint now, Effects& effects) = 0;

  virtual Role role() const = 0;

  // ---- A change of members, for a protocol that needs every member for each write ----

  // Whether this replica is paused, and has nothing under way: each of its writes has ended
  // everywhere, and it holds no lock for others. `lost`: a replica that never comes back. What only
  // that one could end does not count.
  virtual bool is_quiet(ReplicaId /*lost*/) const { return false; }
  // The transactions that this replica has coordinated, and that are in doubt here.
  virtual std::vector<InDoubt> in_doubt_of(ReplicaId /*coordinator*/) const { return {}; }
  // Whether one of its transactions is known to be committed.
  virtual bool has_committed(ReplicaId /*coordinator*/,
                             const TransactionNumber& /*transaction*/) const {
    return false;
  }

  // This replica is new and has taken part in nothing. Its state has caught up to this position.
  virtual void skip_to(Position /*applied*/) {}

  // ---- Roles that can be stopped while the others run, to test failures ----

  // Their names; empty if the protocol has none.
  virtual std::vector<std::string_view> roles() const { return {}; }
  // Stops a running role. It forgets everything that is not on disk or on its way there.
  virtual void stop_role(std::string_view role, TimePoint now, Effects& effects);
  // Starts the role again from the log, which was read after everything persisted was durable.
  virtual void start_role(std::string_view role, Recovery&& recovery, TimePoint now,
                          Effects& effects);
};

inline void Protocol::stop_role(std::string_view /*role*/, TimePoint /*now*/,
                                Effects& /*effects*/) {
  RKV_CHECK(false, "only a role of roles() stops");
}

inline void Protocol::start_role(std::string_view /*role*/, Recovery&& /*recovery*/,
                                 TimePoint /*now*/, Effects& /*effects*/) {
  RKV_CHECK(false, "only a role of roles() starts");
}

}  // namespace rkv::protocol
