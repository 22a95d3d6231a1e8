#include "server/replica/manager.h"

#include <algorithm>
#include <optional>
#include <variant>

#include "base/check.h"
#include "base/failpoint.h"
#include "store/machine/change_notes.h"

namespace rkv::replica {
namespace {

constexpr Duration kHistoryAgeStep = seconds(1);

// The client id for writes that come without one. Its top bit is set; clients draw their ids at
// random with the top bit clear. `first_number` is random too.
std::uint64_t own_client_of(const Manager::Environment& environment) {
  constexpr std::uint64_t kTopBit = std::uint64_t{1} << 63;
  constexpr int kIncarnationBits = 40;
  const std::uint64_t counted = static_cast<std::uint64_t>(environment.self.value)
                                    << kIncarnationBits |
                                environment.incarnation;
  return kTopBit | (counted ^ environment.first_number);
}

// A retry is recognised by its operation id: by the state if writes have a total order, or else by
// a protocol that asks the state.
kv::StateMachine::Sessions sessions_of(const protocol::Guarantees& guarantees) {
  if (guarantees.checks_operations()) return kv::StateMachine::Sessions::kRemember;
  return guarantees.total_order ? kv::StateMachine::Sessions::kRecognise
                                : kv::StateMachine::Sessions::kNone;
}

// Whether an effect uses the state machine, or must follow an apply. The other effects cost little,
// and come first in a turn. Each of the two groups keeps its order.
bool is_for_state(const protocol::Effect& effect) {
  if (const auto* finish = std::get_if<protocol::Finish>(&effect)) return finish->status.ok();
  return std::holds_alternative<protocol::Apply>(effect) ||
         std::holds_alternative<protocol::Check>(effect) ||
         std::holds_alternative<protocol::AllowRead>(effect);
}

// How a call has ended, from the arguments of its callback.
using Ending = std::pair<Status, kv::Applied>;
Ending ending_of(const WriteResult& result) { return {result.status, result.applied}; }
Ending ending_of(const Status& status, const kv::Applied& read) { return {status, read}; }
Ending ending_of(const Status& status, const kv::ScanPage& /*page*/) { return {status, {}}; }
Ending ending_of(const Status& status, const kv::Entry* entry, Position /*position*/) {
  using enum kv::Applied::Outcome;
  return {status, {entry == nullptr ? kNotFound : kApplied}};
}

}  // namespace

Manager::Manager(std::unique_ptr<protocol::Protocol> protocol, const Environment& environment,
                 const Limits& limits, TimePoint now, std::function<void()> wanted)
    : protocol_(std::move(protocol)),
      guarantees_(protocol_->guarantees()),
      store_(environment.store),
      transport_(environment.transport),
      log_(environment.log),
      flush_to_peers_(environment.flush_to_peers),
      limits_(limits),
      state_machine_(environment.store,
                     {.sessions = sessions_of(guarantees_), .limits = limits.sessions}),
      queue_(environment.first_number, std::move(wanted)),
      gate_(store_, log_),
      writes_({environment.self, own_client_of(environment)}, guarantees_, limits, store_,
              sessions(), queue_),
      reads_(state_machine_, store_, guarantees_, limits, gate_, queue_),
      pages_(state_machine_, store_, gate_, queue_, limits, !guarantees_.durable_log),
      watches_(state_machine_, store_, reads_, queue_),
      lease_timer_(environment.self, store_, writes_, environment.lease_times),
      freshness_(environment.self),
      saver_(store_, state_machine_, log_, *protocol_, limits, queue_),
      role_switch_(*protocol_, log_, environment.incarnation, queue_) {
  RKV_CHECK(guarantees_.durable_log == (log_ != nullptr), "a protocol that needs a log has one");
  if (guarantees_.total_order) {
    store_.keep_history(limits.history_bytes_max);
    state_machine_.observe([this](Position position, const auto& changes, const auto& leases) {
      watches_.changed(position, changes);
      lease_timer_.changed(leases);
    });
  }
  state_machine_.set_progress_listener([this] {
    for (Observer* each : observers_) each->on_applied(store_.applied());
    look_at_position();
    if (queue_.is_in_turn()) return;
    has_applied_late_ = true;
    queue_.want_turn();
  });
  // The log is replayed under the limits too, but in as few turns as they allow.
  state_machine_.allow({UINT64_MAX, saver_.changes_max()});
  protocol::Recovery recovery{
      store_.applied(),         environment.incarnation, {},
      environment.first_number, environment.received,    environment.is_state_lost};
  if (log_ != nullptr) {
    recovery.log = log_->take_recovered();
    log_->set_live_records([this] { return protocol_->live_records(); });
    log_->set_durable_listener([this](env::LogDevice::BatchNumber batch) {
      on_durable(batch);
      queue_.add(protocol::Persisted{batch});
    });
  }
  store_.set_durable_listener([this](Position durable) {
    if (log_ == nullptr) {
      on_durable(durable);
    } else {
      queue_.add(protocol::StateSaved{durable});
    }
    saver_.begin_hashes();
  });
  protocol::Effects effects;
  protocol_->recover(std::move(recovery), now, effects);
  execute(effects, false);
  execute(effects, true);
}

Manager::~Manager() {
  store_.set_durable_listener(nullptr);
  if (log_ == nullptr) return;
  log_->set_durable_listener(nullptr);
  log_->set_live_records(nullptr);
}

void Manager::on_durable(protocol::SyncPoint sync) {
  for (Observer* each : observers_) each->on_durable(sync);
  gate_.release(sync);
}

// ---- Calls ----

template <typename Done>
void Manager::observe(const Observer::Call& call, const CallerProbe& caller, Done& done) {
  const std::uint64_t number = ++observed_calls_;
  for (Observer* each : observers_) each->on_call(number, call, caller);
  done = [this, number, reply = std::move(done)](auto&&... result) mutable {
    const auto [status, applied] = ending_of(result...);
    for (Observer* each : observers_) each->on_reply(number, status, applied);
    reply(std::forward<decltype(result)>(result)...);
  };
}

void Manager::write(const kv::Command& command, WriteDone done) {
  if (!observers_.empty()) observe(&command, {}, done);
  writes_.begin(command, std::move(done));
}

void Manager::propose_epoch() {
  if (std::exchange(is_proposing_epoch_, true)) return;
  kv::Command command;
  command.kind = kv::Command::Kind::kEpoch;
  command.epoch = epoch() + 1;
  writes_.begin_own(command, [this](const WriteResult&) { is_proposing_epoch_ = false; });
}

Status Manager::check_room_for_read() const {
  if (reads_waiting() < limits_.reads_waiting_max) return {};
  return {StatusCode::kBusy, "too many reads are waiting at this replica"};
}

void Manager::read(std::string key, const kv::ReadOptions& options, ReadDone done) {
  if (!observers_.empty()) observe(key, options.caller, done);
  const Status room = check_room_for_read();
  if (!room.ok()) return done(room, nullptr, 0);
  reads_.read(std::move(key), options, std::move(done));
}

// Under a protocol that locks keys, a read of several keys that must not miss an acknowledged write
// takes the locks of all of them.
void Manager::read(std::shared_ptr<const kv::Transaction> transaction,
                   const kv::ReadOptions& options, TransactionDone done) {
  RKV_CHECK(kv::only_reads(*transaction), "a transaction that is read writes nothing");
  if (!observers_.empty()) observe(transaction.get(), options.caller, done);
  const bool must_see_all =
      options.consistency == kv::Consistency::kLinearizable ||
      (options.consistency == kv::Consistency::kEventual && options.max_staleness.ns > 0);
  if (must_see_all && guarantees_.checks_operations()) {
    kv::Command command;
    command.kind = kv::Command::Kind::kTransaction;
    command.transaction = std::move(transaction);
    writes_.begin(command, [done = std::move(done)](const WriteResult& result) mutable {
      done(result.status, result.applied);
    });
    return;
  }
  const Status room = check_room_for_read();
  if (!room.ok()) return done(room, {});
  reads_.wait(options, [this, transaction = std::move(transaction), options,
                        done = std::move(done)](const Status& status) mutable {
    if (!status.ok()) return done(status, {});
    state_machine_.read(
        std::move(transaction),
        [done = std::move(done)](const kv::Applied& applied) mutable { done(Status(), applied); },
        options.is_large, options.caller);
  });
}

void Manager::scan(kv::Scan scan, bool may_follow, const kv::ReadOptions& options, ScanDone done,
                   ScanWanted is_wanted) {
  if (!observers_.empty()) observe(&scan, options.caller, done);
  Status status = check_room_for_read();
  if (options.max_staleness.ns > 0 && guarantees_.checks_operations()) {
    status =
        Status::invalid("the age of a page of a range can be bounded only under replication paxos");
  }
  if (!status.ok()) return done(status, {});
  kv::ReadOptions how = options;
  // A pinned state does not change.
  if (scan.at != 0) how = {kv::Consistency::kEventual, 0, {}};
  // Nor does a past one. A replica that lags must not call a revision a future one.
  if (scan.as_of != 0) how = {};
  if (scan.as_of != 0 && scan.as_of <= store_.applied())
    how.consistency = kv::Consistency::kEventual;
  const bool pins = may_follow && guarantees_.total_order && scan.as_of == 0;
  PageQueue::Page page{std::move(scan), pins, std::move(done), std::move(is_wanted)};
  reads_.wait(how, [this, page = std::move(page)](const Status& may_begin) mutable {
    if (!may_begin.ok()) return page.done(may_begin, {});
    pages_.add(std::move(page));
  });
}

void Manager::when_readable(const kv::ReadOptions& options, ReadQueue::Proceed done) {
  const Status room = check_room_for_read();
  if (!room.ok()) return done(room);
  reads_.wait(options, [this, done = std::move(done)](const Status& status) mutable {
    state_machine_.run_long_read([status, done = std::move(done)]() mutable { done(status); });
  });
}

Duration Manager::history_age(TimePoint now, bool reads_compacted) const {
  const Position oldest = store_.coordination().oldest(reads_compacted);
  const TimePoint applied_at{applied_at_.time_of(oldest, now.ns)};
  return std::max(now - applied_at, store_.history_age(oldest));
}

void Manager::peer_request(ReplicaId from, protocol::MessagePtr message, Answer answer,
                           env::MessageId message_id) {
  const protocol::CallId id = queue_.next_number();
  requests_.emplace(id, std::move(answer));
  ++peer_requests_;
  for (Observer* each : observers_) each->on_request({from, id, message}, message_id);
  queue_.add(protocol::Request{from, id, std::move(message)});
}

// ---- The turn ----

// What is logged must be saved later, so the store needs room too. Without a log, only it counts.
void Manager::look_at_log_room() {
  const kv::Store::Room of_store = store_.room();
  protocol::LogRoom room{of_store == kv::Store::Room::kForAll, of_store != kv::Store::Room::kNone};
  if (log_ != nullptr && !log_->has_room()) {
    room = {false, room.has_room_to_free && log_->has_room_to_free()};
    room.has_room_to_catch_up = log_->has_room_to_catch_up();
  }
  if (room.has_room && !store_.memory_use().has_room_for_keys) {
    room.has_room = false;
    room.lacks_memory = true;
  }
  room.has_backlog = state_machine_.last_position() - store_.applied() >= limits_.backlog_max ||
                     state_machine_.waiting_bytes() >= limits_.backlog_bytes_max;
  if (room != room_) queue_.add(room_ = room);
}

void Manager::turn(TimePoint now) {
  look_at_log_room();
  const bool tick_is_due = protocol_->next_tick() <= now;
  if (!has_work() && now < next_turn()) return queue_.end(false);
  queue_.begin();
  ++turns_;
  has_applied_late_ = false;
  saver_.begin_turn();
  reads_.begin_turn(now);
  const protocol::Role role = protocol_->role();
  if (log_ != nullptr) log_->keep_old(old_log_.limits(now, store_.bytes(), role.needs_state));
  const ReplicaId leader = role.leader;
  writes_.keep_epoch(leader, now);
  lease_timer_.begin_turn(now, role);
  freshness_.begin_turn(now, role);
  protocol::Effects effects;
  role_switch_.turn(state_machine_.last_position(), now, effects, observers_);
  for (protocol::Event& event : queue_.take()) {
    for (Observer* each : observers_) each->on_event(event);
    protocol_->step(std::move(event), now, effects);
  }
  if (tick_is_due) protocol_->tick(now, effects);
  protocol_->flush(now, effects);
  const protocol::Role new_role = protocol_->role();
  for (Observer* each : observers_) each->on_role(new_role);
  execute(effects, false);
  // Peers need not wait while commands are applied here.
  const auto is_apply = [](const auto& it) { return std::holds_alternative<protocol::Apply>(it); };
  if (flush_to_peers_ && (state_machine_.waiting() > 0 || std::ranges::any_of(effects, is_apply)))
    flush_to_peers_();
  state_machine_.allow(allowance());
  execute(effects, true);
  role_switch_.end_turn();
  writes_.end_turn(now);
  store_.note_time(state_machine_.last_position(), freshness_.is_current(now) && !new_role.lags);
  freshness_.end_turn(now, protocol_->next_tick());
  reads_.end_turn(now);
  pages_.end_turn(now);
  watches_.end_turn(now, leader != ReplicaId{});
  saver_.end_turn(now);
  if (!is_warm_) warm_up_after_replay(leader);
  if (now - noted_at_ >= kHistoryAgeStep) applied_at_.add(store_.applied(), (noted_at_ = now).ns);
  if (room_.has_backlog) look_at_log_room();
  queue_.end(has_work());
}

// The first reads wait for the replay of the log and for a leader, so these go first.
void Manager::warm_up_after_replay(ReplicaId leader) {
  if (!replay_end_ && leader != ReplicaId{}) replay_end_ = state_machine_.last_position();
  is_warm_ = replay_end_ && store_.applied() >= *replay_end_;
  if (is_warm_) store_.warm_up();
}

TimePoint Manager::next_turn() const {
  return std::min({protocol_->next_tick(), saver_.next_turn(), reads_.next_turn(),
                   pages_.next_turn(), writes_.next_turn(), watches_.next_turn(),
                   lease_timer_.next_turn()});
}

bool Manager::quiet() const { return writes_.size() == 0 && reads_waiting() == 0 && gate_.empty(); }

ManagerCounters Manager::counters() const {
  ManagerCounters counters;
  counters.writes_waiting = writes_.size();
  counters.reads_waiting = reads_waiting();
  counters.writes = writes_.begun();
  counters.writes_failed = writes_.failed();
  counters.reads = reads_.begun();
  counters.peer_requests = peer_requests_;
  counters.turns = turns_;
  counters.role_failures = role_switch_.failures();
  counters.roles_stopped = role_switch_.stopped();
  counters.watches = watches_.size();
  counters.leases = store_.coordination().leases().rows().size();
  counters.leases_expired = lease_timer_.expired();
  counters.history_oldest = store_.coordination().oldest();
  counters.history_bytes = store_.coordination().history_bytes();
  return counters;
}

void Manager::catch_up(kv::StateChanges changes) {
  state_machine_.catch_up(std::move(changes));
  protocol_->skip_to(store_.applied());
  saver_.save_soon();
}

void Manager::when_at(Position position, std::function<void()> reached) {
  awaited_ = position;
  reached_ = std::move(reached);
  look_at_position();
}

void Manager::look_at_position() {
  if (awaited_ == 0 || store_.applied() != awaited_) return;
  awaited_ = 0;
  std::exchange(reached_, nullptr)();
}

// ---- Effects of the protocol ----

void Manager::execute(protocol::Effects& effects, bool those_for_state) {
  for (protocol::Effect& effect : effects) {
    // Observers see the decisions in the protocol's order.
    if (const auto* apply = std::get_if<protocol::Apply>(&effect); apply && !those_for_state) {
      for (Observer* each : observers_) each->on_apply(*apply);
    }
    if (is_for_state(effect) != those_for_state) continue;
    std::visit([this](auto& it) { execute(std::move(it)); }, effect);
  }
}

void Manager::execute(protocol::Persist&& persist) {
  RKV_CHECK(log_ != nullptr, "only a protocol that keeps a log persists");
  RKV_FAILPOINT(replica_before_persist);
  ++persists_;
  for (Observer* each : observers_) each->on_persist(persist.batch, persists_);
  log_->append(std::move(persist.batch));
  RKV_FAILPOINT(replica_after_persist);
}

void Manager::execute(const protocol::TruncateLog& truncated) { log_->truncate(truncated.slot); }

void Manager::execute(const protocol::ReadLog& read) {
  old_log_.note_read();
  log_->read_settled(read.wanted,
                     [this, alive = std::weak_ptr<bool>(alive_)](std::vector<LogRecord> records) {
                       if (!alive.expired()) queue_.add(protocol::LogRead{std::move(records)});
                     });
}

void Manager::execute(protocol::Apply&& apply) {
  // For tests: this replica misses a write, and so gets another state than the others.
  const bool is_missed = apply.proposal == 0 && RKV_FAILPOINT_FAILS(damage_before_apply);
  if (apply.command == nullptr || is_missed) {
    state_machine_.skip(apply.position);
    return;
  }
  writes_.note_applied(apply.command->size());
  saver_.applied(apply.command->size());
  Result<kv::Command> command = kv::decode_command(*apply.command);
  RKV_CHECK(command.ok(), "commands are validated where they come in");
  kv::StateMachine::ApplyDone done;
  if (apply.proposal != 0) {
    if (guarantees_.checks_operations()) writes_.known(apply.proposal, std::nullopt);
    if (freshness_.confirm()) store_.note_time(apply.position - 1, true);
    done = [this, proposal = apply.proposal](const kv::Applied& applied) {
      writes_.applied(proposal, applied);
    };
  }
  RKV_FAILPOINT(replica_before_apply);
  state_machine_.apply(apply.position, std::move(command).value(), std::move(done),
                       apply.command->size());
  RKV_FAILPOINT(replica_after_apply);
}

void Manager::execute(const protocol::Check& check) {
  const std::weak_ptr<bool> alive = alive_;
  state_machine_.look_up(
      check.operation, [this, alive, check](const std::optional<kv::Applied>& known) {
        if (alive.expired()) return;
        if (known) writes_.known(check.proposal, known);
        const bool is_full = known && known->outcome == kv::Applied::Outcome::kFull;
        const bool is_known = known && !is_full;
        queue_.add(protocol::Checked{check.check, is_known, is_full});
      });
}

void Manager::execute(protocol::Send&& send) {
  const protocol::SyncPoint after = send.after;
  gate_.run_after(after, [this, send = std::move(send)] {
    const std::weak_ptr<bool> alive = alive_;
    transport_.send(send.to, send.message,
                    {[this, alive, to = send.to, call = send.call](protocol::MessagePtr answer) {
                       if (!alive.expired())
                         queue_.add(protocol::Answer{to, call, std::move(answer)});
                     },
                     [this, alive, to = send.to, call = send.call](env::SendFailure failure,
                                                                   const std::string& reason) {
                       if (alive.expired()) return;
                       queue_.add(protocol::SendFailed{
                           to, call, failure == env::SendFailure::kUnknown, reason});
                     }});
    for (Observer* each : observers_) each->on_send(send, transport_.last_id());
  });
}

void Manager::execute(protocol::Respond&& respond) {
  const protocol::SyncPoint after = respond.after;
  gate_.run_after(after, [this, respond = std::move(respond)] {
    const auto request = requests_.find(respond.call);
    RKV_CHECK(request != requests_.end(), "a request is answered once");
    Answer answer = std::move(request->second);
    requests_.erase(request);
    for (Observer* each : observers_) each->on_respond(respond);
    answer(respond.message);
  });
}

void Manager::execute(protocol::Finish&& finish) {
  const protocol::SyncPoint after = finish.after;
  gate_.run_after(after, [this, finish = std::move(finish)] {
    for (Observer* each : observers_) each->on_finish(finish);
    writes_.finished(finish.proposal, finish.status, finish.missing);
  });
}

void Manager::execute(const protocol::AllowRead& allow) { reads_.allowed(allow.read); }

void Manager::execute(const protocol::RefuseRead& refuse) {
  reads_.refused(refuse.read, refuse.status);
}

}  // namespace rkv::replica
