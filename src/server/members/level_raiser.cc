#include "server/members/level_raiser.h"

#include <memory>
#include <string>
#include <utility>

#include "model/cluster/reasons.h"
#include "model/kv/command.h"
#include "server/wire/peer_messages.h"

namespace rkv::members {

LevelRaiser::LevelRaiser(const Environment& environment)
    : environment_(environment),
      founding_(founding_environment(), environment.data.is_founder && !environment.data.lost &&
                                            (level_of_state() & kFeatureLarge) == 0) {
  environment.service.add(
      wire::kRaiseLevel, [this](ReplicaId, const wire::FeatureList& wanted, auto done) {
        if ((wanted.features & ~kOwnFeatures) != 0)
          return done(Status::invalid("it lacks these features"));
        const auto waiting = std::make_shared<decltype(done)>(std::move(done));
        mark_directory(wanted.features, [waiting, wanted] { (*waiting)(wanted); });
      });
}

FoundingLevel::Environment LevelRaiser::founding_environment() {
  return {environment_.timers, [this] { return check_members(kFeatureLeases | kFeatureLarge); },
          [this](const std::function<void()>& ended) {
            pass_now(kFeatureLarge, true, [ended](const Status& /*status*/) { ended(); });
          },
          [this] { environment_.data.metadata.put(datadir::kFounderKey, "", [] {}); }};
}

Features LevelRaiser::level_of_state() const {
  return environment_.manager.store().coordination().marks().level;
}

Features LevelRaiser::level() const {
  return environment_.data.files.identity().level | level_of_state();
}

void LevelRaiser::after_turn() {
  if (level() != environment_.data.files.identity().level) mark_directory(level(), [] {});
  if (!founding_.is_open()) return;
  const ReplicaId leader = environment_.manager.role().leader;
  founding_.step(
      {is_raised(kFeatureLarge), leader != ReplicaId{}, leader == environment_.cluster.self});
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

void LevelRaiser::pass(Features feature, bool may_raise, Passed done) {
  if (is_raised(feature)) return done(Status());
  founding_.await([this, feature, may_raise, done = std::move(done)]() mutable {
    pass_now(feature, may_raise, std::move(done));
  });
}

// This replica may only lag behind the command that has raised the level.
void LevelRaiser::pass_now(Features feature, bool may_raise, Passed done) {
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

// An older member is named before one that is only down.
Status LevelRaiser::check_members(Features features) const {
  Status first;
  for (const ReplicaId id : other_members()) {
    Status status = environment_.peers.check_features(id, features);
    if (status.cause() == Cause::kOlderRelease) return status;
    if (first.ok()) first = std::move(status);
  }
  return first;
}

// A mark is never taken back. So a first round marks nothing, and only shows that every member
// answers and can write its disk.
void LevelRaiser::raise() {
  others_ = other_members();
  if (const Status status = check_members(wanted()); !status.ok()) return finish(status);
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
  const bool is_large = feature == kFeatureLarge;
  const std::string need =
      fmt::format("the first use of {} {} {} or later; ",
                  is_large ? "the higher limits, or of a limit of size," : "leases or compactions",
                  kNeedsAllMembers, is_large ? "0.3.0" : "0.2.0");
  const Status result =
      status.ok() ? status
                  : Status(StatusCode::kUnavailable, need + status.reason(), status.cause());
  for (Waiting& each : std::exchange(waiting_, {})) {
    each.feature == feature ? each.done(result)
                            : pass_now(each.feature, true, std::move(each.done));
  }
}

}  // namespace rkv::members
