#include "sim/joins/machine.h"

#include <fmt/format.h>

#include <utility>

#include "base/check.h"
#include "server/datadir/named_start.h"
#include "sim/joins/replica_process.h"

namespace rkv::sim::joins {
namespace {

constexpr Duration kCallTime = seconds(2);
constexpr Duration kRoundPause = milliseconds(500);

}  // namespace

struct Machine::Round : Judge::Round {
  std::vector<joining::Applicant::Answer> answers;
  std::vector<Address> addresses;  // of the answers
  std::size_t calls = 0;           // that have not ended
  joining::Applicant::Step step;
};

Machine::Machine(World& world, Judge& judge, std::string host, Role role)
    : world_(world),
      judge_(judge),
      host_(std::move(host)),
      role_(role),
      cache_age_(
          draw_between(world.random, Duration(), world.chance(0.5) ? Names::kAgeMax : seconds(2))),
      tasks_(world.scheduler, this),
      log_(world.scheduler, *this, world.random.next(), world.counters),
      image_(world.scheduler, *this, world.random.next()) {}

Machine::~Machine() = default;

// ---- The host ----

// Only listed hosts share addresses: a stale name would prove any host that has got its address.
void Machine::install(TimePoint known_from) {
  address_ = role_ == Role::kListed ? world_.take_address() : ++world_.last_address;
  has_address_since_ = world_.now();
  if (known_from <= world_.now()) return set_in_names(true, known_from);
  world_.tasks.after(known_from - world_.now(), [this, address = address_] {
    if (address == address_) set_in_names(true, world_.now());
  });
}

void Machine::set_in_names(bool is_in_names, TimePoint now) {
  if (role_ == Role::kStranger || address_ == 0) return;
  trace(is_in_names ? "is in the names" : "leaves the names");
  if (!is_in_names) judge_.host_leaves_names();
  world_.names.set(host_, address_, is_in_names, now);
  world_.names.set("second-" + host_, address_, is_in_names, now);
  if (role_ == Role::kListed) world_.names.set(World::kService, address_, is_in_names, now);
}

Addresses Machine::look_up(const std::string& name) {
  if (world_.chance(world_.weather.failing_names)) return {};
  const bool is_stale = world_.chance(world_.weather.stale_names);
  return world_.names.at(name,
                         is_stale ? TimePoint{world_.now().ns - cache_age_.ns} : world_.now());
}

void Machine::start() {
  if (is_running() || is_off_) return;
  if (address_ == 0) install(world_.now() + draw_exponential(world_.random, seconds(1)));
  alive_ = std::make_shared<bool>(true);
  has_ever_run_ = true;
  if (std::exchange(has_mark_, false)) world_.count("marks from before a start");
  if (directory_) return ask_for_members();
  for (std::uint8_t& byte : disk_.bytes) byte = static_cast<std::uint8_t>(world_.random.next());
  trace("starts empty");
  applicant_.emplace(fmt::format("{}:{}", name().host, name().client_port), disk_);
  begin_round();
}

void Machine::stop(Duration start_after) {
  if (replica_ != nullptr) {
    replica_.reset();
    log_.crash();
  }
  applicant_.reset();
  alive_.reset();
  founded_ = {};
  paused_until_ = {};
  world_.tasks.after(start_after, [this] { start(); });
}

void Machine::crash() {
  if (!is_running()) return;
  trace("crashes");
  judge_.host_stops(*this);
  stop(draw_exponential(world_.random, world_.chance(0.2) ? seconds(5) : milliseconds(300)));
  if (world_.chance(world_.weather.disk_losses) && directory_) {
    world_.count("disks lost");
    empty_directory();
  }
  if (!world_.chance(world_.weather.moves)) return;
  set_in_names(false, world_.now());
  if (role_ == Role::kListed) world_.free_addresses.push_back(address_);
  address_ = 0;
}

void Machine::empty_directory() {
  trace("loses its directory");
  directory_.reset();
  log_.replace({});
  image_.replace(nullptr);
}

void Machine::restart_empty() {
  judge_.host_stops(*this);
  stop(draw_exponential(world_.random, milliseconds(500)));
  empty_directory();
}

void Machine::switch_off() {
  is_off_ = true;
  restart_empty();
  set_in_names(false, world_.now());
  address_ = 0;
}

void Machine::install_package() {
  disk_ = {{1}};
  create({}, {1}, {});
}

void Machine::restart_with_other_name() {
  judge_.host_stops(*this);
  stop(draw_exponential(world_.random, milliseconds(500)));
  uses_second_name_ = !uses_second_name_;
}

void Machine::restart(const SharedState& state) {
  end_process([this, state] {
    stop(milliseconds(10));
    if (state == nullptr) return;
    image_.replace(state);
    directory_->received = state->position;
  });
}

// Not at once, because the caller is a part of the process.
void Machine::end_process(std::function<void()> how) {
  world_.tasks.after({}, [alive = alive(), how = std::move(how)] {
    if (!alive.expired()) how();
  });
}

bool Machine::crashes_at(const std::string& step) {
  if (!world_.chance(world_.weather.crashes)) return false;
  world_.count("crashes " + step);
  end_process([this] { crash(); });
  return true;
}

void Machine::after(Duration delay, std::function<void()> task) {
  tasks_.after(delay, [alive = alive(), task = std::move(task)] {
    if (!alive.expired()) task();
  });
}

bool Machine::put_off(EventHandler& handler, EventKind kind, std::uint64_t argument) {
  if (world_.now() >= paused_until_) return false;
  world_.scheduler.at(paused_until_, handler, kind, argument);
  return true;
}

void Machine::fatal(const Status& /*status*/) { RKV_CHECK(false, "no disk fails in this way"); }

void Machine::trace(const std::string& line) const {
  world_.scheduler.trace("{} at {}: {}", name().host, address_, line);
}

// `serve` runs in the process at that address, once for each copy of the call that arrives.
template <typename Answer>
void Machine::call(Address to, std::function<void(Machine& callee, Reply<Answer> reply)> serve,
                   Reply<Answer> done) {
  const Reply<Answer> end = [has_ended = std::make_shared<bool>(false),
                             done = std::move(done)](const Result<Answer>& answer) {
    if (!std::exchange(*has_ended, true)) done(answer);
  };
  after(kCallTime, [end] { end(Status::unavailable("it is silent")); });
  const Reply<Answer> reply = [this, alive = alive(), end](const Result<Answer>& answer) {
    world_.send([this, alive, end, answer] {
      if (!alive.expired() && !is_cut_off()) after({}, [end, answer] { end(answer); });
    });
  };
  if (is_cut_off()) return;
  world_.send([this, to, serve = std::move(serve), reply] {
    Machine* const callee = world_.running_at(to);
    if (callee == nullptr) return reply(Status::unavailable("it refuses the connection"));
    if (!callee->is_cut_off()) callee->after({}, [callee, serve, reply] { serve(*callee, reply); });
  });
}

// ---- The directory has a replica ----

void Machine::create(const ClusterId& cluster, ReplicaId id, const MembersAt& members) {
  directory_ = Directory{.cluster = cluster, .id = id, .joined = members};
  directory_->record.disk = disk_;
  if (members.slot != 0) return;
  directory_->record.disks = {{id, disk_}};
  directory_->record.is_founded = true;
}

// It asks the hosts of --join for the members, until one tells them or all have failed.
void Machine::ask_for_members() {
  const auto calls = std::make_shared<std::size_t>(0);
  const auto serve = [cluster = directory_->cluster, id = directory_->id](
                         Machine& callee, const Reply<MembersAt>& reply) {
    const bool is_peer = callee.replica_ != nullptr && callee.cluster() == cluster;
    reply(is_peer ? callee.replica_->members_for(id) : Status::unavailable("it is no member"));
  };
  for (const std::string& each : world_.join) {
    for (const Address address : look_up(each)) {
      ++*calls;
      call<MembersAt>(address, serve, [this, calls](const Result<MembersAt>& members) {
        if (*calls == 0 || (--*calls > 0 && !members.ok())) return;
        *calls = 0;
        if (members.ok() && members.value().slot > directory_->newest.slot) {
          directory_->newest = members.value();
        }
        run_replica();
      });
    }
  }
  if (*calls == 0) run_replica();
}

void Machine::run_replica() {
  applicant_.reset();
  datadir::StoredReplica stored;
  stored.id = directory_->id;
  stored.is_stray = directory_->cluster == ClusterId();
  if (const Member* const row = newest_members(*directory_, image_).list.find(stored.id)) {
    stored.row = row->address;
  }
  if (const Status fits = datadir::check_name(name(), stored); !fits.ok()) {
    trace("does not start:" + fits.reason());
    world_.count(stored.is_stray ? "starts refused: a fresh package" : "starts refused: the name");
    // The operator does as the message says.
    return end_process(
        [this, stored] { stored.is_stray ? restart_empty() : restart_with_other_name(); });
  }
  trace("starts " + name_of(directory_->id) + " of cluster " + cluster().to_string().substr(0, 4));
  judge_.replica_starts(*this);
  replica_ = std::make_unique<ReplicaProcess>(
      ReplicaProcess::Environment{world_, judge_, *this, tasks_, *directory_, log_, image_});
}

// ---- The directory is empty ----

void Machine::begin_round() {
  const auto round = std::make_shared<Round>();
  round->began_at = world_.now();
  round->has_mark = std::exchange(has_mark_, false);
  if (round->has_mark) trace("takes the mark of --init");
  if (round->has_mark && crashes_at("with the mark taken")) return;
  const Greeting greeting = applicant_->begin_round(round->has_mark);
  after(world_.delay(), [this, round, greeting] { greet(round, greeting); });
}

void Machine::greet(const RoundPtr& round, const Greeting& greeting) {
  const auto serve = [greeting](Machine& callee, const Reply<HostStanding>& reply) {
    reply(callee.greeted(greeting));
  };
  const auto note = [round](Address address, const Result<HostStanding>& standing) {
    round->answers.push_back({"host" + std::to_string(address), standing});
    round->addresses.push_back(address);
  };
  for (const std::string& each : world_.join) {
    const Addresses addresses = look_up(each);
    if (addresses.empty()) note(0, Status::unavailable("the name is not known"));
    for (const Address address : addresses) {
      round->asked.insert(address);
      ++round->calls;
      call<HostStanding>(address, serve,
                         [this, round, note, address](const Result<HostStanding>& standing) {
                           note(address, standing);
                           if (--round->calls == 0) end_round(round);
                         });
    }
  }
  if (round->calls == 0) end_round(round);
}

Result<HostStanding> Machine::greeted(const Greeting& greeting) {
  if (applicant_) return applicant_->greeted(greeting, world_.now());
  if (replica_ == nullptr) return Status::unavailable("it refuses the connection");
  return replica_->standing();
}

void Machine::end_round(const RoundPtr& round) {
  using Kind = joining::Applicant::Step::Kind;
  const joining::Applicant::Step& step = round->step =
      applicant_->end_round(round->answers, world_.now());
  if (!step.why_not_founded.empty()) {
    trace("--init fails: " + step.why_not_founded);
    world_.count("--init fails", step.why_not_founded);
  }
  if (step.kind == Kind::kWait) world_.count("waits", step.why_waiting);
  if (step.kind != Kind::kFound) return ask_to_join(round, 0);
  trace(fmt::format("founds a cluster, and has asked {}", fmt::join(round->asked, ", ")));
  founded_ = judge_.founds(*this, *round);
  has_cluster_since_ = world_.now();
  after(world_.delay(), [this] {
    if (crashes_at("before the founder's directory")) return;
    create(founded_, {1}, {});
    if (!crashes_at("after the founder's directory")) run_replica();
  });
}

void Machine::ask_to_join(const RoundPtr& round, std::size_t turn) {
  if (turn == round->step.replicas.size()) return after(kRoundPause, [this] { begin_round(); });
  const ReplicaProcess::JoinCall join{
      {name(), disk_, round->step.cluster, round->step.slot}, address_, certificate_};
  const auto serve = [join](Machine& callee, const Reply<Welcome>& reply) {
    if (callee.replica_ == nullptr) return reply(Status::unavailable("it has no replica"));
    callee.replica_->join(join, reply);
  };
  const Address to = round->addresses[round->step.replicas[turn]];
  trace(fmt::format("sends JOIN to {}, with slot {}", to, round->step.slot));
  if (world_.chance(0.5) && crashes_at("with a JOIN that comes late")) {
    late_join_ = [this, to, serve] {
      Machine* const callee = world_.running_at(to);
      if (callee != nullptr) callee->after({}, [=] { serve(*callee, [](const auto&) {}); });
    };
    return;
  }
  call<Welcome>(to, serve, [this, round, turn](const Result<Welcome>& welcome) {
    if (welcome.ok() && welcome.value().members.list.find(welcome.value().id) != nullptr) {
      return take_welcome(welcome.value());
    }
    // The operator does as the message says.
    if (welcome.status().reason().ends_with("give that name in --name") && world_.chance(0.3)) {
      return end_process([this] { restart_with_other_name(); });
    }
    ask_to_join(round, turn + 1);
  });
  crashes_at("with a JOIN under way");
}

void Machine::take_welcome(const Welcome& welcome) {
  if (late_join_) world_.send(std::exchange(late_join_, nullptr));
  after(world_.delay(), [this, welcome] {
    if (crashes_at("before a new member's directory")) return;
    create(welcome.cluster, welcome.id, welcome.members);
    has_cluster_since_ = world_.now();
    judge_.joined(*this);
    if (!crashes_at("after a new member's directory")) run_replica();
  });
}

}  // namespace rkv::sim::joins
