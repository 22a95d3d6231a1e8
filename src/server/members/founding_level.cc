#include "server/members/founding_level.h"

#include <algorithm>
#include <utility>

namespace rkv::members {

void FoundingLevel::step(const View& view) {
  const Status members = view.is_raised ? Status() : environment_.check_members();
  if (view.is_raised || members.cause() == Cause::kOlderRelease) {
    if (!view.is_raised) environment_.give_up();
    is_open_ = false;
    return release();
  }
  if (!view.has_leader) return;
  begin_pause();
  if (!view.leads && !has_waited_for_leader_) {
    return leader_timer_.start(kRetryPause, [this] { has_waited_for_leader_ = true; });
  }
  if (is_trying_ || has_tried_ || !members.ok()) return;
  is_trying_ = has_tried_ = true;
  environment_.raise([this] { is_trying_ = false; });
}

void FoundingLevel::await(std::move_only_function<void()> task) {
  if (!is_awaited()) return task();
  waiting_.push_back(std::move(task));
  begin_pause();
}

void FoundingLevel::begin_pause() {
  if (timer_ != 0) return;
  timer_ = environment_.timers.after(kRetryPause, [this] {
    timer_ = 0;
    has_tried_ = false;
    pauses_ = std::min(pauses_ + 1, kAwaitedPausesMax);
    is_awaited() ? begin_pause() : release();
  });
}

void FoundingLevel::release() {
  for (std::move_only_function<void()>& task : std::exchange(waiting_, {})) task();
}

}  // namespace rkv::members
