#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/time.h"
#include "replication/paxos/ballot.h"
#include "replication/paxos/paxos_context.h"
#include "replication/paxos/value.h"
#include "replication/protocol/event.h"

namespace rkv::paxos {

// The writes that clients of this replica wait for. A write waits first for a leader to take it,
// and then for its turn in the sequence of chosen values. If the leader changes, unfinished writes
// go to the new leader again. A value may be chosen twice in this way: the state machine recognises
// it by its operation id.
//
// A write ends when its value is applied here. A write that is too old ends as "not available" if
// no leader ever got it, and as "unknown" otherwise.
class Submissions {
 public:
  explicit Submissions(Context& context) : context_(context) {}
  // The incarnation of this replica: no client waits any more for writes that an earlier one
  // submitted.
  void set_incarnation(Incarnation incarnation) { incarnation_ = incarnation; }

  // Adds a client's write, or ends it at once if too many are pending.
  void add(protocol::Propose&& propose);

  // The oldest write that no leader has.
  bool has_waiting() const { return !waiting_.empty(); }
  const Value& next_waiting() const { return pending_.at(*waiting_.begin()).value; }
  // Gives that write to the leader of this ballot.
  Value give_next(const Ballot& ballot);

  // Sends as many writes as fit in one message to another replica, the leader of this ballot.
  void submit(ReplicaId leader, const Ballot& ballot);
  // The answer to that message, or its failure.
  void submitted(const Outgoing& outgoing, const SubmittedFields& answer);
  void submit_failed(const Outgoing& outgoing, bool may_have_arrived);

  // From now on only the leader of this ballot has writes. Writes that other leaders had wait
  // again, and the messages to those leaders hold no later ones back.
  void requeue_unless_sent_to(const Ballot& ballot);

  // A value is being applied. Returns the proposal of this replica that it belongs to, or 0 if no
  // client here waits for it.
  protocol::ProposalId applied(const Value& value);

  // Ends the writes that are too old. `why` tells why writes wait.
  void expire(const std::string& why);
  // Refuses the waiting writes that no leader ever got, except those for which `may_wait` is true.
  void refuse_waiting(const std::string& reason,
                      const std::function<bool(const Value&)>& may_wait = {});
  // When the oldest write becomes too old, or refused writes may be sent again.
  TimePoint next_tick() const;

 private:
  struct Pending {
    Value value;
    TimePoint deadline;
    Ballot given_to;            // no ballot: it waits
    bool may_have_run = false;  // some leader may have proposed it
  };
  using Iterator = std::map<protocol::ProposalId, Pending>::iterator;

  void wait_again(protocol::ProposalId proposal, bool may_have_run);
  void finish(Iterator pending, Status status);

  Context& context_;
  Incarnation incarnation_ = 0;
  std::map<protocol::ProposalId, Pending> pending_;  // in order of arrival, and so of deadlines
  std::size_t pending_bytes_ = 0;
  std::set<protocol::ProposalId> waiting_;
  std::map<protocol::CallId, Ballot> in_flight_;  // messages to the leader, with its ballot
  TimePoint submit_again_at_;         // not before this time: the last message was refused
  std::string refusal_;               // the reason that the leader gave
  TimePoint refused_since_ = kNever;  // kNever: the leader took all of the last message
  Ballot refused_by_;
};

}  // namespace rkv::paxos
