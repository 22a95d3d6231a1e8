#pragma once

#include <cstdint>

#include "base/env/log_device.h"

namespace rkv::replica {

// A log that nobody reads.
class UnreadLog : public env::LogDevice {
 public:
  Recovered take_recovered() override { return {}; }
  void read_again(ReadDone done) override { done({}); }
  BatchNumber append(Batch) override { return 0; }
  BatchNumber durable() const override { return 0; }
  void set_durable_listener(DurableListener) override {}
  void truncate(Position) override {}
  void set_live_records(LiveRecords) override {}
  bool has_room() override { return true; }
  std::uint64_t size() const override { return 0; }
};

}  // namespace rkv::replica
