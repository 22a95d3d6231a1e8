#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/time.h"
#include "replication/paxos/ballot.h"
#include "replication/paxos/paxos_messages.h"
#include "replication/paxos/paxos_options.h"
#include "replication/paxos/paxos_records.h"
#include "replication/paxos/value.h"

namespace rkv::paxos {

// The acceptor of "Paxos Made Simple", for all slots at once: one promise covers every slot. It
// keeps votes only for slots that this replica has not learned yet. The value of a learned slot is
// chosen, and the learner has it.
//
// It also grants leases: after it has taken a message of a leader, it promises nothing to other
// replicas for one lease. Leases are not on disk. Therefore an acceptor promises nothing for one
// full lease after each start, because it may have granted one before.
//
// It changes memory only. Changes must be durable before a message reveals them: write
// take_records() and promised() to the log first.
class Acceptor {
 public:
  struct Vote {
    Ballot ballot;
    Value value;
  };

  explicit Acceptor(const Options& options) : options_(options) {}

  // Continues after a start of the process or of this role. `votes` are those above the last slot
  // that the learner has learned. If `lost_up_to` is set, votes for slots up to there may be
  // missing.
  void recover(const Ballot& promised, std::map<Slot, Vote> votes, std::optional<Slot> lost_up_to,
               TimePoint now);

  // Stops until recover(). All changes must have been taken for the log. A stopped acceptor knows
  // nothing, votes for nothing, promises nothing, and does not report earlier promises.
  void stop();
  bool is_running() const { return is_running_; }

  // Whether prepare() would promise. If not, `why` is the reason.
  bool would_promise(const Ballot& ballot, TimePoint now, std::string* why) const;
  // Phase 1 (b): promises to accept nothing below this ballot.
  bool prepare(const Ballot& ballot, TimePoint now);

  // Whether to process a message of this ballot's leader: true unless a higher ballot is promised.
  // If true, this ballot counts as promised, and the leader has a lease from this replica.
  bool follow(const Ballot& ballot, TimePoint now);
  // Phase 2 (b), after follow(): accepts a value. False if this acceptor cannot vote: it lags too
  // far behind, or may have lost a vote for this slot.
  bool accept(const Ballot& ballot, Slot slot, const Value& value, Slot learned);

  // The learner has learned everything up to this slot: drops the votes for those slots.
  void forget(Slot learned);

  const Ballot& promised() const { return promised_; }
  const std::map<Slot, Vote>& votes() const { return votes_; }
  const Vote* vote(Slot slot) const;
  // Set while votes that were durable once may be missing: see recover().
  std::optional<Slot> lost_up_to() const { return lost_up_to_; }
  // Until then only the leader that it follows can be promised anything.
  TimePoint bound_until() const { return bound_until_; }

  // Whether a change since take_records() must become durable before a message reveals it.
  bool has_changed() const { return promise_changed_ || !new_records_.empty(); }
  // The same for the promised ballot alone.
  bool promise_has_changed() const { return promise_changed_; }
  // The votes since the last call. From then on all changes count as written to the log.
  std::vector<LogRecord> take_records();
  // All votes, as records.
  std::vector<LogRecord> live_records() const;

 private:
  const Options& options_;
  Ballot promised_;
  std::map<Slot, Vote> votes_;
  std::size_t vote_bytes_ = 0;
  std::optional<Slot> lost_up_to_;
  bool is_running_ = true;

  // It promises nothing to anybody before this time: for one lease after a start, and as long as
  // the lease of an earlier leader holds.
  TimePoint silent_until_;
  ReplicaId bound_to_;
  TimePoint bound_until_;

  bool promise_changed_ = false;
  std::vector<LogRecord> new_records_;
};

}  // namespace rkv::paxos
