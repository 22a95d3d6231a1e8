#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "base/random.h"
#include "base/time.h"
#include "replication/paxos/incumbent.h"
#include "replication/paxos/paxos_context.h"
#include "replication/paxos/proposer.h"

namespace rkv::paxos {

// Decides when this replica campaigns to become the leader, and runs the election. "Paxos Made
// Simple" (section 2.4) needs a distinguished proposer but leaves its election open, because safety
// does not depend on it. Here a replica that trusts no incumbent asks all others, after a random
// time, whether they would promise it a ballot (pre-vote). Only if a majority would, it makes the
// ballot and begins phase 1. So a replica that was cut off, or is the only one that does not hear
// the leader, disturbs nobody. No timer ends a campaign that may still win.
class Elector {
 public:
  Elector(Context& context, std::uint64_t seed)
      : context_(context), random_(seed), incumbent_(context) {}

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
  // Context::peer_health has changed. If that concerns the incumbent, this replica campaigns as
  // soon as the lease allows. `reason` names the peer.
  void peer_is_down(ReplicaId peer, const std::string& reason);
  void peer_is_suspected(ReplicaId peer);
  // When a replica that has stopped leading campaigns again.
  enum class Campaign {
    // If it was preempted: perhaps the higher ballot came to nothing, and an acceptor that promised
    // it follows only a still higher one.
    kAtOnce,
    kAsUsual,
    kAfterTheOthers,  // if it would fail again in the same way
  };
  void has_stepped_down(Campaign next, const std::string& reason);
  // There is a new member list, which may say which replica shall lead. When the present leader has
  // stepped down for it, that replica campaigns before the others.
  void members_have_changed(ReplicaId wanted);
  // The leader last heard of, or no replica.
  ReplicaId leader() const { return leader_ballot_.replica; }
  const Ballot& leader_ballot() const { return leader_ballot_; }
  TimePoint leader_heard_at() const { return incumbent_.heard_at(); }

  // Another ballot is in use: the next one of this replica will be higher.
  void saw(const Ballot& ballot);
  // Whether this replica runs an election of its own.
  bool is_campaigning() const { return stage_ != Stage::kFollowing; }
  // Why it has begun that election.
  const std::string& reason() const { return reason_; }
  // The ballot of its phase 1, while that may still get a majority; else no ballot.
  Ballot hopeful_ballot() const;
  // Whether its own promise has waited too long for the disk. Then nobody should wait for it.
  bool is_stalled() const {
    return own_promise_sync_ && context_.now - prepared_at_ > context_.options.disk_stall_max;
  }
  void abandon_campaign();
  // Whether a pre-vote for this candidate would upset the incumbent or this replica's campaign, or
  // would bring back a leader that has just given up.
  bool is_rival(ReplicaId candidate) const;

  // Begins an election when its time has come.
  void tick();
  TimePoint next_tick() const { return std::min(campaign_at_, incumbent_.next_tick()); }

  void answered(const Outgoing& outgoing, const PreVoteAnswerFields& answer);
  void answered(const Outgoing& outgoing, const PromiseFields& answer);
  // This Prepare has brought no promise.
  void prepare_failed(const Outgoing& outgoing);
  // `held`: the ballot in the answer; none if the inquiry has failed.
  void inquiry_ended(const Outgoing& outgoing, const Ballot& held);
  // Everything persisted up to this sync point is durable, perhaps with this replica's own promise.
  void persisted(protocol::SyncPoint sync);
  // Returns the proposer once it has a majority of promises, and only once; null otherwise.
  std::unique_ptr<Proposer> take_won();

  // Whether this replica cannot lead because the others have truncated values that it has missed.
  bool is_behind() const { return is_behind_; }

 private:
  enum class Stage { kFollowing, kAsking, kPreparing };
  // What has become of the Prepare to a voter.
  enum class Response { kAwaited, kPromised, kRefused, kAskedAgain };

  bool may_ask() const { return !is_stopped_ && context_.learner.is_running(); }
  void wait_again();
  void wait_for_promises();
  void campaign_soon();
  void leave_incumbent(std::string reason);
  bool makes_way() const;
  bool may_go_ahead(const Outgoing& outgoing, const PreVoteAnswerFields& answer);
  void ask();
  void prepare();
  ReplicaId choose_reserve() const;
  void ask_reserve();
  void send_prepare(ReplicaId voter);
  void prepare_again();
  void add_own_promise();

  Context& context_;
  Random random_;
  Incumbent incumbent_;
  std::string reason_;  // for the next or the present election
  Stage stage_ = Stage::kFollowing;
  Ballot leader_ballot_;   // of the leader last heard of; none: no leader is known
  Ballot highest_;         // the highest ballot seen
  ReplicaId last_leader_;  // also after it was left; none after a promise or a won election
  TimePoint campaign_at_ = kNever;
  // The replica that shall lead after the second one; none when any other replica leads.
  ReplicaId wanted_;
  ReplicaId wanted_after_;
  bool would_fail_again_ = false;  // see Campaign::kAfterTheOthers; until somebody leads
  Ballot made_way_for_;
  bool is_stopped_ = false;

  // Of the election in progress.
  Ballot ballot_;
  TimePoint asking_since_;
  std::set<ReplicaId> pre_votes_;       // the peers whose last answer has granted one
  std::set<ReplicaId> had_their_turn_;  // see may_go_ahead()
  TimePoint prepared_at_;
  std::map<ReplicaId, Response> responses_;
  ReplicaId reserve_;             // gets its Prepare only when another voter refuses or is slow
  bool waits_for_lease_ = false;  // the next round of Prepares leaves the reserve out
  Slot best_chosen_ = 0;          // the most that a replica which would promise has learned
  Slot best_truncated_ = 0;       // up to where that replica has truncated its values
  std::unique_ptr<Proposer> proposer_;
  std::optional<protocol::SyncPoint> own_promise_sync_;
  bool is_behind_ = false;
};

}  // namespace rkv::paxos
