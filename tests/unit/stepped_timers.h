#pragma once

#include <functional>
#include <map>
#include <utility>

#include "base/env/timers.h"

namespace rkv {

// Time passes only when the test says so.
class SteppedTimers final : public env::Timers {
 public:
  TimePoint now() const override { return now_; }
  Id after(Duration delay, std::function<void()> task) override {
    tasks_.emplace(std::pair(now_ + delay, ++last_), std::move(task));
    return last_;
  }
  void cancel(Id timer) override {
    std::erase_if(tasks_, [timer](const auto& each) { return each.first.second == timer; });
  }
  void pass(Duration time) {
    const TimePoint end = now_ + time;
    while (!tasks_.empty() && tasks_.begin()->first.first <= end) {
      const auto first = tasks_.extract(tasks_.begin());
      now_ = first.key().first;
      first.mapped()();
    }
    now_ = end;
  }

 private:
  TimePoint now_{1};
  Id last_ = 0;
  std::map<std::pair<TimePoint, Id>, std::function<void()>> tasks_;
};

}  // namespace rkv
