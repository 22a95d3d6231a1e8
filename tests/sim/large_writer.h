#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "base/random.h"
#include "model/kv/command.h"
#include "sim/invariants_state.h"
#include "sim/replica_caller.h"

namespace rkv::sim {

// A client that writes long keys and values, removes several ranges at once, and sets a limit of
// size near the size of the data. The limit refuses writes of all clients. No history records the
// keys of this one.
class LargeWriter {
 public:
  // The arguments passed by reference must outlive the object. `long_values`: how many values over
  // 1 MiB it may write.
  LargeWriter(ReplicaCaller& caller, std::uint64_t seed, States& states, int long_values)
      : caller_(caller), random_(seed), states_(states), long_values_(long_values) {}
  LargeWriter(const LargeWriter&) = delete;
  LargeWriter& operator=(const LargeWriter&) = delete;

  void start();
  // From now on it only removes the limit.
  void stop() { is_stopped_ = true; }

 private:
  void act();
  void write(const kv::Command& command);
  std::string draw_key();
  kv::Command draw_write();

  ReplicaCaller& caller_;
  Random random_;
  States& states_;
  int long_values_;
  bool is_stopped_ = false;
};

}  // namespace rkv::sim
