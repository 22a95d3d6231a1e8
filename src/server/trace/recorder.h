#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>

#include "model/cluster/trace_step.h"
#include "server/replica/observer.h"
#include "server/trace/filter.h"
#include "server/trace/phrase.h"

namespace rkv::trace {

// Takes the steps of one trace, and tells their time.
class Sink {
 public:
  virtual ~Sink() = default;
  virtual Duration now() const = 0;
  // Comes before each add(). False drops the step, and saves the work of making its text.
  virtual bool reserve(TraceStep::Category category) = 0;
  virtual void add(TraceStep step) = 0;
};

// A replica at the moment when a trace begins.
struct Start {
  const Vocabulary* vocabulary = nullptr;
  protocol::Guarantees guarantees;
  ReplicaId self;
  ReplicaId leader;
  paxos::Slot chosen = 0;
  paxos::Ballot promised = {};
};

// Turns what a manager does into the steps of one trace. For the manager's thread.
class Recorder final : public replica::Observer {
 public:
  // The calls and the writes whose ends it awaits, each. Beyond this it forgets the oldest. Its
  // other tables hold only what the manager has under way, so the limits of that apply.
  static constexpr std::size_t kAwaitedMax = 16'384;

  // `sink` must outlive the recorder.
  Recorder(const Start& start, const Selection& selection, Sink& sink);

  void follow_reads_of(const CallerProbe& caller) { filter_.follow_reads_of(caller); }
  // Whether a write of the trace waits here for an answer, a sync or the state machine.
  bool is_busy() const;

  void on_call(std::uint64_t number, const Call& call, const CallerProbe& caller) override;
  void on_reply(std::uint64_t number, const Status& status, const kv::Applied& applied) override;
  void on_send(const protocol::Send& send, env::MessageId id) override;
  void on_request(const protocol::Request& request, env::MessageId id) override;
  void on_respond(const protocol::Respond& respond) override;
  void on_event(const protocol::Event& event) override;
  void on_role(const protocol::Role& role) override;
  void on_role_switch(std::string_view role, bool is_running) override;
  void on_recover(std::string_view hard_state) override;
  void on_finish(const protocol::Finish& finish) override;
  void on_persist(const LogBatch& batch, protocol::SyncPoint sync) override;
  void on_durable(protocol::SyncPoint sync) override;
  void on_apply(const protocol::Apply& apply) override;
  void on_applied(Position position) override;

 private:
  using Kind = TraceStep::Kind;
  // A request without an answer yet.
  struct Exchange {
    ReplicaId peer;
    env::MessageId id = 0;
    protocol::MessagePtr request;
    Phrases shown = {};
  };
  using Exchanges = std::map<protocol::CallId, Exchange>;
  // A phrase that waits for a sync point or a position.
  struct Pending {
    std::uint64_t until = 0;
    Phrase phrase;
    Duration since = {};
  };

  void add(Kind kind, const Phrase& phrase, std::uint64_t link = 0, ReplicaId peer = {});
  void add_event(std::string_view name, std::string text);
  Phrases add_message(Kind kind, const Exchange& exchange, const Phrases& phrases);
  void add_answer(Kind kind, Exchanges& open, protocol::CallId call,
                  const protocol::Message& answer);
  void add_failure(const protocol::SendFailed& failed);
  void add_write(const Phrase& record, protocol::SyncPoint sync);
  void add_abort(protocol::ProposalId proposal, std::string reason);
  void add_abort_by(const Phrase& vote, ReplicaId voter);
  void note_own(const Phrase& phrase);

  const Start start_;
  Sink& sink_;
  Filter filter_;
  bool is_campaigning_ = false;
  ReplicaId leader_;
  paxos::Ballot promised_;  // the latest promise in this trace
  // The calls of clients that have no reply yet, and whether each has compares.
  std::map<std::uint64_t, bool> calls_;
  Exchanges sent_;
  Exchanges received_;
  std::deque<Pending> syncing_;
  std::deque<Pending> applying_;
  // The ballot or the transaction of each position that is yet to be applied.
  std::map<Position, Phrase> subjects_;
  // 2pc: the undecided transactions that this replica coordinates. The message "abort" has no
  // reason, so the recorder finds it in what ends the vote.
  std::map<protocol::ProposalId, twopc::TxnId> voting_;
};

}  // namespace rkv::trace
