#include "sim/restores/member.h"

#include <algorithm>
#include <utility>

#include "model/kv/state_hash.h"
#include "model/restore/plan.h"
#include "os/posix/first_revision.h"

namespace rkv::sim::restores {

Member::Member(World& world, ReplicaId id, const restore::Configuration& configuration)
    : world_(world) {
  state_.id = id;
  state_.disk = configuration.disks.at(id);
  state_.configuration = configuration;
  state_.disk_room_bytes = state_.memory_bytes = UINT32_MAX;
  image_ = state_;
}

void Member::start() {
  if (process_ || world_.scheduler.now() < down_until_) return;
  if (is_decided_) swap();
  if (!mark_) staged_.reset();
  process_ = std::make_shared<Process>(
      Process{SimTimers(world_.tasks, [this] { return world_.scheduler.now(); }, [] {})});
  restore::Host& host = *this;
  process_->participant =
      std::make_unique<restore::Participant>(host, process_->timers, logger_, mark_);
  step(mark_ ? "starts with a mark" : "starts");
  write();
}

void Member::swap() {
  const restore::Plan& plan = staged_->plan;
  if (world_.chance(0.7)) image_ = state_;
  former_.add(plan.old.cluster);
  is_left_behind_ = false;
  state_.configuration = plan.old;
  state_.configuration.cluster = plan.id;
  state_.position = plan.revision - 1;
  state_.epoch = plan.epoch;
  mark_.reset();
  is_decided_ = false;
}

void Member::crash() {
  world_.scheduler.trace("{} crashes", state_.id.value);
  process_.reset();
  const Duration mean = world_.chance(0.5) ? milliseconds(50) : seconds(8);
  world_.tasks.after(draw_exponential(world_.random, mean), [this] { start(); });
}

void Member::lose_disk(const ClusterId& cluster) {
  world_.count(mark_ ? "disks lost in a hold" : "other disks lost");
  crash();
  mark_.reset();
  is_decided_ = false;
  disk_ = Disk::kEmpty;
  former_ = {};
  state_.disk = {};
  state_.configuration.cluster = cluster;
  state_.problem = "it has a new disk";
}

// That takes a person longer than rkv waits for the outcome of a restore.
void Member::go_back_to_image() {
  if (former_.ids.empty()) return;
  world_.count("old images");
  constexpr Duration kCopyTime = seconds(6);
  process_.reset();
  down_until_ = world_.scheduler.now() + kCopyTime;
  world_.tasks.after(kCopyTime, [this] { start(); });
  mark_.reset();
  is_decided_ = false;
  disk_ = Disk::kOldImage;
  former_ = {};
  state_ = image_;
  state_.problem = "it is an old copy";
}

void Member::remove() {
  const auto agrees = [this](const auto& each) {
    return each.second == this || each.second->serves();
  };
  if (process_ || disk_ != Disk::kCurrent || world_.members.size() < 2 ||
      !std::ranges::all_of(world_.members, agrees))
    return;
  world_.count(mark_ ? "members removed in a hold" : "other members removed");
  disk_ = Disk::kRemoved;
  world_.members.erase(state_.id);
  World::Acknowledged& known = world_.acknowledged[world_.present];
  ++known.changes;
  for (const auto& [id, member] : world_.members) {
    member->state_.configuration.disks.erase(state_.id);
    // The change comes after all acknowledged writes.
    member->state_.position = std::max(member->state_.position, known.revision);
    member->state_.epoch = std::max(member->state_.epoch, known.epoch);
    member->write();
  }
  const Duration away = draw_exponential(world_.random, seconds(20));
  down_until_ = world_.scheduler.now() + away;
  world_.tasks.after(away, [this] { start(); });
}

void Member::step(const std::string& name) {
  world_.scheduler.trace("{} {}", state_.id.value, name);
  world_.count(name);
  if (!world_.chance(world_.crashes)) return;
  world_.tasks.after(draw_exponential(world_.random, milliseconds(4)), [this] { crash(); });
}

// ---- clients ------------------------------------------------------------------------------------

void Member::write() {
  if (!serves()) return;
  const ClusterId& cluster = state_.configuration.cluster;
  world_.expect(cluster == world_.present, "only the cluster of the last decision serves");
  World::Acknowledged& known = world_.acknowledged[cluster];
  // A burst takes the member past a plan.
  state_.position += world_.chance(world_.crashes / 8) ? Position{1} << 26 : 1;
  state_.epoch += world_.chance(world_.crashes / 8) ? restore::kEpochLead - 1 : 0;
  known.revision = std::max(known.revision, state_.position);
  known.epoch = std::max(known.epoch, state_.epoch);
  state_.configuration.members_slot = known.changes;
}

void Member::change_configuration() {
  if (serves()) ++world_.acknowledged[state_.configuration.cluster].changes;
  write();
}

void Member::pause(const std::string& /*reason*/) {
  process_->is_paused = true;
  step("holds");
}

void Member::resume() {
  process_->is_paused = false;
  step("goes back");
  write();
}

// ---- the disk -----------------------------------------------------------------------------------

Result<Position> Member::first_revision(Position known, Position wanted) const {
  const auto clock = static_cast<Position>(world_.scheduler.now().ns / 1000);
  return posix::first_revision(known, wanted != 0 ? wanted : clock);
}

// Tasks run in their order, and a crash drops the rest.
void Member::on_disk(std::function<void()> task) {
  const TimePoint now = world_.scheduler.now();
  process_->disk_free_at = std::max(process_->disk_free_at, now) + world_.delay();
  process_->timers.after(process_->disk_free_at - now, std::move(task));
}

void Member::begin_staging(const restore::Plan& plan) {
  world_.expect(!staged_, "a member has one restore at most");
  staged_ = std::make_shared<Staged>(Staged{plan});
  step("stages");
}

void Member::stage(std::string records) {
  staged_->records += world_.chance(world_.crashes / 8) ? "damage" : records;
  if (world_.chance(world_.crashes / 8)) staged_->state.failure = Status::unavailable("no room");
}

void Member::finish_staging() {
  on_disk([staged = staged_] {
    kv::StateHasher hasher;
    hasher.add(staged->records, 0, xdr::encode(staged->plan));
    staged->state.hash = hasher.finish(0).hash;
  });
}

void Member::drop_staging() {
  world_.expect(!mark_, "the staged data outlasts the mark");
  staged_.reset();
}

void Member::write_mark(const std::optional<restore::Plan>& plan, std::function<void()> done) {
  on_disk([this, plan] { mark_ = plan; });
  on_disk([this, done = std::move(done)] {
    done();
    step("has written a mark");
  });
}

void Member::write_decision(std::function<void()> done) {
  step("writes a decision");
  on_disk([this] {
    is_decided_ = true;
    check_decision();
  });
  on_disk(std::move(done));
}

void Member::check_decision() {
  const restore::Plan& plan = staged_->plan;
  if (plan.driver() != state_.id) {
    world_.expect(world_.decided.contains(plan.id), "no data goes without the driver's decision");
    world_.expect(world_.decided[plan.id] == staged_->state.hash, "all members get the same data");
    return;
  }
  world_.count("restores");
  const World::Acknowledged& old = world_.acknowledged[plan.old.cluster];
  world_.expect(plan.revision > old.revision, "revisions rise");
  world_.expect(plan.epoch >= old.epoch + 2, "old operation ids are expired");
  world_.expect(plan.old.members_slot == old.changes, "changes of the cluster are kept");
  world_.expect(!world_.reported_dropped.contains(plan.id), "rkv reports the true outcome");
  world_.acknowledged[plan.id].changes = old.changes;
  world_.decided[plan.id] = staged_->state.hash.value_or(restore::Hash());
  world_.present = plan.id;
  for (const auto& [id, member] : world_.members) member->write();
}

void Member::restart() {
  world_.tasks.after({}, [this] {
    process_.reset();
    world_.tasks.after(world_.delay(), [this] { start(); });
  });
}

// ---- peers --------------------------------------------------------------------------------------

Lineage Member::lineage() const {
  Lineage own{state_.configuration.cluster, former_, {state_.configuration.members_slot, {}}};
  own.members.list.last_id = world_.hosts.rbegin()->first;
  for (const auto& [id, disk] : state_.configuration.disks) {
    own.members.list.members.push_back({{id, "host"}, disk, true, {}});
  }
  return own;
}

void Member::meet(const Member& peer) {
  if (!process_ || !peer.process_ || disk_ == Disk::kEmpty || is_left_behind_) return;
  world_.send([this, life = std::weak_ptr(process_), of_peer = peer.lineage()] {
    if (life.expired()) return;
    const restore::Configuration& own = state_.configuration;
    const Returner self{own.cluster, state_.id, own.disks, own.members_slot, mark_.has_value()};
    const bool is_former = of_peer.former.contains(own.cluster);
    if (is_former && mark_) world_.count("meetings of a member that holds with the new cluster");
    if (why_left_behind(self, of_peer).empty() || std::exchange(is_left_behind_, true)) return;
    world_.expect(disk_ != Disk::kCurrent, "no current member is left behind");
    if (is_former)
      world_.count(disk_ == Disk::kRemoved ? "left-over members stopped" : "old images stopped");
  });
}

void Member::call(ReplicaId to, const restore::PeerMessage& message,
                  std::function<void(const Result<restore::PeerMessage>& answer)> done) {
  if (message.word == restore::Word::kAsk) world_.count("asks");
  const auto end = [life = std::weak_ptr(process_), has_ended = std::make_shared<bool>(),
                    done = std::move(done)](const Result<restore::PeerMessage>& answer) {
    if (!life.expired() && !std::exchange(*has_ended, true)) done(answer);
  };
  world_.tasks.after(draw_between(world_.random, seconds(1), seconds(9)),
                     [end] { end(Status::unavailable("no answer")); });
  world_.send([this, to, message, end] {
    restore::Participant* const callee = world_.hosts.at(to)->participant();
    if (callee == nullptr) return end(Status::unavailable("connection refused"));
    callee->receive(state_.id, message, [this, end](const restore::PeerMessage& answer) {
      world_.send([end, answer] { end(answer); });
    });
  });
}

}  // namespace rkv::sim::restores
