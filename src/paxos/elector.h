#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/random.h"
#include "base/time.h"
#include "paxos/paxos_context.h"
#include "paxos/proposer.h"

namespace rkv::paxos {

// Decides when this replica campaigns to become the leader, and runs the election. "Paxos Made
// Simple" (section 2.4) needs a distinguished proposer but leaves its election open, because safety
// does not depend on it. Here a replica that has not heard from a leader for a random time asks all
// others whether they would promise it a ballot (pre-vote). Only if a majority would, it makes the
// ballot and begins phase 1. So a replica that was cut off, or is the only one that does not hear
// the leader, disturbs nobody.
class Elector {
 public:
  Elector(Context& context, std::uint64_t seed) : context_(context), random_(seed) {}

  // Continues after a start of the process or of the proposer, without a known leader. The next
  // ballot is higher than all that the acceptor has promised, so this replica never uses one of its
  // ballots twice.
  void start();
  // Stops until start(): this replica does not campaign, but still notes which replica leads.
  void stop();

  // This replica's acceptor has promised another replica this ballot.
  void has_promised(const Ballot& ballot);
  // A message of this ballot's leader was taken.
  void heard_from_leader(const Ballot& ballot);
  // The leader is reported to be gone: campaign as soon as the lease allows.
  void leader_is_gone();
  // When a replica that has stopped leading campaigns again.
  enum class Campaign {
    // If it was preempted: perhaps the higher ballot came to nothing, and an acceptor that promised
    // it follows only a still higher one.
    kAtOnce,
    kAsUsual,
    kAfterTheOthers,  // if it would fail again in the same way
  };
  void has_stepped_down(Campaign next);
  // There is a new member list, which may say which replica shall lead. When the present leader has
  // stepped down for it, that replica campaigns before the others.
  void members_have_changed(ReplicaId wanted);
  // The leader last heard of, or no replica.
  ReplicaId leader() const { return leader_ballot_.replica; }
  const Ballot& leader_ballot() const { return leader_ballot_; }

  // Another ballot is in use: the next one of this replica will be higher.
  void saw(const Ballot& ballot);
  // Whether this replica runs an election of its own.
  bool is_campaigning() const { return stage_ != Stage::kFollowing; }
  void abandon_campaign();

  // Begins an election when its time has come.
  void tick();
  TimePoint next_tick() const { return campaign_at_; }

  void answered(const Outgoing& outgoing, const PreVoteAnswerFields& answer);
  void answered(const Outgoing& outgoing, const PromiseFields& answer);
  // Everything persisted up to this sync point is durable, perhaps with this replica's own promise.
  void persisted(protocol::SyncPoint sync);
  // Returns the proposer once it has a majority of promises, and only once; null otherwise.
  std::unique_ptr<Proposer> take_won();

  // Whether this replica cannot lead because the others have truncated values that it has missed.
  bool is_behind() const { return is_behind_; }

 private:
  enum class Stage { kFollowing, kAsking, kPreparing };

  bool may_ask() const { return !is_stopped_ && context_.learner.is_running(); }
  void wait_again();
  void wait_for_promises();
  void ask();
  void prepare();
  void add_own_promise();

  Context& context_;
  Random random_;
  Stage stage_ = Stage::kFollowing;
  Ballot leader_ballot_;  // of the leader last heard of; none: no leader is known
  Ballot highest_;        // the highest ballot seen
  TimePoint campaign_at_ = kNever;
  // The replica that shall lead after the second one; none when any other replica leads.
  ReplicaId wanted_;
  ReplicaId wanted_after_;
  bool is_stopped_ = false;
  bool may_wait_after_pause_ = false;  // once for each silence of a leader

  // Of the election in progress.
  Ballot ballot_;
  protocol::Votes pre_votes_;
  Slot best_chosen_ = 0;     // the most that a replica which would promise has learned
  Slot best_truncated_ = 0;  // up to where that replica has truncated its values
  std::unique_ptr<Proposer> proposer_;
  std::optional<protocol::SyncPoint> own_promise_sync_;
  bool is_behind_ = false;
};

}  // namespace rkv::paxos
