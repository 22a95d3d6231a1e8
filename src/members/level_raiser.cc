#include "members/level_raiser.h"

#include <memory>
#include <string>
#include <utility>

#include "kv/command.h"
#include "wire/peer_messages.h"

namespace rkv::members {

LevelRaiser::LevelRaiser(const Environment& environment) : environment_(environment) {
  environment.service.add(
      wire::kRaiseLevel, [this](ReplicaId, const wire::FeatureList& wanted, auto done) {
        if ((wanted.features & ~kOwnFeatures) != 0)
          return done(Status::invalid("it lacks these features"));
        const auto waiting = std::make_shared<decltype(done)>(std::move(done));
        mark_directory(wanted.features, [waiting, wanted] { (*waiting)(wanted); });
      });
}

Features LevelRaiser::level_of_state() const {
  return environment_.manager.store().coordination().marks().level;
}

Features LevelRaiser::level() const {
  return environment_.data.files.identity().level | level_of_state();
}

void LevelRaiser::after_turn() {
  if (level() != environment_.data.files.identity().level) mark_directory(level(), [] {});
}

void LevelRaiser::mark_directory(Features features, std::function<void()> done) {
  datadir::Identity identity = environment_.data.files.identity();
  if ((features & ~identity.level) != 0) {
    environment_.logger.info(
        "the cluster begins to use {}: {} cannot open this data directory any more",
        names_of_features(features),
        (features & kFeatureLarge) != 0 ? "releases before 0.3.0" : "release 0.1.0");
  }
  identity.level |= features;
  environment_.data.files.set_identity(identity);
  environment_.data.metadata.put(datadir::kIdentityKey, identity.encode(), std::move(done));
}

// This replica may only lag behind the command that has raised the level.
void LevelRaiser::pass(Features feature, bool may_raise, Passed done) {
  if (is_raised(feature)) return done(Status());
  environment_.manager.when_readable(
      {}, [this, feature, may_raise, done = std::move(done)](const Status& status) mutable {
        if (!status.ok() || is_raised(feature)) return done(status);
        if (!may_raise) return done({StatusCode::kNotFound, "the cluster has never had a lease"});
        waiting_.push_back({feature, std::move(done)});
        if (waiting_.size() == 1) raise();
      });
}

// The connections follow a new list only at the end of the turn.
std::set<ReplicaId> LevelRaiser::other_members() const {
  std::set<ReplicaId> ids;
  for (const ReplicaAddress& each : environment_.cluster.replicas) ids.insert(each.id);
  for (const ReplicaAddress& each : environment_.manager.store().members().list.addresses()) {
    ids.insert(each.id);
  }
  ids.erase(environment_.cluster.self);
  return ids;
}

// A mark is never taken back. So a first round marks nothing, and only shows that every member
// answers and can write its disk.
void LevelRaiser::raise() {
  others_ = other_members();
  for (const ReplicaId id : others_) {
    const Status status = environment_.peers.check_features(id, wanted());
    if (!status.ok()) return finish(status);
  }
  members_slot_ = environment_.manager.store().members().slot;
  call_all(0, [this] { call_all(wanted(), [this] { propose(); }); });
}

void LevelRaiser::call_all(Features features, const std::function<void()>& next) {
  failure_ = Status();
  unanswered_ = others_.size() + 1;
  const auto answered = [this, next](const Status& status) {
    if (failure_.ok()) failure_ = status;
    if (--unanswered_ > 0) return;
    failure_.ok() ? next() : finish(failure_);
  };
  for (const ReplicaId id : others_) {
    environment_.peers.call(wire::kRaiseLevel, id, {features},
                            [answered](const auto& called) { answered(called.status); });
  }
  mark_directory(features, [answered] { answered(Status()); });
}

void LevelRaiser::propose() {
  kv::Command command;
  command.kind = kv::Command::Kind::kLevel;
  command.features = wanted();
  command.position = members_slot_;
  environment_.manager.write(command, [this](const replica::WriteResult& write) {
    finish(is_raised(waiting_.front().feature) ? Status()
           : write.status.ok() ? Status::unavailable("the members have just changed: try again")
                               : write.status);
  });
}

// Whatever became of the attempt, the calls that waited for it were not run.
void LevelRaiser::finish(const Status& status) {
  const Features feature = waiting_.front().feature;
  const char* const need =
      feature == kFeatureLarge
          ? "the first use of the higher limits, or of a limit of size, needs all members, with "
            "version 0.3.0 or later; "
          : "the first use of leases needs all members, with version 0.2.0 or later; ";
  const Status result =
      status.ok() ? status
                  : Status(StatusCode::kUnavailable, need + status.reason(), status.cause());
  for (Waiting& each : std::exchange(waiting_, {})) {
    each.feature == feature ? each.done(result) : pass(each.feature, true, std::move(each.done));
  }
}

}  // namespace rkv::members
