#include "sim/joins/join_run.h"

#include <algorithm>
#include <deque>
#include <string>
#include <vector>

#include "sim/joins/judge.h"
#include "sim/joins/machine.h"
#include "sim/joins/replica_process.h"

namespace rkv::sim::joins {
namespace {

constexpr Duration kStartTime = seconds(3);  // the hosts of --join start within it
constexpr Duration kFaultTime = seconds(40);
// It outlasts Applicant::kFounderMemory.
constexpr Duration kRecoveryMax = seconds(200);
constexpr Duration kStepTime = milliseconds(250);

class Run {
 public:
  Run(std::uint64_t seed, bool wants_transcript) : world_(seed) {
    world_.scheduler.set_transcript(wants_transcript);
    draw_weather();
    draw_hosts();
  }

  Findings run() {
    const bool inits = world_.chance(0.95);
    const double faults = maybe(0.9, 0.15);
    const double edits = maybe(0.4, 1);
    const double later_inits = maybe(0.5, 0.1);
    pass(draw_between(world_.random, Duration(), kStartTime * 2));
    while (world_.now() < TimePoint() + kFaultTime) {
      const bool has_cluster = !judge_.clusters_on_disks().empty();
      if (inits && world_.chance(has_cluster ? later_inits : 0.3)) init();
      if (world_.chance(faults)) cause_fault(any_machine());
      if (world_.chance(edits)) edit_members();
      write();
      pass(draw_exponential(world_.random, kStepTime));
    }
    end_faults();
    recover(inits);
    world_.findings.trace_hash = world_.scheduler.trace_hash();
    return world_.findings;
  }

 private:
  using Role = Machine::Role;
  using Certificate = Machine::Certificate;

  // With this chance a number up to `most`, and else 0.
  double maybe(double chance, double most) {
    return world_.chance(chance) ? draw_unit(world_.random) * most : 0;
  }
  Machine& any_machine() { return machines_[world_.random.below(machines_.size())]; }
  Machine& any_listed() { return machines_[world_.random.below(listed_)]; }

  void pass(Duration time) {
    const TimePoint end = world_.now() + time;
    world_.tasks.after(time, [] {});
    while (world_.scheduler.next_time() <= end) world_.scheduler.run_next();
  }

  // ---- The faults ----

  void draw_weather() {
    Weather& weather = world_.weather;
    weather.loss = maybe(0.7, 0.2);
    weather.slowness = maybe(0.7, 0.1);
    weather.crashes = maybe(0.7, 0.15);
    weather.disk_losses = maybe(0.5, 0.2);
    weather.moves = maybe(0.5, 1);
    weather.stale_names = maybe(0.7, 1);
    weather.failing_names = maybe(0.3, 0.1);
    world_.needs_certificates = world_.chance(0.5);
    world_.takes_any_address = world_.chance(0.3);
    world_.reuses_addresses = world_.chance(0.3);
  }

  Certificate right_certificate() {
    return world_.needs_certificates || world_.chance(0.2) ? Certificate::kOfName
                                                           : Certificate::kNone;
  }

  Machine& add_machine(const std::string& host, Role role, Duration starts_within) {
    Machine& machine = machines_.emplace_back(world_, judge_, host, role);
    world_.machines.push_back(&machine);
    const bool is_any = world_.chance(role == Role::kListed ? 0.05 : 0.5);
    machine.set_certificate(is_any ? static_cast<Certificate>(world_.random.below(3))
                                   : right_certificate());
    world_.tasks.after(draw_between(world_.random, Duration(), starts_within),
                       [&machine] { machine.start(); });
    return machine;
  }

  void draw_hosts() {
    listed_ = world_.chance(0.6) ? 3 : draw_between(world_.random, 1, 5);
    const bool are_names_old = world_.chance(0.4);
    for (std::size_t i = 1; i <= listed_; ++i) {
      world_.join.push_back("kv" + std::to_string(i));
      Machine& machine = add_machine(world_.join.back(), Role::kListed, kStartTime);
      if (are_names_old) machine.install(kLongAgo);
      if (world_.chance(0.02)) machine.install_package();
    }
    if (world_.chance(0.5)) world_.join = {World::kService};
    if (world_.chance(0.3)) add_machine("guest", Role::kGuest, kFaultTime / 2);
    if (world_.chance(0.2)) add_machine(any_listed().host(), Role::kStranger, kFaultTime / 2);
    if (!world_.chance(0.2)) return;
    Machine& first = any_listed();
    add_machine(first.host(), Role::kListed, kFaultTime / 2);
    if (world_.chance(0.5)) return;
    world_.tasks.after(draw_between(world_.random, Duration(), kFaultTime / 2),
                       [this, &first] { first.set_in_names(false, world_.now()); });
  }

  void init() {
    (world_.chance(0.1) ? any_machine() : any_listed()).init();
    if (world_.chance(0.5)) return;
    world_.count("pairs of --init");
    world_.tasks.after(world_.delay(), [&second = any_listed()] { second.init(); });
  }

  // Most losses spare the majority, because little can be checked without it.
  void cause_fault(Machine& machine) {
    if (!machine.is_running()) return;
    const Duration time = draw_between(world_.random, milliseconds(100), seconds(6));
    const std::uint64_t kind = world_.random.below(10);
    if (kind < 2) return machine.crash();
    if (kind < 3) return machine.pause(time);
    if (kind < 5) return machine.cut_off(time);
    if (kind < 6 && machine.role() == Role::kListed && world_.chance(0.3)) {
      return machine.restart_with_other_name();
    }
    const auto others_that_vote = std::ranges::count_if(machines_, [&](const Machine& each) {
      return &each != &machine && each.replica() != nullptr && each.replica()->votes();
    });
    if (!machine.directory() || (others_that_vote < 2 && world_.chance(0.9))) return;
    world_.count("disks lost");
    machine.restart_empty();
  }

  // An admin adds a host, or replaces or removes its member. Mostly it is an empty host.
  void edit_members() {
    ReplicaProcess* const replica = any_machine().replica();
    const Machine& machine = any_machine();
    if (replica == nullptr || (machine.directory() && world_.chance(0.95))) return;
    members::Edit edit{members::Edit::Kind::kAdd, {}, machine.name()};
    for (const Member& member : replica->newest().members) {
      if (member.address.host == machine.name().host) edit.id = member.address.id;
    }
    if (edit.id != ReplicaId() && world_.chance(0.3)) edit.kind = members::Edit::Kind::kRemove;
    replica->change(edit);
  }

  void write() {
    if (ReplicaProcess* const replica = any_machine().replica()) {
      replica->write("key" + std::to_string(++writes_));
    }
  }

  // ---- Afterwards ----

  // One host of each name stays.
  void end_faults() {
    world_.scheduler.trace("the faults end");
    world_.weather = {};
    for (std::size_t i = listed_; i < machines_.size(); ++i) {
      Machine& extra = machines_[i];
      if (extra.role() == Role::kGuest) continue;
      const bool stays = extra.role() == Role::kListed && world_.chance(0.5);
      (stays ? *std::ranges::find(machines_, extra.host(), &Machine::host) : extra).switch_off();
    }
    for (Machine& machine : machines_) {
      machine.set_certificate(right_certificate());
      machine.set_in_names(true, world_.now());
      machine.start();
    }
  }

  static bool must_vote(const Machine& machine) {
    return !machine.is_off() && (machine.role() == Role::kListed || machine.directory());
  }
  bool all_vote() const {
    return std::ranges::all_of(machines_, [this](const Machine& each) {
      return !must_vote(each) ||
             (each.replica() != nullptr && each.replica()->votes() && !judge_.is_removed(each));
    });
  }
  bool all_have(const std::set<std::string>& keys) const {
    return std::ranges::all_of(machines_, [&](const Machine& each) {
      const SharedState state = each.image().copy();
      const auto is_there = [&](const std::string& key) { return state->entries.contains(key); };
      return !must_vote(each) || std::ranges::all_of(keys, is_there);
    });
  }

  // Does what needs a person. Returns how the run ends, if it ends now.
  std::string mend(bool inits) {
    const std::set<ClusterId> clusters = judge_.clusters_on_disks();
    if (clusters.empty()) {
      Machine& machine = any_machine();
      if (inits && must_vote(machine)) machine.init();
      return inits ? "" : "no --init and no cluster";
    }
    if (clusters.size() > 1) return "two clusters";
    if (!judge_.has_majority(*clusters.begin())) return "a lost majority";
    const auto can_be_found = [](const Machine& each) {
      return each.role() == Role::kListed && each.cluster() != ClusterId();
    };
    if (std::ranges::none_of(machines_, can_be_found)) return "a cluster outside of --join";
    for (Machine& machine : machines_) {
      if (!judge_.is_removed(machine)) continue;
      world_.count("directories of removed members");
      machine.restart_empty();
    }
    return all_vote() ? kAllVote : "";
  }

  void recover(bool inits) {
    const TimePoint deadline = world_.now() + kRecoveryMax;
    std::string end;
    while (end.empty() || world_.now() < world_.last_arrival + seconds(1)) {
      if (world_.now() > deadline) return world_.expect(false, "all hosts vote in the end");
      write();
      pass(seconds(1));
      end = mend(inits);
    }
    world_.count("runs that end with " + end);
    if (end == kAllVote) check_writes();
  }

  void check_writes() {
    constexpr int kSecondsMax = 30;
    const std::set<std::string>& keys =
        judge_.history(*judge_.clusters_on_disks().begin()).acknowledged;
    const std::size_t earlier = keys.size();
    for (int i = 0; i < kSecondsMax && keys.size() == earlier; ++i) {
      write();
      pass(seconds(1));
    }
    world_.expect(keys.size() > earlier, "the cluster takes writes in the end");
    for (int i = 0; i < kSecondsMax && !all_have(keys); ++i) pass(seconds(1));
    world_.expect(all_have(keys), "no acknowledged write is lost");
  }

  static constexpr const char* kAllVote = "all hosts voting";

  World world_;
  Judge judge_{world_};
  std::deque<Machine> machines_;
  std::size_t listed_ = 0;  // the first machines: one for each name
  std::uint64_t writes_ = 0;
};

}  // namespace

Findings run_joins(std::uint64_t seed, bool wants_transcript) {
  return Run(seed, wants_transcript).run();
}

}  // namespace rkv::sim::joins
