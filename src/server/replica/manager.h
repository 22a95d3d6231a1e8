#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/env/log_device.h"
#include "base/env/transport.h"
#include "base/ids.h"
#include "base/status.h"
#include "base/time.h"
#include "model/kv/command.h"
#include "replication/protocol/protocol.h"
#include "server/replica/freshness.h"
#include "server/replica/lease_timer.h"
#include "server/replica/manager_limits.h"
#include "server/replica/observer.h"
#include "server/replica/old_log_budget.h"
#include "server/replica/page_queue.h"
#include "server/replica/read_queue.h"
#include "server/replica/role_switch.h"
#include "server/replica/state_saver.h"
#include "server/replica/sync_gate.h"
#include "server/replica/timeline.h"
#include "server/replica/turn_queue.h"
#include "server/replica/watches.h"
#include "server/replica/write_queue.h"
#include "store/cache/store.h"
#include "store/machine/state_machine.h"

namespace rkv::replica {

// The counters of the manager. Each only grows, except those that count something "now".
struct ManagerCounters {
  std::uint64_t writes_waiting = 0;  // of clients, not ended yet, now
  std::uint64_t reads_waiting = 0;
  std::uint64_t writes = 0;         // of clients, begun
  std::uint64_t writes_failed = 0;  // of those, ended without success
  std::uint64_t reads = 0;
  std::uint64_t peer_requests = 0;   // messages of other replicas
  std::uint64_t turns = 0;           // in which there was work to do
  std::uint64_t role_failures = 0;   // roles that were stopped for a test
  std::uint64_t roles_stopped = 0;   // of those, not running again, now
  std::uint64_t watches = 0;         // calls that have not ended, now
  std::uint64_t leases = 0;          // now
  std::uint64_t leases_expired = 0;  // by proposals of this replica
  std::uint64_t history_oldest = 0;  // the first position in the history, now
  std::uint64_t history_bytes = 0;   // now
};

// The replica: owns one replication protocol and the state machine. Only the manager turns the
// effects of the protocol into disk writes, messages, answers and applied commands. It uses no
// socket and no clock: calls are gathered, and processed in turn(). For one thread.
class Manager {
 public:
  using Transport = env::Transport<protocol::Message>;
  using Limits = replica::Limits;

  // The surroundings of a replica. All of it must outlive the manager.
  struct Environment {
    kv::Store& store;
    Transport& transport;
    env::LogDevice* log = nullptr;  // for a protocol that keeps one
    ReplicaId self;
    Incarnation incarnation = 0;
    std::uint64_t first_number = 1;  // protocol::Recovery
    Position received = 0;           // the same
    bool is_state_lost = false;      // the same
    LeaseTimer::Memory lease_times = {};
    // Writes the messages and answers so far to their sockets. May be empty.
    std::function<void()> flush_to_peers = {};
  };

  // Starts the protocol from the contents of the store and the log. `wanted` is called when turn()
  // gets new work.
  Manager(std::unique_ptr<protocol::Protocol> protocol, const Environment& environment,
          const Limits& limits, TimePoint now, std::function<void()> wanted);
  ~Manager();
  Manager(const Manager&) = delete;
  Manager& operator=(const Manager&) = delete;

  // Each `done` runs once: from turn(), or when a sync is done. It runs within the call itself only
  // if a limit refuses the call, or it repeats a long write. Callbacks that have not run when the
  // manager is destroyed are dropped. So may be that of a read or a hash whose caller has left.

  // A client's write. Must not be a kEpoch or a kExpire, which only the manager proposes. A command
  // that needs a level (kv::StateMarks) must not come before the store has it.
  using WriteDone = WriteQueue::Done;
  void write(const kv::Command& command, WriteDone done);

  // The result is durable at this replica.
  using ReadDone = ReadQueue::Done;
  void read(std::string key, ReadDone done) { read(std::move(key), {}, std::move(done)); }
  void read(std::string key, const kv::ReadOptions& options, ReadDone done);

  // A transaction that only reads. `applied` is valid on success, and its outcome kApplied,
  // kInvalid or kOverLimit.
  using TransactionDone =
      std::move_only_function<void(const Status& status, const kv::Applied& applied)>;
  void read(std::shared_ptr<const kv::Transaction> transaction, const kv::ReadOptions& options,
            TransactionDone done);

  // A page of a range. The first page of a listing has no Scan::at. If writes have a total order
  // and more pages `may_follow`, the position of the first page is kept. The next pages have that
  // position as Scan::at, and also the ScanPage::listing of the first page. They end as
  // kRevisionGone if the position could not be kept. `options` are those of the first page. The age
  // of that page can be bounded if writes have a total order, or if the protocol locks no keys;
  // otherwise the result is kInvalid. The result is durable at this replica.
  //
  // Scan::listing names the caller, also in the first page: see Listings::Number.
  //
  // A page with Scan::as_of is read from the history, and nothing is kept for the next one.
  //
  // Pages wait for one another. If a page is not `is_wanted` any more when its time has come, it is
  // not read, and ends as kUnavailable.
  using ScanDone = PageQueue::Done;
  using ScanWanted = PageQueue::Wanted;
  void scan(kv::Scan scan, bool may_follow, const kv::ReadOptions& options, ScanDone done,
            ScanWanted is_wanted = {});
  // The last page of a listing, with this Scan::at, has gone to the client. From now on the
  // position is kept only for a repeated call. Before this call it is kept as long as after any
  // other page.
  void last_page_sent(const kv::Scan& scan) { pages_.last_page_sent(scan); }

  // Runs `task` when the store has all commands that a read of keys may have passed.
  void after_applies(std::move_only_function<void()> task) {
    state_machine_.after_applies(std::move(task));
  }

  // The following need a total order of writes.

  // See Watches.
  Watches::Id watch(kv::EventQuery query, Duration wait, Watches::Done done) {
    return watches_.begin(std::move(query), wait, std::move(done));
  }
  void end_watch(Watches::Id id) { watches_.end_now(id); }
  // Runs `done` when the store is as recent as the options ask for, or with the reason why not.
  void when_readable(const kv::ReadOptions& options, ReadQueue::Proceed done);
  // The leases in the store as it is.
  kv::LeasePage leases(const kv::LeaseQuery& query) const { return lease_timer_.read(query); }
  // For how long this replica has had the oldest change in its history, at least.
  Duration history_age(TimePoint now, bool reads_compacted = false) const;
  const kv::Store& store() const { return store_; }
  kv::Store& store() { return store_; }  // only the manager applies and saves

  const protocol::Guarantees& guarantees() const { return guarantees_; }
  // The current epoch of operations, as far as this replica knows.
  std::uint64_t epoch() const { return sessions().epoch(); }
  // The results that this replica remembers for retries.
  const kv::SessionTable& sessions() const { return state_machine_.sessions(); }
  const Limits& limits() const { return limits_; }
  // Proposes the next epoch, whichever replica leads, unless such a proposal is under way. The
  // present epoch must have lasted for epoch_age_min().
  void propose_epoch();

  // A message of another replica. Its commands must have been validated.
  using Answer = std::move_only_function<void(protocol::MessagePtr answer)>;
  void peer_request(ReplicaId from, protocol::MessagePtr message, Answer answer,
                    env::MessageId message_id = 0);

  // Whether another replica can be reached, and has room for writes.
  void peer_up(ReplicaId peer) { queue_.add(protocol::PeerUp{peer}); }
  void peer_suspected(ReplicaId peer, bool is_suspected) {
    queue_.add(protocol::PeerSuspected{peer, is_suspected});
  }
  void peer_room(ReplicaId peer, bool has_room) { queue_.add(protocol::PeerRoom{peer, has_room}); }
  void peer_down(ReplicaId peer, std::string reason) {
    queue_.add(protocol::PeerDown{peer, std::move(reason)});
  }
  // See OldLogBudget::keep_more().
  void keep_more(TimePoint until) { old_log_.keep_more(until); }

  // For a change of members under a protocol that needs every member for each write. Both take
  // effect in the next turn. See protocol::Pause, SetMembers, and Protocol::is_quiet().
  void pause(bool is_paused) { queue_.add(protocol::Pause{is_paused}); }
  void set_members(protocol::SetMembers members) { queue_.add(std::move(members)); }
  // Protocol::is_quiet(), and the store has every write.
  bool is_quiet(ReplicaId lost) const {
    return protocol_->is_quiet(lost) && store_.applied() == state_machine_.last_position();
  }
  const protocol::Protocol& protocol() const { return *protocol_; }
  // For a new replica under such a protocol, and for the member whose state it copies. See
  // kv::StateMachine. catch_up() also begins to save the state.
  void watch_changes(kv::StateMachine::Watcher watcher) {
    state_machine_.watch(std::move(watcher));
  }
  void catch_up(kv::StateChanges changes);
  void load_sessions() { state_machine_.load_sessions(); }
  // Saves everything that is applied without the usual delay.
  void save_soon() { saver_.save_soon(); }
  // See StateSaver.
  void save_at_stop() { saver_.save_at_stop(); }

  // Calls `reached` as soon as the state is at this position, before a later write is applied. It
  // must not be above it already. Each call replaces the one before; 0: no position.
  void when_at(Position position, std::function<void()> reached);

  // Hashes the state at a position between the last write applied at the call and the last one
  // applied at the callback.
  using HashDone = StateSaver::HashDone;
  void hash(HashDone done, CallerProbe caller = {}) { saver_.hash(std::move(done), caller); }

  // Processes everything that came since the last turn: steps the protocol through the events,
  // executes its effects, and hands the store one write.
  void turn(TimePoint now);
  // When turn() must be called even without new events; kNever if nothing waits for time.
  TimePoint next_turn() const;

  // The roles that can be stopped. See RoleSwitch::stop() and start().
  std::vector<std::string_view> roles() const { return protocol_->roles(); }
  bool stop_role(std::string_view role) { return role_switch_.stop(role); }
  bool start_role(std::string_view role) { return role_switch_.start(role); }

  bool is_stopped(std::string_view role) const { return role_switch_.is_stopped(role); }

  // For traces. An observer must be removed before it is destroyed.
  void add_observer(Observer& observer) { observers_.push_back(&observer); }
  void remove_observer(Observer& observer) { std::erase(observers_, &observer); }

  protocol::Role role() const { return protocol_->role(); }
  ManagerCounters counters() const;
  // Whether all writes and reads have ended.
  bool quiet() const;
  // Whether a batch of the log is not durable yet.
  bool is_syncing() const { return log_ != nullptr && log_->durable() < persists_; }
  // False if the disk of the log or of the state, or the memory for all keys, is too full for puts.
  bool has_room() const { return room_.has_room; }

 private:
  bool has_work() const {
    return !queue_.empty() || role_switch_.has_work() || reads_.has_work() || saver_.has_work() ||
           writes_.has_work() || pages_.has_work() || watches_.has_work() || has_applied_late_ ||
           state_machine_.would_go_on(allowance());
  }
  // What the state machine may do in a turn that begins now.
  kv::StateMachine::Costs allowance() const {
    return {state_machine_.costs().work + limits_.work_per_turn_max, saver_.changes_max()};
  }
  std::size_t reads_waiting() const { return reads_.size() + pages_.size(); }
  // The reason to refuse another read, if too many wait.
  Status check_room_for_read() const;
  void look_at_log_room();

  // Shows a call to the observers, and changes `done` so that it shows them the reply.
  template <typename Done>
  void observe(const Observer::Call& call, const CallerProbe& caller, Done& done);
  void on_durable(protocol::SyncPoint sync);

  void look_at_position();
  void warm_up_after_replay(ReplicaId leader);
  void execute(protocol::Effects& effects, bool those_for_state);
  void execute(protocol::Persist&& persist);
  void execute(protocol::Apply&& apply);
  void execute(const protocol::Check& check);
  void execute(protocol::Send&& send);
  void execute(protocol::Respond&& respond);
  void execute(protocol::Finish&& finish);
  void execute(const protocol::AllowRead& allow);
  void execute(const protocol::RefuseRead& refuse);
  void execute(const protocol::TruncateLog& truncated);
  void execute(const protocol::ReadLog& read);

  const std::unique_ptr<protocol::Protocol> protocol_;
  const protocol::Guarantees guarantees_;
  kv::Store& store_;
  Transport& transport_;
  env::LogDevice* const log_;
  const std::function<void()> flush_to_peers_;
  const Limits limits_;
  std::vector<Observer*> observers_;
  std::uint64_t observed_calls_ = 0;
  protocol::SyncPoint persists_ = 0;  // the number of the last Persist
  kv::StateMachine state_machine_;
  TurnQueue queue_;
  SyncGate gate_;
  WriteQueue writes_;
  ReadQueue reads_;
  PageQueue pages_;
  Watches watches_;
  LeaseTimer lease_timer_;
  Timeline applied_at_;
  TimePoint noted_at_ = kLongAgo;  // the last moment in it
  Freshness freshness_;
  StateSaver saver_;
  RoleSwitch role_switch_;
  OldLogBudget old_log_{limits_.old_log_bytes_min};
  // Requests of other replicas without an answer yet. Not iterated: looked up by number only.
  std::unordered_map<protocol::CallId, Answer> requests_;
  protocol::LogRoom room_;
  bool has_applied_late_ = false;       // since the last turn; reads and saves may wait for that
  std::optional<Position> replay_end_;  // the last position when a leader was first known
  bool is_warm_ = false;                // the store has begun its warm-up
  bool is_proposing_epoch_ = false;
  Position awaited_ = 0;  // see when_at()
  std::function<void()> reached_;
  std::uint64_t peer_requests_ = 0;
  std::uint64_t turns_ = 0;
  // Callbacks given to the transport hold this weakly: none runs after the manager is destroyed.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace rkv::replica
