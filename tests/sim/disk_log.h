#pragma once

#include <cstdint>
#include <memory>

#include "base/random.h"
#include "sim/counters.h"
#include "sim/host.h"
#include "sim/log_medium.h"
#include "sim/scheduler.h"
#include "sim/sim_disk.h"
#include "sim/tasks.h"
#include "store/log/segmented_log.h"

namespace rkv::sim {

// The real segmented log on a simulated disk.
class DiskLog final : public LogMedium {
 public:
  // The arguments passed by reference must outlive the object.
  DiskLog(Scheduler& scheduler, Host& host, std::uint64_t seed, Counters& counters);

  Result<std::unique_ptr<env::LogDevice>> open() override;
  void crash() override;
  void stall(Duration time) override { stalled_until_ = scheduler_.now() + time; }
  void set_least_sync_time(Duration time) override { least_sync_ = time; }
  void set_sync_time(Duration mean) override;
  void fail_next_sync() override;
  void set_full(bool full) override;
  void set_rate(std::uint64_t bytes_per_second) override {
    disk_.faults().bytes_per_second = bytes_per_second;
  }
  bool rot() override { return disk_.rot(); }
  std::uint64_t batches() const override { return log_->batches(); }
  std::any copy() const override { return disk_.image(); }
  void replace(const std::any& copy) override {
    disk_.set_image(copy.has_value() ? std::any_cast<SimDisk::Image>(copy) : SimDisk::Image());
  }

 private:
  // Small, so that runs use many segments.
  static constexpr std::size_t kSegmentSize = std::size_t{128} << 10;  // bytes

  Scheduler& scheduler_;
  Host& host_;
  Random random_;
  Counters& counters_;
  Tasks tasks_;
  SimDisk disk_;
  const storage::SegmentedLog* log_ = nullptr;  // the log that was opened last
  Duration least_sync_;
  TimePoint stalled_until_;
};

}  // namespace rkv::sim
