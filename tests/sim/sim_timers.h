#pragma once

#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "base/env/timers.h"
#include "sim/tasks.h"

namespace rkv::sim {

// The timers of one process. None runs after the object is destroyed.
class SimTimers final : public env::Timers {
 public:
  // `tasks` must outlive the object. `ran` is called after each timer.
  SimTimers(Tasks& tasks, std::function<TimePoint()> now, std::function<void()> ran)
      : tasks_(tasks), now_(std::move(now)), ran_(std::move(ran)) {}

  TimePoint now() const override { return now_(); }
  Id after(Duration delay, std::function<void()> task) override {
    (*waiting_)[++last_] = std::move(task);
    tasks_.after(delay, [this, waiting = std::weak_ptr(waiting_), id = last_] {
      if (waiting.expired()) return;
      const auto timer = waiting_->extract(id);
      if (timer.empty()) return;
      timer.mapped()();
      ran_();
    });
    return last_;
  }
  void cancel(Id timer) override { waiting_->erase(timer); }

 private:
  using Waiting = std::map<Id, std::function<void()>>;

  Tasks& tasks_;
  const std::function<TimePoint()> now_;
  const std::function<void()> ran_;
  const std::shared_ptr<Waiting> waiting_ = std::make_shared<Waiting>();
  Id last_ = 0;
};

}  // namespace rkv::sim
