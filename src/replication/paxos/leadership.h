#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/time.h"
#include "replication/paxos/lease.h"
#include "replication/paxos/pace.h"
#include "replication/paxos/paxos_context.h"
#include "replication/paxos/proposer.h"
#include "replication/paxos/reads.h"
#include "replication/paxos/submissions.h"
#include "replication/paxos/taken_values.h"

namespace rkv::paxos {

// Why a leader steps down when a member list is chosen, and when the list wants another leader: see
// View::stepped_down_because.
inline constexpr const char* kMembersHaveChanged = "the members have changed";
inline constexpr const char* kLeaderMoves = "another replica shall lead";
// Why a request ends at a leader that serves.
inline constexpr const char* kNoMajorityInTime = "no majority of the replicas has answered in time";

// The work of a replica while it leads: phase 2 for all slots, pipelined; heartbeats; the lease;
// read indexes. Created when phase 1 is done, for one ballot.
class Leadership {
 public:
  Leadership(Context& context, std::unique_ptr<Proposer> proposer, Submissions& submissions,
             Reads& reads);

  const Ballot& ballot() const { return proposer_->ballot(); }
  Slot chosen() const { return proposer_->chosen(); }
  ReplicaId most_learned() const { return proposer_->most_learned(); }
  // Whether everything that clients may have learned from earlier leaders is chosen and learned
  // here. Until then this leader takes no new writes and answers no reads.
  bool is_serving() const {
    return proposer_->is_leading() && context_.learner.learned() >= proposer_->inherited();
  }
  // Until then no other replica can become leader.
  TimePoint lease_until() const { return lease_.holds_until(); }

  // Takes values of another replica's clients, to propose them.
  SubmittedFields take(const SubmitFields& fields);
  // Another replica asks for a read index. Answered at once or later.
  void ask_read_index(protocol::CallId call);

  // Clients wait at that replica. So for a while it is told at once what is chosen.
  void has_clients(ReplicaId replica);

  void answered(const Outgoing& outgoing, const AcceptedFields& answer);
  void failed(const Outgoing& outgoing);
  void persisted(protocol::SyncPoint sync);
  void peer_is_up(ReplicaId peer, bool up);
  // The last slot that a follower has reported as learned; nothing if there is no such follower, or
  // it cannot be reached.
  std::optional<Slot> learned_by(ReplicaId follower) const;

  // Another replica leads at a higher ballot.
  void preempted() { is_preempted_ = true; }
  // Lets this replica's acceptor cast the votes that it has missed, because it was stopped or had
  // no room. Meanwhile the majority came from the other replicas alone.
  void vote_for_open_slots();

  // Hands the chosen values to the learner.
  void learn();
  // Proposes waiting values, finds read indexes, and sends the messages that are due.
  void flush();
  TimePoint next_tick() const;

  // This replica's acceptor follows its own leader and grants it a lease, like the others. False if
  // it has promised a higher ballot, or is stopped.
  bool follow_self();
  // When the answers of a majority last arrived, or this leadership began.
  TimePoint followed_at() const { return followed_at_; }
  // Whether a majority has answered a message of the last election timeout.
  bool is_followed_closely() const {
    return context_.now - std::max(lease_.majority_heard_at(), began_at_) <=
           context_.options.election_max;
  }
  // Why this replica must step down; empty: it may go on leading. `may_catch_up`: the chosen values
  // that it lacks may still come.
  std::string must_step_down(bool may_catch_up) const;
  // Whether an acceptor has promised another replica a higher ballot, and will not follow this one.
  bool is_preempted() const { return is_preempted_; }
  // Whether proposals wait in vain, because too many followers cannot catch up. Another leader may
  // be able to help them. Proposals that wait for disks do not count.
  bool gets_nothing_chosen() const;
  // Whether its own votes have waited too long for its disk.
  bool has_stalled_disk() const;
  // Whether a member list is chosen and learned here, which ends every ballot.
  bool is_over() const { return proposer_->is_over() && context_.learner.learned() >= chosen(); }
  // Ends the leadership: answers every replica that waits for a read index.
  void step_down();

 private:
  // Another replica, as this leader sees it.
  struct Follower {
    ReplicaId id;
    bool up = true;
    bool follows = true;       // its last answer has granted a lease, and no heartbeat has failed
    bool takes_values = true;  // it has taken all of the last ones
    Slot next = 0;             // the first slot not sent yet
    Slot reported_chosen = 0;  // the highest chosen slot reported to it
    // The unanswered messages: those with values, those that only report chosen slots, and
    // heartbeats. Messages with values wait for the follower's disk, and must not delay the others.
    std::size_t values_in_flight = 0;
    std::size_t news_in_flight = 0;
    std::size_t heartbeats_in_flight = 0;
    TimePoint sent_at = kLongAgo;          // when the last message was sent to it
    TimePoint heartbeat_at = kLongAgo;     // when the next heartbeat is due
    TimePoint values_again_at = kLongAgo;  // no values before this time: it could not vote
    TimePoint prompt_until = kLongAgo;     // until then, its clients wait for chosen slots
    TimePoint news_at = kNever;            // when the report that is held back is due
    Slot learned = 0;                      // the last slot that it has reported as learned
    TimePoint learned_at = kLongAgo;       // when that last grew

    std::size_t& in_flight(const Outgoing& message) {
      if (message.is_heartbeat) return heartbeats_in_flight;
      return message.count > 0 ? values_in_flight : news_in_flight;
    }
  };
  // Votes of this replica's own acceptor. They count when they are durable.
  struct OwnVotes {
    protocol::SyncPoint sync = 0;
    Slot first = 0;
    std::size_t count = 0;
    std::size_t bytes = 0;
    TimePoint since;
  };
  // A request for a read index.
  struct ReadWaiting {
    TimePoint came_at;
    Slot index = 0;
    protocol::CallId call = 0;  // of another replica; 0: a read of a client here
    Reads::Waiting read;
  };

  void heard_from(ReplicaId voter, TimePoint sent_at);
  bool may_have_majority() const;
  bool may_hand_over() const;
  void begin_phase_two();
  bool may_take_next(const Value& value);
  bool has_room_for(const Value& value) const;
  void propose_or_pass(Value value);
  Slot read_index() const;
  Follower& follower(ReplicaId id);
  void vote_for_own(Slot slot, const Value& value);
  bool must_wait_for_learner() const;
  void propose(Value value);
  Duration time_to_write(std::size_t bytes) const;
  void propose_waiting();
  void find_read_indexes();
  void refuse_read_index(protocol::CallId call);
  void send_to(Follower& follower);
  void send_news(Follower& follower);
  void send_accept(Follower& follower, Slot first, std::size_t count);
  void send_heartbeat(Follower& follower);
  std::size_t values_to_send(const Follower& follower, Slot* first) const;
  protocol::MessagePtr accept_message(Slot first, std::size_t count);
  void note_progress();
  Duration time_without_progress() const;

  Context& context_;
  const std::unique_ptr<Proposer> proposer_;
  Submissions& submissions_;
  Reads& reads_;
  LeaderLease lease_;
  const TimePoint began_at_;
  TimePoint followed_at_;

  std::vector<Follower> followers_;
  std::deque<OwnVotes> own_votes_;
  bool owes_votes_ = false;  // its own acceptor had no room for one
  Pace pace_;
  TakenValues taken_;   // from other replicas
  TakenValues passed_;  // long ones of any replica, for which the window had no room
  std::deque<ReadWaiting> reads_waiting_;
  TimePoint round_wanted_at_ = kLongAgo;  // each follower must get a message sent after this

  bool is_preempted_ = false;
  // When a slot was last chosen or learned, or this leader last served with no proposal open.
  Slot progress_ = 0;
  TimePoint progress_at_;

  // The last Accept made in this flush. Followers that need the same slots get the same message.
  protocol::MessagePtr last_message_;
  Slot last_first_ = 0;
  std::size_t last_count_ = 0;
};

}  // namespace rkv::paxos
