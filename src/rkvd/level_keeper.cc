#include "rkvd/level_keeper.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "model/kv/command.h"
#include "server/wire/peer_messages.h"

namespace rkv::daemon {

LevelKeeper::LevelKeeper(const Parts& parts) : parts_(parts) {
  if (parts.cluster.replication != Replication::kPaxos) return;
  raiser_.emplace(static_cast<members::LevelRaiser::Replica&>(*this), parts.timers);
  // A member of 0.5.0 has every directory marked before it proposes a level.
  parts.service.add(wire::kRaiseLevel, [this](ReplicaId, wire::ReleaseNumber wanted, auto done) {
    if (wanted.number > kLevel050) return done(Status::invalid("no release asks for this level"));
    const auto waiting = std::make_shared<decltype(done)>(std::move(done));
    mark_directory(wanted.number, [waiting, wanted] { (*waiting)(wanted); });
  });
}

Level LevelKeeper::level() const {
  return std::max(parts_.data.files.identity().level, level_of_state());
}

Level LevelKeeper::level_of_state() const {
  return parts_.manager.store().coordination().marks().level;
}

// Under paxos only the log makes a level binding for others, so a mark alone shuts no peer out.
void LevelKeeper::after_turn() {
  const Level marked = parts_.data.files.identity().level;
  const Level due = marked >= kLevel060 || member_behind() ? level() : kLevel060;
  if (due > marked) mark_directory(due, [] {});
  parts_.peers.require_release(raiser_ ? level_of_state() : due);
  if (raiser_) raiser_->step();
}

// The connections follow a new member list only at the end of a turn, so both lists count. An older
// member is named before one that is down.
std::optional<members::MemberBehind> LevelKeeper::member_behind() const {
  std::optional<members::MemberBehind> behind;
  const auto look_at = [this, &behind](ReplicaId id) {
    const std::optional<Release> release = parts_.peers.release_of(id);
    if (id == parts_.cluster.self || release >= kRelease060) return;
    if (!behind || (behind->is_down && release)) behind = {id, !release};
  };
  for (const ReplicaAddress& each : parts_.cluster.replicas) look_at(each.id);
  for (const Member& each : parts_.manager.store().members().list.members) look_at(each.address.id);
  return behind;
}

void LevelKeeper::mark_directory(Level level, std::function<void()> done) {
  datadir::Identity identity = parts_.data.files.identity();
  if (level == kLevel060 && identity.level < level && parts_.manager.store().applied() != 0) {
    parts_.logger.info("all members run 0.6.0: release 0.5.0 cannot open this directory any more");
  }
  identity.level = std::max(identity.level, level);
  parts_.data.files.set_identity(identity);
  parts_.data.metadata.put(datadir::kIdentityKey, identity.encode(), std::move(done));
}

members::LevelRaiser::View LevelKeeper::view() const {
  using enum members::LevelRaiser::Leader;
  const ReplicaId leader = parts_.manager.role().leader;
  const bool is_older = parts_.peers.release_of(leader).value_or(kOwnRelease) < kRelease060;
  return {.level = level_of_state(),
          .is_new = parts_.manager.store().applied() == 0,
          .leader = leader == ReplicaId()           ? kNone
                    : leader == parts_.cluster.self ? kSelf
                    : is_older                      ? kOlder
                                                    : kOfOwnRelease,
          .behind = member_behind()};
}

void LevelKeeper::catch_up(Done done) { parts_.manager.when_readable({}, std::move(done)); }

void LevelKeeper::propose(Level level, Done done) {
  kv::Command command;
  command.kind = kv::Command::Kind::kLevel;
  command.level = level;
  command.position = parts_.manager.store().members().slot;
  parts_.manager.write(
      command, [done = std::move(done)](const replica::WriteResult& write) { done(write.status); });
}

}  // namespace rkv::daemon
