#pragma once

#include "base/status.h"

namespace rkv::cli {

// While it exists, SIGINT, SIGTERM and SIGHUP do not end the process: they are counted, so that a
// command can tidy up first. One object at a time.
class StopSignals {
 public:
  StopSignals();
  ~StopSignals();
  StopSignals(const StopSignals&) = delete;
  StopSignals& operator=(const StopSignals&) = delete;

  // The number of these signals so far; stays the same after the end of the object.
  static int count();
  // kUnavailable if there was one.
  static Status check();
  // To be called after the end of the object: ends the process by the last of these signals, if
  // there was one, so that the caller of this program sees why it ended.
  static void raise_last();
};

}  // namespace rkv::cli
