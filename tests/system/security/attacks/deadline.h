#pragma once

#include <algorithm>
#include <chrono>

namespace rkv::attacks {

using Clock = std::chrono::steady_clock;
using Duration = std::chrono::milliseconds;
using std::chrono::milliseconds;

// In which a server must close a connection that it refuses.
constexpr Duration kAtOnce{2000};
// The longest time that a call may be unanswered; longer is "stalled". Two seconds.
Duration patience();
// Multiplies that time, for servers that are slow by themselves. To be called before threads are
// started.
void multiply_patience(int factor);

// The end of a wait.
class Deadline {
 public:
  explicit Deadline(Duration limit) : end_(Clock::now() + limit) {}
  bool passed() const { return Clock::now() >= end_; }
  // Milliseconds from now, rounded up, 0 or more; for poll().
  int left_ms() const {
    const auto left = std::chrono::ceil<milliseconds>(end_ - Clock::now()).count();
    return static_cast<int>(std::max<milliseconds::rep>(0, left));
  }

 private:
  Clock::time_point end_;
};

// Pauses. Throws Interrupted if this process is told to stop.
void pause_for(Duration time);
// Throws Interrupted if this process was told to stop.
void check_interrupted();
// From now on SIGINT, SIGTERM and SIGHUP are recorded, for check_interrupted().
void note_interrupts();

struct Interrupted {};

}  // namespace rkv::attacks
