#pragma once

#include <ctime>

#include "base/time.h"

namespace rkv::posix {

// The processor time that this thread has used. On a busy machine, a clock counts that of others
// too.
inline Duration thread_time() {
  timespec time{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return Duration{seconds(time.tv_sec).ns + time.tv_nsec};
}

}  // namespace rkv::posix
