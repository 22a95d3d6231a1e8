#include "sim/list_process.h"

#include <utility>

#include "sim/draw.h"

namespace rkv::sim {
namespace {

// The loop of rkvd turns at least this often, because replicas meet.
constexpr Duration kTurnEvery = milliseconds(250);

}  // namespace

std::vector<Member> ListDisk::in_force(ReplicaId self, const std::vector<ReplicaId>& file,
                                       const admission::Record& disks) const {
  std::vector<Member> members = members::replicas_to_meet(record.members.list, {});
  if (record.members.slot != 0) {
    if (record.members.list.find(self) == nullptr)
      members.push_back({first_address_of(self), disks.disk, false, {}});
    return members;
  }
  for (const ReplicaId id : file) {
    const auto disk = disks.disks.find(id);
    members.push_back(
        {first_address_of(id), disk == disks.disks.end() ? DiskId() : disk->second, true, {}});
  }
  return members;
}

Cluster cluster_at_start(ReplicaId self, const ListDisk& disk,
                         const std::vector<Member>& in_force) {
  Cluster cluster;
  cluster.self = self;
  cluster.members = disk.record.members.list;
  cluster.replicas = members::addresses_of(in_force);
  return cluster;
}

ListProcess::ListProcess(const Environment& environment)
    : environment_(environment),
      logger_(environment.scheduler, environment.self),
      cluster_(cluster_at_start(environment.self, environment.disk, environment.in_force)),
      timers_(environment.tasks, environment.now, environment.want_turn),
      calls_(environment.gate, environment.transport, environment.tasks,
             environment.world.answers_at),
      states_({environment.image, environment.disk.is_damaged, environment.disk.received,
               environment.world.copies, timers_, environment.random}),
      changes_(make_environment()),
      membership_({cluster_, changes_, environment.gate.admission(), logger_}, environment.in_force,
                  environment.disk.record.members),
      editor_({cluster_, changes_, environment.manager, environment.gate.admission(), calls_,
               [](const ReplicaAddress&) { return Status(); }}) {
  const auto members_changed = [this](const members::Membership::View& view) {
    environment_.gate.set_members(view.newest, view.disks, view.on_disk);
    check_addresses();
  };
  membership_.listen(members_changed);
  if (environment.disk.record.members.slot != 0) members_changed(membership_.view());
  if (!environment.disk.removal.empty()) environment.gate.removed(environment.disk.removal);
  check_addresses();
  keep_turning();
}

members::ListEnvironment ListProcess::make_environment() {
  const auto save_list = [this](const protocol::ListRecord& record, std::function<void()> done) {
    write([this, record, done = std::move(done)] {
      environment_.disk.record = record;
      environment_.world.written(environment_.self, record);
      done();
    });
  };
  const auto save_origin = [this](const protocol::StateOrigin& origin, std::function<void()> done) {
    write([this, origin, done = std::move(done)] {
      environment_.disk.origin = origin;
      done();
    });
  };
  return {cluster_,
          environment_.manager,
          environment_.store,
          environment_.gate.admission(),
          calls_,
          timers_,
          states_,
          states_,
          logger_,
          environment_.disk.record,
          environment_.disk.origin,
          save_list,
          save_origin,
          [this](const std::string& reason) { refusal_ = reason; },
          [this](const char* /*why*/) { environment_.restart(); },
          [this] { return environment_.random.next() | 1; }};
}

// Writes reach the disk in their order. Sometimes the disk is slow.
void ListProcess::write(std::function<void()> durable) {
  constexpr double kSlow = 0.05;
  Random& random = environment_.random;
  const Duration time = draw_chance(random, kSlow) ? draw_between(random, seconds(1), seconds(5))
                                                   : draw_exponential(random, milliseconds(5));
  writes_.push_back(std::move(durable));
  timers_.after(time, [this] {
    const std::function<void()> first = std::move(writes_.front());
    writes_.pop_front();
    first();
  });
}

void ListProcess::keep_turning() {
  timers_.after(kTurnEvery, [this] { keep_turning(); });
}

bool ListProcess::was_removed(ReplicaId replica) const {
  return replica <= cluster_.members.last_id && cluster_.find(replica) == nullptr &&
         cluster_.members.find(replica) == nullptr;
}

void ListProcess::after_turn() {
  changes_.after_turn();
  membership_.follow(timers_.now());
}

void ListProcess::check_addresses() {
  for (const ReplicaAddress& address : cluster_.peers()) {
    environment_.network.set_wrong_address(environment_.self, address.id,
                                           !environment_.world.is_at(address));
  }
}

}  // namespace rkv::sim
