#pragma once

#include <algorithm>

#include "base/time.h"

namespace rkv::etcd {

// Notices that a client has stopped reading the replies of a call. Pure.
class StallTimer {
 public:
  static constexpr Duration kStallMax = seconds(30);

  void on_read() { waits_since_ = kNever; }
  // Call it at intervals. `is_waiting`: the call has something for its client.
  bool has_stalled(bool is_waiting, TimePoint now) {
    waits_since_ = is_waiting ? std::min(waits_since_, now) : kNever;
    return is_waiting && now - waits_since_ >= kStallMax;
  }

 private:
  TimePoint waits_since_ = kNever;
};

}  // namespace rkv::etcd
