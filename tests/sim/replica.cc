#include "sim/replica.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "replication/paxos/paxos_options.h"
#include "sim/disk_log.h"
#include "sim/draw.h"
#include "sim/sim_log.h"
#include "sim/watched_log.h"
#include "sim/watched_protocol.h"

namespace rkv::sim {

namespace {

const Duration kLease = paxos::Options().lease;

}  // namespace

Replica::Replica(const Options& options, const World& world, Stopped stopped)
    : options_(options),
      world_(world),
      stopped_(std::move(stopped)),
      transport_(&world.network.add(*this, *this)),
      random_(options.start.seed),
      clock_(options.clock_start),
      log_medium_(make_log(random_.next())),
      image_(world.scheduler, *this, random_.next()),
      tasks_(world.scheduler, this),
      record_(options.record),
      replicas_file_(options.start.replicas) {}

Replica::~Replica() = default;

std::unique_ptr<LogMedium> Replica::make_log(std::uint64_t seed) {
  if (options_.log == LogKind::kDisk) {
    return std::make_unique<DiskLog>(world_.scheduler, *this, seed, world_.counters);
  }
  return std::make_unique<SimLog>(world_.scheduler, *this, seed, world_.counters);
}

// ---- The process ----

void Replica::start() {
  if (running() || broken_ || is_off_ || !has_joined_) return;
  const MembersAt& listed = list_disk_.record.members;
  if (const std::string why = record_.why_unfit(replicas_file_); !why.empty() && listed.slot == 0) {
    world_.scheduler.trace("replica {} refuses its replicas file: {}", id().value, why);
    return;
  }
  if (list_disk_.received != nullptr) install(std::exchange(list_disk_.received, nullptr));
  ++incarnation_;
  ++starts_;
  std::vector<Member> in_force = list_disk_.in_force(id(), replicas_file_, record_);
  ProtocolUnderTest::Start start = options_.start;
  start.seed = random_.next();
  start.replicas.clear();
  std::vector<ReplicaId> to_meet;
  for (const Member& member : in_force) {
    to_meet.push_back(member.address.id);
    if (member.votes || member.address.id == id()) start.replicas.push_back(member.address.id);
  }
  std::sort(to_meet.begin(), to_meet.end());
  start.members = image_.members();
  std::unique_ptr<protocol::Protocol> protocol = options_.protocol.make(start);
  const bool has_log = protocol->guarantees().durable_log;
  if (has_log) open_log();
  if (broken_) return;
  make_manager(std::move(protocol));
  make_gate(has_log, std::move(to_meet));
  if (list_world_ != nullptr) make_lists(std::move(in_force));
  world_.network.started(id(), record_.starts.back().id);
  want_turn();
}

void Replica::make_manager(std::unique_ptr<protocol::Protocol> protocol) {
  ++world_.counters.restarts;
  protocol_ = protocol.get();
  Invariants& invariants = this->invariants();
  invariants.process_started(id(), is_state_known_ ? image_.position() : 0);
  protocol = std::make_unique<WatchedProtocol>(std::move(protocol), id(), invariants);
  store_ = std::make_unique<SimStore>(
      image_, protocol_->guarantees().total_order,
      [this, &invariants](Position position, const std::vector<kv::Change>& changes,
                          const kv::OtherChanges& others) {
        if (!is_state_known_) return;
        invariants.lease_changes(id(), position, others.leases);
        invariants.changes(id(), position, changes);
      },
      [this, &invariants](Position position) { invariants.saved(id(), position); });
  // Drawn again at each start, so that the state on disk lags behind the log sometimes by much and
  // sometimes by little.
  replica::Manager::Limits limits = options_.limits;
  limits.applied_unsaved_max = draw_between(random_, 1, 1000);
  limits.unsaved_age_max = draw_between(random_, milliseconds(5), seconds(1));
  // Applying then pauses for saves and for the next turn, and the protocol hears of backlogs.
  if (options_.may_have_backlogs && draw_chance(random_, 0.3)) {
    limits.unsaved_bytes_max = draw_between(random_, 200, 20'000);
    limits.work_per_turn_max = draw_between(random_, 1, 5000);
    limits.backlog_max = draw_between(random_, 4, 100);
  }
  world_.scheduler.trace("replica {} starts, incarnation {}, state at {}", id().value, incarnation_,
                         image_.position());
  manager_ = std::make_unique<replica::Manager>(
      std::move(protocol),
      replica::Manager::Environment{*store_, *transport_, log_.get(), id(), starts_,
                                    random_.next() >> 3 | 1, received_, has_lost_state(),
                                    lease_memory()},
      limits, local_now(), [this] { want_turn(); });
}

// A save takes time, and a crash meanwhile loses it.
replica::LeaseTimer::Memory Replica::lease_memory() {
  return {lease_times_, [this](std::string bytes) {
            tasks_.after(draw_exponential(random_, milliseconds(10)),
                         [this, bytes = std::move(bytes), process = incarnation_] {
                           if (running() && process == incarnation_) lease_times_ = bytes;
                         });
          }};
}

void Replica::make_lists(std::vector<Member> in_force) {
  // A large state takes long to load.
  const auto restart = [this] {
    constexpr double kSlow = 0.3;
    const Duration load =
        draw_exponential(random_, draw_chance(random_, kSlow) ? seconds(8) : milliseconds(50));
    tasks_.after({}, [this, load, process = incarnation_] {
      if (process == incarnation_) crash(load);
    });
  };
  lists_ = std::make_unique<ListProcess>(ListProcess::Environment{
      id(), std::move(in_force), list_disk_, image_, *manager_, *store_, *gate_, world_.network,
      *transport_, tasks_, world_.scheduler, random_, *list_world_, [this] { return local_now(); },
      [this] { want_turn(); }, restart});
}

// As rkvd counts them.
std::uint64_t Replica::batches(bool has_log) const {
  if (has_log) return log_medium_->batches();
  const Member* const self = list_disk_.record.members.list.find(id());
  return self != nullptr && !self->votes ? 0 : image_.position();
}

void Replica::make_gate(bool has_log, std::vector<ReplicaId> replicas) {
  record_.begin(random_.next() | 1, batches(has_log));
  record_.lease = std::max(record_.lease, kLease);
  const admission::Admission::Options options{id(), std::move(replicas), kLease};
  gate_ = std::make_unique<Gate>(
      options, record_,
      Gate::Environment{
          tasks_, [this](ReplicaId peer) { return world_.network.bytes_arrived(peer, id()); },
          world_.counters, *transport_, random_, [this] { return local_now(); },
          [this] { return manager_->role().has_room; },
          [this, has_log] { return batches(has_log); },
          [this](const admission::Record& record) { record_ = record; },
          [this](ReplicaId peer, const std::string& why_down) {
            if (why_down.empty()) return manager_->peer_up(peer);
            manager_->peer_down(peer, why_down);
          },
          [this](ReplicaId peer, bool is_suspected) {
            manager_->peer_suspected(peer, is_suspected);
          },
          [this](ReplicaId peer, bool has_room) { manager_->peer_room(peer, has_room); },
          [this](ReplicaId peer) { return lists_ != nullptr && lists_->was_removed(peer); },
          [this](const std::string& reason) { list_disk_.removal = reason; }});
}

void Replica::open_log() {
  Result<std::unique_ptr<env::LogDevice>> opened = log_medium_->open();
  if (!opened.ok()) {
    broken_ = true;
    ++world_.counters.broken;
    world_.scheduler.trace("replica {} cannot start: {}", id().value, opened.status().reason());
    return;
  }
  log_ = std::make_unique<WatchedLog>(std::move(opened).value(), id(), invariants(),
                                      [this] { return saved_once(); });
}

const std::string& Replica::problem() const {
  static const std::string kLost = "it has lost its state";
  return has_lost_state() ? kLost : gate_->problem();
}

void Replica::crash() {
  if (!running()) return;
  world_.scheduler.trace("replica {} crashes", id().value);
  ++world_.counters.crashes;
  lists_.reset();
  gate_.reset();
  manager_.reset();
  protocol_ = nullptr;
  log_.reset();
  store_.reset();
  log_medium_->crash();
  put_off_.clear();
  arriving_.reset();
  paused_ = false;
  turn_wanted_ = false;
  wake_at_ = kNever;
  invariants().believes(id(), TimePoint{}, world_.scheduler.now());
  world_.network.stopped(id());
  stopped_(id());
}

void Replica::crash(Duration restart_after) {
  crash();
  world_.scheduler.after(restart_after, *this, EventKind::kRestart);
}

void Replica::fail_reads(Duration time, std::function<void()> end) {
  world_.scheduler.trace("replica {} cannot read its state", id().value);
  store_->fail_reads(world_.counters.reads_failed);
  tasks_.after(time, [this, end = std::move(end), process = incarnation_] {
    if (running() && process == incarnation_) end();
  });
}

void Replica::lose_state(Duration restart_after) {
  if (broken_ || is_replaced_ || damaged_ || image_.position() == 0) return;
  crash(restart_after);
  lost_at_ = image_.position();
  image_.replace(nullptr);
  lease_times_.clear();
  ++world_.counters.states_lost;
  world_.scheduler.trace("replica {} has lost its state", id().value);
}

void Replica::copy_disk() {
  copy_ = Copy{log_medium_->copy(), image_.copy(), record_, starts_, received_, damaged_};
}

void Replica::lose_disk(Duration restart_after) {
  Copy empty;
  for (std::uint8_t& byte : empty.record.disk.bytes) {
    byte = static_cast<std::uint8_t>(random_.next());
  }
  copy_.reset();
  replace_disk(std::move(empty), restart_after);
  world_.scheduler.trace("replica {} has a new disk", id().value);
}

bool Replica::put_back_copy(const IsOld& is_old, Duration restart_after) {
  if (!copy_ || !is_old(copy_->record)) return false;
  replace_disk(*copy_, restart_after);
  world_.scheduler.trace("replica {} has an old copy of its disk", id().value);
  return true;
}

void Replica::replace_disk(Copy copy, Duration restart_after) {
  crash(restart_after);
  is_replaced_ = true;
  broken_ = false;
  log_medium_->replace(copy.log);
  image_.replace(copy.state);
  lease_times_.clear();
  record_ = std::move(copy.record);
  starts_ = copy.starts;
  received_ = copy.received;
  damaged_ = copy.is_damaged;
}

bool Replica::rot() {
  const bool damaged = log_medium_->rot();
  damaged_ |= damaged;
  return damaged;
}

void Replica::fatal(const Status& status) {
  world_.scheduler.trace("replica {}: {}", id().value, status.reason());
  // Not at once, because the caller is a part of the process that will be destroyed.
  world_.scheduler.after(Duration{0}, *this, EventKind::kFatal, incarnation_);
}

void Replica::pause(Duration time) {
  if (!running() || paused_) return;
  ++world_.counters.pauses;
  world_.scheduler.trace("replica {} pauses for {} ms", id().value, time.ms());
  paused_ = true;
  world_.scheduler.after(time, *this, EventKind::kResume, ++pauses_);
}

void Replica::resume() {
  if (!paused_) return;
  world_.scheduler.trace("replica {} goes on", id().value);
  paused_ = false;
  for (const PutOff& it : std::exchange(put_off_, {})) {
    world_.scheduler.after(Duration{0}, *it.handler, it.kind, it.argument);
  }
}

// The argument of an event that starts a role: the role, and the number of the process.
constexpr std::uint64_t kRolesMax = 8;

void Replica::stop_role(std::size_t role, Duration time) {
  if (!running() || paused_) return;
  const std::vector<std::string_view> roles = manager_->roles();
  if (role >= roles.size() || !manager_->stop_role(roles[role])) return;
  ++world_.counters.role_failures;
  world_.scheduler.trace("replica {} stops its {} for {} ms", id().value, roles[role], time.ms());
  world_.scheduler.after(time, *this, EventKind::kStartRole, incarnation_ * kRolesMax + role);
}

void Replica::start_role(std::uint64_t argument) {
  if (!running() || argument / kRolesMax != incarnation_) return;
  if (put_off(*this, EventKind::kStartRole, argument)) return;
  const std::string_view role = manager_->roles()[argument % kRolesMax];
  world_.scheduler.trace("replica {} starts its {}", id().value, role);
  const bool started = manager_->start_role(role);
  RKV_CHECK(started, "it was stopped, and by nobody else");
}

bool Replica::put_off(EventHandler& handler, EventKind kind, std::uint64_t argument) {
  if (paused_) {
    put_off_.push_back({&handler, kind, argument});
    return true;
  }
  if (world_.scheduler.now() >= busy_until_) return false;
  world_.scheduler.at(busy_until_, handler, kind, argument);
  return true;
}

void Replica::change_members(std::uint64_t seed) {
  if (!running() || paused_) return;
  Random random(seed);
  auto list = std::make_shared<MemberList>(store_->members().list);
  list->after = store_->members().slot;
  list->leader = {};
  for (const ReplicaId replica : options_.start.replicas) {
    if (list->after != 0) break;
    DiskId disk;
    disk.bytes[0] = 1;
    list->members.push_back({{replica, "host"}, disk, true, {}});
    list->last_id = replica;
  }
  const auto change = [&](bool votes) {
    std::vector<Member*> others;
    for (Member& member : list->members) {
      if (member.votes != votes) others.push_back(&member);
    }
    if (!others.empty()) others[random.below(others.size())]->votes = votes;
  };
  const std::uint64_t kind = random.below(3);
  if (kind != 0) change(true);
  if (kind != 1 && list->voters().size() > 1) change(false);
  if (random.below(4) == 0) {
    list->leader = list->members[random.below(list->members.size())].address.id;
  }
  ++world_.counters.member_changes;
  kv::Command command;
  command.kind = kv::Command::Kind::kMembers;
  command.members = std::move(list);
  manager_->write(command, [](const replica::WriteResult&) {});
}

void Replica::keep_lists(ListWorld& world, bool is_new) {
  list_world_ = &world;
  has_joined_ = is_state_known_ = !is_new;
}

void Replica::start_with(const MembersAt& members) {
  protocol::ListRecord& record = list_disk_.record;
  if (members.slot > record.members.slot) record = protocol::with_decided(record, members);
  has_joined_ = true;
  kept_down_ = false;
  start();
}

members::Editor& Replica::editor() {
  want_turn();
  return lists_->editor();
}

void Replica::check_addresses() {
  if (lists_ != nullptr) lists_->check_addresses();
}

bool Replica::serves_clients() const {
  return problem().empty() && is_judged() && (lists_ == nullptr || lists_->refusal().empty());
}

void Replica::switch_off() {
  is_off_ = true;
  crash();
}

void Replica::set_drift(std::int64_t drift_ppm) {
  clock_.set_drift(world_.scheduler.now(), drift_ppm);
  if (!running()) return;
  wake_at_ = kNever;  // it was computed with another clock rate
  set_wake();
  look_at_view();
}

// ---- Turns ----

void Replica::want_turn() {
  if (turn_wanted_) return;
  turn_wanted_ = true;
  // Input that arrives until then belongs to the same turn.
  constexpr Duration kTurnTime = microseconds(10);
  world_.scheduler.at(std::max(world_.scheduler.now(), busy_until_) + kTurnTime, *this,
                      EventKind::kTurn, incarnation_);
}

void Replica::turn() {
  turn_wanted_ = false;
  // Its messages leave at once, and further input waits.
  busy_until_ = world_.scheduler.now() +
                world_.network.terrain().turn_time(world_.network.take_bytes_handled(id()));
  manager_->turn(local_now());
  if (lists_ != nullptr) lists_->after_turn();
  set_wake();
  look_at_view();
}

void Replica::set_wake() {
  const TimePoint now = world_.scheduler.now();
  const TimePoint due = clock_.true_time(manager_->next_turn(), now);
  if (due == kNever || (wake_at_ != kNever && wake_at_ <= due)) return;
  wake_at_ = due;
  world_.scheduler.at(due, *this, EventKind::kWake, incarnation_);
}

View Replica::view() const { return options_.protocol.view(*protocol_); }

SharedState Replica::send_state() {
  constexpr Duration kLogKept = seconds(10);
  manager_->keep_more(local_now() + kLogKept);
  return image_.copy();
}

void Replica::fetch_state() {
  constexpr Duration kTransferMax = seconds(3);
  arriving_ = world_.send_state(manager_->role().state_above);
  if (arriving_ == nullptr) return;
  world_.scheduler.trace("replica {} fetches a state at {}", id().value, arriving_->position);
  world_.scheduler.after(draw_between(random_, milliseconds(1), kTransferMax), *this,
                         EventKind::kStateComplete, incarnation_);
}

// The process starts again with the state that has arrived. Its log stays.
void Replica::take_state() {
  const SharedState state = std::exchange(arriving_, nullptr);
  if (state->position <= image_.position()) return;
  crash(milliseconds(10));
  install(state);
  lost_at_ = 0;
  invariants().received(id(), image_.position());
}

void Replica::install(const SharedState& state) {
  ++world_.counters.states_received;
  image_.replace(state);
  lease_times_.clear();
  received_ = image_.position();
}

void Replica::look_at_view() {
  if (options_.protocol.replication != Replication::kPaxos) return;
  const View it = view();
  if (it.needs_state && arriving_ == nullptr) fetch_state();
  if (options_.log == LogKind::kDisk) log_prober_.probe(*manager_, it.truncated, invariants());
  const TimePoint now = world_.scheduler.now();
  // A wrong replicas file may lack a member. The replica then keeps no values for that member.
  if (replicas_file_ == options_.start.replicas) invariants().keeps_behind(id(), it.truncated);
  const bool is_followed = it.leading && it.lease_until > TimePoint();
  if (is_followed && std::exchange(led_round_, it.round) != it.round) {
    ++world_.counters.leaders;
    world_.scheduler.trace("replica {} leads in round {}", id().value, it.round);
  }
  const bool holds = it.leading && it.lease_until > local_now();
  invariants().believes(id(), holds ? clock_.true_time(it.lease_until, now) : TimePoint{}, now);
}

void Replica::handle(EventKind kind, std::uint64_t argument) {
  switch (kind) {
    case EventKind::kTurn:
      if (!running() || argument != incarnation_ || put_off(*this, kind, argument)) return;
      return turn();
    case EventKind::kWake:
      if (!running() || argument != incarnation_ || put_off(*this, kind, argument)) return;
      // An early event has no effect: its reason is gone, or is due later.
      if (world_.scheduler.now() >= wake_at_) wake_at_ = kNever;
      if (manager_->next_turn() > local_now()) return set_wake();
      return want_turn();
    case EventKind::kRestart:
      if (!kept_down_) start();
      return;
    case EventKind::kFatal: {
      constexpr Duration kRestartMax = seconds(5);
      if (!running() || argument != incarnation_) return;
      return crash(draw_between(random_, milliseconds(10), kRestartMax));
    }
    case EventKind::kStartRole:
      return start_role(argument);
    case EventKind::kStateComplete:
      if (!running() || argument != incarnation_ || put_off(*this, kind, argument)) return;
      return take_state();
    case EventKind::kResume:
      if (argument == pauses_) resume();
      return;
    default:
      RKV_CHECK(false, "not an event of a replica");
  }
}

// ---- Messages from the network ----

void Replica::peer_request(ReplicaId from, Start start, protocol::MessagePtr message,
                           Answer answer) {
  if (message->tag() == kProbeTag) return answer(std::move(message));
  if (lists_ != nullptr) want_turn();
  if (message->tag() == kMeetingTag) {
    return answer(gate_->answer(from, protocol::as<MeetingMessage>(*message).meeting));
  }
  if (!gate_->takes(from, start)) return answer(nullptr);
  if (message->tag() == kListCallTag) {
    return serve_list_call(lists_->changes(), from, protocol::as<ListCall>(*message),
                           std::move(answer));
  }
  manager_->peer_request(from, std::move(message), std::move(answer));
}

void Replica::peer_up(ReplicaId peer) { gate_->connected(peer); }

void Replica::peer_down(ReplicaId peer, const std::string& reason) {
  gate_->disconnected(peer, reason);
}

}  // namespace rkv::sim
