#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/sequence_map.h"
#include "base/status.h"
#include "base/time.h"
#include "replication/twopc/participant.h"
#include "replication/twopc/twopc_context.h"
#include "replication/twopc/twopc_recovery.h"
#include "replication/twopc/unfinished_commits.h"
#include "replication/twopc/view.h"

namespace rkv::twopc {

// The coordinator of two-phase commit for the writes of this replica's clients, or for all writes
// of the cluster if all go through this replica. A write locks its keys here, and then at all the
// others. It is committed when each of them has voted yes and the decision is on disk. Otherwise it
// is aborted. A write that conflicted with an older one is tried again. Its client hears that
// nothing happened only when that stays true even if this replica is lost.
class Coordinator {
 public:
  Coordinator(Context& context, Participant& participant)
      : context_(context), participant_(participant), unfinished_(context) {}

  // The number of the first transaction since this start.
  void number_from(std::uint64_t first) { next_number_ = first; }
  // Continues with the decisions that some participant may not have on disk.
  void recover(const LogContents& contents);
  // Stops until the next recover(): undecided writes are aborted, and their clients get an error.
  void stop();
  bool is_running() const { return is_running_; }

  // Adds a write of a client of `origin`. That replica gets the result.
  void add(const Origin& origin, Submission submission);
  // Adds writes of another replica's clients, but not those of a message that came before.
  void add_submitted(ReplicaId from, const TxnSubmit& message);
  // Takes the answer to a Check: whether the state knows the operation of a write already. Returns
  // false if this coordinator did not ask.
  bool checked(const protocol::Checked& checked);

  void answered(const Outgoing& outgoing, const TxnPrepared& answer);
  void answered(const Outgoing& outgoing, const TxnDecided& answer);
  void failed(const Outgoing& outgoing, const std::string& reason);
  void late_votes(ReplicaId from, const TxnVotes& message);
  void peer_is_up(ReplicaId peer);
  void peer_is_down(ReplicaId peer, const std::string& reason);
  // The context has other members than `before`. Writes that are sent to the others end.
  void members_changed(const std::vector<ReplicaId>& before);
  // Whether every member has all that this coordinator has begun, except perhaps this one.
  bool is_quiet(ReplicaId lost) const;
  // The participant of this replica has stopped: all undecided writes end.
  void participant_stopped();

  // A decision is durable and applied.
  void decided(const TxnPtr& transaction);
  // The outcome of a transaction of this coordinator. A transaction that is neither open nor logged
  // as committed was aborted.
  KnownOutcome known_outcome(const TxnId& id);

  // A waiting write of this coordinator has its locks now.
  void granted(const Claim& claim);
  // Claims of any coordinator that were granted or died through this coordinator's actions, since
  // the last call.
  LockTable::Woken take_woken() { return std::exchange(woken_, {}); }

  void tick();
  TimePoint next_tick();
  // Sends the messages that are due.
  void flush();

  void describe(View& view) const;

 private:
  using Serial = std::uint64_t;  // of a write, in order of arrival
  struct Write {
    enum class State {
      kHeldBack,  // until fewer writes are open
      kWaiting,   // for its locks here
      kVoting,
      kDeciding,    // committed when the decision is on disk
      kBackingOff,  // until it is tried again
    };
    State state = State::kHeldBack;
    Serial serial = 0;
    Origin origin;
    Submission submission;
    Timestamp timestamp;
    TimePoint came_at;
    int conflicts = 0;
    // The attempt in progress:
    TxnPtr transaction;
    TimePoint began_at;
    std::uint32_t sent = 0;  // the members that got a TxnPrepare, as bits
    std::uint32_t yes = 0;   // the members that voted yes
    std::uint32_t no = 0;
    bool is_checked = false;
  };
  // An abort of a transaction for which every member may have voted yes. The members would commit
  // it if this replica were lost now: see "When an abort is final" in PROTOCOL.txt.
  struct OpenAbort {
    std::optional<Claim> claim;    // it keeps its locks until a member has heard of the abort
    std::optional<Origin> origin;  // its client waits until a member has taken its vote back
    Status status;                 // for the client, if that happens by the deadline
    TimePoint deadline;
    TxnPtr transaction;  // owns the keys of the claim
  };
  using OpenAborts = std::map<std::uint64_t, OpenAbort>;  // by transaction number
  // The messages with writes of its clients that a member has sent.
  struct Inbox {
    Incarnation incarnation = 0;
    std::uint64_t ended_below = 1;
    std::set<std::uint64_t> seen;  // numbers from ended_below on; no more than may be in flight
  };
  // The messages to a member that wait to be sent.
  struct Outbox {
    std::deque<TxnPtr> prepares;
    std::deque<OutcomeOf> outcomes;
    std::size_t prepares_in_flight = 0;
    std::size_t bytes_in_flight = 0;  // of their commands
    TimePoint voted_at = kLongAgo;    // when the last of them was answered
    std::size_t decides_in_flight = 0;
    TimePoint outcomes_again_at = kLongAgo;
  };

  Claim claim_of(const Write& write) const {
    return {write.timestamp, {context_.options.self, context_.incarnation, write.serial}};
  }
  std::size_t index_of(ReplicaId member) const;
  std::uint32_t bit_of(ReplicaId member) const { return 1U << index_of(member); }
  std::uint32_t all_members() const { return (1U << context_.members.size()) - 1; }
  Status refusal_reason(std::string_view command) const;
  void hold_back(Write& write);
  void try_to_lock(Write& write);
  void begin_voting(Write& write);
  void ask_for_votes(Write& write);
  void vote(ReplicaId from, const TxnId& id, Vote vote, const std::string& reason);
  void decide_if_all_agree(Write& write);
  void abort(const Write& write);
  bool may_be_committed_by_others(const Write& write) const;
  void keep_abort_open(const Write& write, const Status& status);
  void abort_is_heard(const TxnId& id);
  void abort_is_final(const TxnId& id);
  void give_up_aborts(TimePoint deadline_max);
  TimePoint next_abort_deadline() const;
  void drop_commits_to_send(Outbox& outbox);
  void back_off(Write& write);
  bool is_locked_by_another(const Write& write) const;
  // A write ends without a commit, or because it was made before.
  void end(const Write& write, const Status& status, bool is_repeated);
  void erase(const Write& write);
  void tell_origin_committed(const Write& write);
  void tell_origin(const Origin& origin, const Status& status, bool is_repeated);
  void end_all_undecided(const Status& status);
  void resend(const Outgoing& outgoing);
  Outbox& outbox_of(ReplicaId member) { return outboxes_[index_of(member)]; }
  // Null if there is none.
  const Write* oldest_undecided();
  TimePoint vote_deadline(const Write& write, std::size_t member) const;
  TimePoint vote_deadline(const Write& write) const;
  std::string who_has_not_voted(const Write& write) const;
  std::string why_waiting(const Write& write) const;
  TxnMark finished_below();
  void send_outcomes(std::size_t member);
  void send_prepares(std::size_t member);
  void send_ends();

  Context& context_;
  Participant& participant_;
  bool is_running_ = true;
  SequenceMap<Write> writes_;
  std::size_t writes_bytes_ = 0;
  std::deque<Serial> undecided_;  // in order of arrival; some may be decided or gone
  // By transaction number: the writes being voted on, and those whose decision waits for the disk.
  SequenceMap<Write*> open_;
  SequenceMap<Write*> deciding_;
  OpenAborts open_aborts_;
  UnfinishedCommits unfinished_;
  std::deque<Serial> held_back_;
  std::multimap<TimePoint, Serial> resting_;
  std::map<protocol::CallId, std::uint64_t> checks_;  // the number of the transaction
  std::vector<Outbox> outboxes_;                      // by member
  std::vector<Inbox> inboxes_;                        // the same
  // For other replicas, by replica and incarnation.
  std::map<std::pair<ReplicaId, Incarnation>, std::vector<SubmissionEnd>> ends_;
  LockTable::Woken woken_;
  Serial next_serial_ = 1;
  std::uint64_t next_number_ = 1;  // keeps growing when the role stops and starts
  std::uint64_t conflicts_ = 0;
  std::uint64_t aborted_ = 0;
};

}  // namespace rkv::twopc
