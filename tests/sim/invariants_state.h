#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/time.h"
#include "model/kv/command.h"
#include "sim/invariants_votes.h"
#include "sim/lease_model.h"
#include "sim/model.h"
#include "sim/read_promise.h"
#include "sim/session_model.h"
#include "sim/violation.h"
#include "store/cache/store.h"
#include "store/machine/session_table.h"

namespace rkv::sim {

// The correct state at every position, from a model that applies the chosen commands and each
// operation id only once. Checks that
// - replicas apply the chosen commands in the order of their slots, none twice and none before it
//   is chosen, and that their state changes as the model does;
// - an operation takes effect at most once, and an acknowledged one has taken effect; every answer,
//   also to a retry, has the result of the operation; and writes that clients believe to be refused
//   never happen;
// - clients see real time: an operation that began after another one had ended comes after it in
//   the sequence; a read returns the state of its position, which is at least as new as promised.
class States {
 public:
  // `votes` and `violation` must outlive the object.
  States(std::size_t replicas, const Votes& votes, const kv::SessionLimits& limits,
         Violation& violation)
      : votes_(votes), violation_(violation), applied_(replicas), sessions_(limits) {}

  // A replica starts with the state of this position.
  void started(ReplicaId replica, Position position);
  // The protocol of the replica applies this command (null: a no-op).
  void applies(ReplicaId replica, Position position, const SharedBytes& command);
  // The store of the replica gets these changes.
  void changes(ReplicaId replica, Position position, const std::vector<kv::Change>& changes);
  void lease_changes(ReplicaId replica, Position position,
                     const std::vector<kv::LeaseChange>& changes);
  // The replica answers a write, or a read at this position.
  void answers(ReplicaId replica, const kv::Command& command, const kv::Applied& applied);
  void answers_read(std::string_view key, const kv::Entry* entry, Position position);
  void answers_read(const kv::Transaction& transaction, const kv::Applied& applied);
  void answers_scan(const kv::Scan& scan, const kv::ScanPage& page);
  // A read at a position had to be at least as new as this promise.
  void promised(Position position, const ReadPromise& promise);

  // The highest position whose effect any client has seen: operations that begin now come after it.
  Position seen() const { return seen_; }
  // A client learns that its write has succeeded. `seen_before` is the value of seen() when the
  // write began.
  void acknowledged(const OperationId& operation, const kv::Applied& result, Position seen_before,
                    TimePoint now);
  // A client gets the result of a read at a position.
  void seen_at(Position position) { seen_ = std::max(seen_, position); }
  // A client learns that its write has not been applied and never will be.
  void refused(const OperationId& operation);

  Position applied_by(ReplicaId replica) const { return applied_[replica.value - 1]; }

  // ---- The model ----

  // The last position that any replica has applied, and every key that has existed until then.
  Position position() const { return expected_.size(); }
  const KeyStates& present() const { return now_; }
  // The position must be from 1 to position().
  const KeyStates& changes_at(Position position) const {
    return expected_[position - 1].effect.changes;
  }
  KeyState state_at(std::string_view key, Position position) const;
  // The states of the keys of a range; an empty end means up to the last key.
  KeyStates states_at(Position position, std::string_view first, std::string_view end) const;
  LeaseModel& leases() { return leases_; }
  std::uint64_t size() const { return leases_.size_of(now_); }  // of the data, at position()
  const LeaseModel& leases() const { return leases_; }

 private:
  struct KeyAt {
    Position position = 0;  // from which on this is the state
    KeyState state;
  };
  // The expected event at a position.
  struct Expected {
    std::uint64_t command = 0;  // its hash
    OperationId operation;
    Effect effect;       // if the operation is not executed: the outcome, and no changes
    Position first = 0;  // of a retry: where the operation was executed; else its own position
  };
  struct Acknowledged {
    TimePoint at;
    Position position = 0;  // the highest position until then
  };
  using OperationKey = std::pair<std::uint64_t, std::uint64_t>;  // client, sequence

  void apply_to_model(Position position, const SharedBytes& command);
  void run(const kv::Command& command, Position position, Expected& expected);
  void fail(std::string_view invariant, ReplicaId replica, Position position, std::string what);

  const Votes& votes_;
  Violation& violation_;
  std::vector<Position> applied_;   // by each replica, since its start or earlier
  std::vector<Expected> expected_;  // at position i + 1
  KeyStates now_;                   // after all of them
  std::map<std::string, std::vector<KeyAt>, std::less<>> keys_;  // with all their earlier states
  SessionModel sessions_;
  LeaseModel leases_;
  std::map<OperationKey, Position> done_;  // the position where each operation took effect
  std::set<OperationKey> refused_;
  std::vector<Acknowledged> acknowledged_;  // in order of time
  Position seen_ = 0;
};

}  // namespace rkv::sim
