#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "replication/paxos/acceptor.h"
#include "replication/paxos/catch_up.h"
#include "replication/paxos/census.h"
#include "replication/paxos/elector.h"
#include "replication/paxos/leadership.h"
#include "replication/paxos/learner.h"
#include "replication/paxos/old_values.h"
#include "replication/paxos/paxos_context.h"
#include "replication/paxos/paxos_options.h"
#include "replication/paxos/reach.h"
#include "replication/paxos/reads.h"
#include "replication/paxos/submissions.h"
#include "replication/protocol/protocol.h"

namespace rkv::paxos {

// Multi-Paxos: the proposer, acceptor and learner of one replica, put together. This class hands
// each event to the role that handles it. PROTOCOL.txt in this folder describes the messages and
// the states, and why the protocol is safe.
class Paxos final : public protocol::Protocol {
 public:
  explicit Paxos(const Options& options);

  void recover(protocol::Recovery recovery, TimePoint now, protocol::Effects& effects) override;
  protocol::Guarantees guarantees() const override {
    return {.durable_log = true, .total_order = true, .atomic = true};
  }
  std::optional<protocol::SyncPoint> applied_sync() const override;
  std::vector<LogRecord> live_records() const override { return acceptor_.live_records(); }
  void step(protocol::Event event, TimePoint now, protocol::Effects& effects) override;
  void tick(TimePoint now, protocol::Effects& effects) override;
  TimePoint next_tick() const override;
  void flush(TimePoint now, protocol::Effects& effects) override;
  protocol::Role role() const override;

  // The roles of the paper: acceptor, proposer and learner. PROTOCOL.txt lists the data that each
  // one forgets when it stops.
  std::vector<std::string_view> roles() const override;
  void stop_role(std::string_view role, TimePoint now, protocol::Effects& effects) override;
  void start_role(std::string_view role, protocol::Recovery&& recovery, TimePoint now,
                  protocol::Effects& effects) override;

  // The state of this replica for observers, such as STATUS.
  struct View {
    bool leading = false;
    bool serving = false;  // leading, and has learned everything chosen before
    Ballot ballot;         // of this leader, or of the leader that this replica follows
    Ballot promised;
    Slot chosen = 0;  // the last slot known to be chosen
    Slot applied = 0;
    Slot synced = 0;  // the highest slot that the log has on disk
    Slot truncated = 0;
    std::uint64_t elections = 0;       // leaders seen since the start
    TimePoint elected_at;              // when the last of them was first seen
    std::string stepped_down_because;  // why this replica stepped down; empty: it never did
    TimePoint lease_until = kLongAgo;  // of this leader; only a serving one may read
    bool needs_state = false;          // see protocol::Role
  };
  View view() const;
  const protocol::Quorum& quorum() const { return context_.quorum; }
  bool is_voter() const { return context_.is_voter(); }
  // Of a leader: the last slot that another replica has learned; nothing if it cannot be reached.
  std::optional<Slot> learned_by(ReplicaId replica) const {
    return leadership_ == nullptr ? std::nullopt : leadership_->learned_by(replica);
  }

 private:
  void on(protocol::Propose&& propose);
  void on(const protocol::Read& read);
  void on(const protocol::Checked& /*checked*/) {}  // this protocol never sends a Check
  void on(const protocol::Request& request);
  void on(const protocol::Answer& answer);
  void on(const protocol::SendFailed& failed);
  void on(const protocol::PeerUp& up);
  void on(const protocol::PeerDown& down);
  void on(const protocol::PeerSuspected& suspected);
  void on(const protocol::Persisted& persisted);
  void on(const protocol::StateSaved& saved);
  void on(const protocol::PeerRoom& room);
  void on(const protocol::LogRead& read) { old_values_.read(read.records); }
  void on(const protocol::Pause& /*pause*/) {}         // members change by a value in the log
  void on(const protocol::SetMembers& /*members*/) {}  // the same
  void on(const protocol::LogRoom& room);

  // Requests of other replicas.
  void on_pre_vote(ReplicaId from, protocol::CallId call, const PreVote& message);
  void on_prepare(protocol::CallId call, const Prepare& message);
  void on_accept(ReplicaId from, protocol::CallId call, const Accept& message);
  void on_fetch(protocol::CallId call, const Fetch& message);
  void on_submit(ReplicaId from, protocol::CallId call, const Submit& message);
  void on_inquiry(ReplicaId from, protocol::CallId call);
  void on_read_index(ReplicaId from, protocol::CallId call);

  bool follow(const Ballot& ballot);
  void learn_up_to(ReplicaId from, Slot chosen, const Ballot& ballot);
  std::uint32_t accept_values(const Accept& message);
  void begin_to_lead();
  void step_down_if_must();
  void step_down(std::string reason, Elector::Campaign next = Elector::Campaign::kAsUsual);
  void start_acceptor(protocol::Recovery recovery);
  void start_learner(protocol::Recovery recovery);
  void after_event();
  void apply_learned();
  void change_members(const MembersAt& members);
  void note_leader(const Ballot& ballot);
  void persist();
  std::string why_waiting() const;
  TimePoint hope_ends_at() const;
  bool has_no_hope() const;
  bool is_useless() const;
  bool could_not_lead() const;
  bool needs_state() const { return is_state_lost_ || catch_up_.needs_state(); }

  const Options options_;
  Acceptor acceptor_;
  Learner learner_;
  Context context_;
  Elector elector_;
  Reach reach_;
  CatchUp catch_up_;
  OldValues old_values_;
  Census census_;
  Submissions submissions_;
  Reads reads_;
  std::unique_ptr<Leadership> leadership_;  // while this replica leads
  std::pair<Slot, Ballot> deferred_;        // the last call of learn_up_to() during a backlog
  bool is_state_lost_ = false;              // protocol::Recovery
  Slot logged_chosen_ = 0;                  // as last written to the log
  TimePoint hard_state_due_ = kNever;       // when the hard state must be written again

  // For view() only.
  Ballot last_leader_;
  std::uint64_t elections_ = 0;
  TimePoint elected_at_;
  TimePoint leaderless_since_ = kNever;  // kNever: there is a leader
  std::string stepped_down_because_;
  Slot synced_ = 0;
  std::deque<std::pair<protocol::SyncPoint, Slot>> syncing_;  // the highest slot of each Persist
};

}  // namespace rkv::paxos
