#include "server/members/level_raiser.h"

#include <algorithm>
#include <string>

#include "model/cluster/cluster.h"

namespace rkv::members {
namespace {

using Leader = LevelRaiser::Leader;

Level level_wanted(const LevelRaiser::View& view) { return view.behind ? kLevel050 : kLevel060; }

// How long this replica leaves the proposal to others. A new cluster should take one revision only.
// So its leader gives the members time to name their releases, and its followers expect even a
// leader of 0.5.0 to propose.
Duration delay_of_proposal(const LevelRaiser::View& view) {
  if (view.leader == Leader::kSelf) {
    return view.is_new && view.behind && view.behind->is_down ? LevelRaiser::kPause : Duration();
  }
  return view.leader == Leader::kOlder && !view.is_new ? Duration() : LevelRaiser::kPause * 2;
}

Status refusal_for(const MemberBehind& member) {
  return Status::unavailable(
      "this needs release 0.6.0 at all members, and " + name_of(member.id) +
      (member.is_down ? " is down: start it, or remove it" : " runs 0.5.0: upgrade it"));
}

}  // namespace

void LevelRaiser::pass(Level level, Passed done) {
  if (has(level)) return done(Status());
  waiting_.emplace_back(level, std::move(done));
  has_new_waiter_ = true;
  step();
}

// A call that waits needs an attempt even if it is not this replica's turn: the state may only lag,
// or the cluster may take no writes at all.
void LevelRaiser::step() {
  if (has(kLevel060) && waiting_.empty()) return;
  const View view = replica_.view();
  const TimePoint turn = turn_at(view);
  const bool needs_attempt = has_new_waiter_ || (view.leader == Leader::kNone && !waiting_.empty());
  answer_waiting(view);
  if (is_attempting_) return;
  if (timers_.now() >= turn || (needs_attempt && !waiting_.empty())) return attempt();
  timer_.stop();
  if (turn != kNever) timer_.start(turn - timers_.now(), [this] { step(); });
}

void LevelRaiser::answer_waiting(const View& view) {
  for (auto& [level, done] : std::exchange(waiting_, {})) {
    if (view.level >= level) {
      done(Status());
    } else if (level > level_wanted(view) && view.behind) {
      done(refusal_for(*view.behind));
    } else {
      waiting_.emplace_back(level, std::move(done));
    }
  }
}

// When this replica is to propose; kNever if there is nothing to propose, or no leader.
TimePoint LevelRaiser::turn_at(const View& view) {
  if (view.level >= level_wanted(view) || view.leader == Leader::kNone) return due_since_ = kNever;
  due_since_ = std::min(due_since_, timers_.now());
  return std::max(due_since_ + delay_of_proposal(view), retry_at_);
}

void LevelRaiser::attempt() {
  is_attempting_ = true;
  has_new_waiter_ = false;
  replica_.catch_up([this](const Status& caught_up) {
    const View view = replica_.view();
    if (!caught_up.ok() || timers_.now() < turn_at(view)) return end_attempt(caught_up);
    replica_.propose(level_wanted(view), [this](const Status& status) { end_attempt(status); });
  });
}

// Whatever became of the proposal, the calls that waited for it were not run.
void LevelRaiser::end_attempt(const Status& status) {
  is_attempting_ = false;
  timer_.stop();
  timer_.start(Duration(), [this] { step(); });
  if (status.ok()) return;
  retry_at_ = timers_.now() + kPause;
  const Status refusal(StatusCode::kUnavailable, status.reason(), status.cause());
  for (auto& [level, done] : std::exchange(waiting_, {})) done(has(level) ? Status() : refusal);
}

}  // namespace rkv::members
