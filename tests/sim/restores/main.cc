// Simulates restores of a running cluster, with the invariants of
// src/replication/restore/PROTOCOL.txt.
//
//   tests restore-sim FIRST_SEED COUNT [--trace]

#include <algorithm>
#include <cstdint>
#include <deque>

#include "programs.h"
#include "sim/restores/member.h"
#include "sim/restores/operator.h"

namespace rkv::sim::restores {
namespace {

bool is_current(const std::pair<const ReplicaId, Member*>& each) {
  return each.second->disk() == Member::Disk::kCurrent;
}

// Two operators restore under faults. Then the faults end, and the members must agree by
// themselves.
class Run {
 public:
  Run(std::uint64_t seed, bool wants_transcript) : world_(seed) {
    world_.scheduler.set_transcript(wants_transcript);
    world_.loss = draw_unit(world_.random) * 0.3;
    world_.slowness = draw_unit(world_.random) * 0.1;
    world_.crashes = draw_unit(world_.random) * 0.15;
    restore::Configuration first{world_.present, 0, {}, 0};
    for (std::uint64_t count = draw_between(world_.random, 1, 5); first.disks.size() < count;) {
      const auto id = static_cast<std::uint8_t>(draw_between(world_.random, 1, 9));
      first.disks[{id}] = {{id}};
    }
    for (const auto& [id, disk] : first.disks) {
      world_.hosts[id] = world_.members[id] = &members_.emplace_back(world_, id, first);
      members_.back().start();
    }
  }

  Findings run() {
    constexpr Duration kTime = seconds(200);
    for (Operator& each : operators_) each.run_until(TimePoint() + kTime);
    may_lose_disk_ = world_.chance(0.4);
    pass(kTime);
    world_.loss = world_.slowness = world_.crashes = 0;
    may_lose_disk_ = false;
    pass(kTime * 2);
    for (Member& member : members_) {
      for (const auto& [id, peer] : world_.members) member.meet(*peer);
    }
    pass(seconds(10));
    check_agreement();
    if (std::ranges::all_of(world_.members, is_current)) {
      const ClusterId before = world_.present;
      operators_.front().run_until(world_.scheduler.now() + seconds(40));
      pass(seconds(50));
      world_.expect(world_.present != before, "a restore without faults succeeds");
    }
    world_.findings.trace_hash = world_.scheduler.trace_hash();
    return world_.findings;
  }

 private:
  // Clients and faults come between any two events.
  void pass(Duration time) {
    const TimePoint end = world_.scheduler.now() + time;
    world_.tasks.after(time, [] {});
    while (world_.scheduler.next_time() <= end && world_.scheduler.run_next()) {
      Member& member = members_[world_.random.below(members_.size())];
      if (world_.chance(0.3)) member.write();
      if (world_.chance(world_.crashes / 50)) member.change_configuration();
      if (world_.chance(0.05)) member.meet(members_[world_.random.below(members_.size())]);
      if (world_.chance(world_.crashes / 20)) member.remove();
      if (may_lose_disk_ && member.disk() == Member::Disk::kCurrent) endanger_disk(member);
    }
  }

  // An old image does most harm while another member has yet to learn the decision.
  void endanger_disk(Member& member) {
    const auto is_behind = [this](const auto& each) {
      return each.second->state().configuration.cluster != world_.present;
    };
    if (member.serves()) {
      if (std::ranges::any_of(world_.members, is_behind) && world_.chance(0.3))
        member.go_back_to_image();
    } else if (world_.chance(0.01)) {
      world_.chance(0.5) ? member.go_back_to_image()
                         : member.lose_disk(member.state().configuration.cluster);
    }
    may_lose_disk_ = member.disk() == Member::Disk::kCurrent;
  }

  void check_agreement() {
    if (!is_current(*world_.members.begin()) && std::ranges::none_of(members_, &Member::serves)) {
      return world_.count("clusters that wait for a lost driver");
    }
    for (Member& member : members_) {
      member.write();
      if (member.disk() == Member::Disk::kCurrent) {
        world_.expect(member.serves() && !member.has_leftovers(), "all members end in one cluster");
      } else if (member.disk() != Member::Disk::kEmpty) {
        // A cluster forgets ids after very many restores.
        world_.expect(member.is_left_behind() || world_.decided.size() > FormerIds::kCountMax,
                      "a former self stops");
      }
    }
  }

  World world_;
  std::deque<Member> members_;
  std::deque<Operator> operators_{Operator(world_), Operator(world_)};
  bool may_lose_disk_ = false;
};

}  // namespace
}  // namespace rkv::sim::restores

int rkv::tests::run_restore_simulator(int argc, char** argv) {
  return sim::run_seeds(argc, argv, "restore-sim", [](std::uint64_t seed, bool wants_transcript) {
    return sim::restores::Run(seed, wants_transcript).run();
  });
}
