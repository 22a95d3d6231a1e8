#pragma once

#include <functional>
#include <utility>

#include "base/env/timers.h"
#include "base/time.h"

namespace rkv::transfer {

// Has the state hashed once a day, at a replica that compares it with no other one. The hash reads
// every entry, so the store finds damage also where no client reads. For one thread.
class DailyHash {
 public:
  static constexpr Duration kInterval = seconds(86400);

  // `hash` begins a hash. `timers` must outlive the object.
  DailyHash(env::Timers& timers, std::function<void()> hash)
      : timers_(timers), hash_(std::move(hash)) {
    wait();
  }
  ~DailyHash() { timers_.cancel(timer_); }
  DailyHash(const DailyHash&) = delete;
  DailyHash& operator=(const DailyHash&) = delete;

 private:
  void wait() {
    timer_ = timers_.after(kInterval, [this] {
      hash_();
      wait();
    });
  }

  env::Timers& timers_;
  const std::function<void()> hash_;
  env::Timers::Id timer_ = 0;
};

}  // namespace rkv::transfer
