#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/time.h"
#include "replication/protocol/effect.h"
#include "replication/protocol/event.h"
#include "replication/twopc/twopc_messages.h"
#include "sim/counters.h"
#include "sim/invariants_txn_records.h"
#include "sim/invariants_txn_state.h"
#include "sim/violation.h"

namespace rkv::sim {

// The messages that each process of a replica has received, and its decisions. Checks that
// - a coordinator has a reason for an abort: a vote, a message that failed, a replica that is down,
//   a role that was stopped, a full disk, or a timeout (AC4);
// - a participant that has voted yes ends the transaction only as it was told to;
// - a write does not wait for an older one that has a vote, so that no two writes wait for each
//   other;
// - a read waits for the transactions on its key that were in doubt when it came, and is refused
//   for no other reason;
// - the answer "ok" means that the write is durably committed, or was committed before; and a write
//   that is refused is never applied;
// - a stopped coordinator asks for no votes and decides nothing, and a stopped participant votes
//   for nothing and ends nothing.
//
// Passes written records on to Transactions, and applied commands to TxnStates.
class TxnConduct {
 public:
  using IncarnationOf = Transactions::IncarnationOf;

  // The arguments passed by reference must outlive the object.
  TxnConduct(std::size_t replicas, Transactions& transactions, TxnStates& states,
             IncarnationOf incarnation_of, Violation& violation)
      : replicas_(replicas),
        transactions_(transactions),
        states_(states),
        incarnation_of_(std::move(incarnation_of)),
        violation_(violation) {}

  void process_started(ReplicaId replica) { processes_[replica] = {}; }
  void happens(ReplicaId replica, const protocol::Event& event, TimePoint now);
  void decides(ReplicaId replica, const protocol::Effect& effect, TimePoint now);
  void role_stopped(ReplicaId replica, std::string_view role);
  void role_started(ReplicaId replica, std::string_view role);

  void count(Counters& counters) const;

 private:
  enum class Source { kDecision, kCoordinator, kPeer };  // the source of an outcome
  struct Told {
    twopc::Decision decision = twopc::Decision::kAbort;
    Source source = Source::kDecision;
  };
  struct Voting {
    TimePoint asked;  // when the client asked
    OperationId operation;
    bool excused = false;  // something has happened that may abort it
  };
  struct Checking {
    protocol::ProposalId proposal = 0;
    OperationId operation;
  };
  struct Reading {
    std::string key;
    std::vector<twopc::TxnId> in_doubt;  // when the read came
  };
  struct Process {
    std::map<protocol::CallId, protocol::MessagePtr> calls;     // sent and not answered
    std::map<protocol::CallId, protocol::MessagePtr> requests;  // received and not answered
    std::map<protocol::ReadId, Reading> reads;
    std::map<std::pair<ReplicaId, protocol::ProposalId>, TimePoint> writes;  // when the client
                                                                             // asked
    std::map<protocol::ProposalId, OperationId> proposals;                   // not ended
    std::map<protocol::CallId, Checking> checks;
    std::set<protocol::ProposalId> known;  // the state has reported that they were committed before
    std::map<twopc::TxnId, Voting> voting;
    ByTxn<Told> told;
    std::set<ReplicaId> up;
    protocol::SetMembers members;                // without this replica; none: all others
    std::set<std::string, std::less<>> stopped;  // roles
    bool has_room = true;
  };

  bool is_troubled(const Process& process) const;
  static void excuse(Process& process, const twopc::TxnId& id);
  static void excuse(Process& process, const OperationId& operation);
  static void excuse_all(Process& process);
  void answered(ReplicaId replica, const protocol::Answer& answer);
  void asked(ReplicaId replica, const protocol::Request& request);
  void members_changed(ReplicaId replica, protocol::SetMembers members);
  void tell_of_left(ReplicaId replica);
  void told(ReplicaId replica, const twopc::TxnId& id, const Told& told);
  void voted(Process& process, const twopc::TxnId& id, twopc::Vote vote);
  void sends(ReplicaId replica, const protocol::Send& send, TimePoint now);
  void persists(ReplicaId replica, const protocol::Persist& persist);
  void check_end(ReplicaId replica, const twopc::Record& record);
  void check_waits(ReplicaId replica, const protocol::Respond& respond);
  void check_read(ReplicaId replica, protocol::ReadId read, bool is_refused);
  void check_cause(ReplicaId replica, const twopc::TxnId& id, TimePoint now);
  void finishes(ReplicaId replica, const protocol::Finish& finish);
  void check_coordinator(ReplicaId replica, const protocol::Effect& effect);
  void check_participant(ReplicaId replica, const protocol::Effect& effect);
  void check_knowledge(ReplicaId replica, const protocol::Respond& respond, bool is_own);
  void fail(std::string_view invariant, ReplicaId replica, const std::string& what);

  const std::size_t replicas_;
  Transactions& transactions_;
  TxnStates& states_;
  const IncarnationOf incarnation_of_;
  Violation& violation_;
  std::map<ReplicaId, Process> processes_;
  std::uint64_t conflicts_ = 0;
  std::uint64_t ended_by_coordinator_ = 0;
  std::uint64_t ended_by_peers_ = 0;
};

}  // namespace rkv::sim
