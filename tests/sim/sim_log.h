#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "base/log_record.h"
#include "base/random.h"
#include "sim/counters.h"
#include "sim/host.h"
#include "sim/log_medium.h"
#include "sim/scheduler.h"

namespace rkv::sim {

// A log without files, to make simulations fast: its batches are in memory. After a crash, any
// number of the first unsynced batches remain.
class SimLog final : public LogMedium, public EventHandler {
 public:
  static constexpr Duration kSyncMean = microseconds(100);

  // The arguments passed by reference must outlive the object.
  SimLog(Scheduler& scheduler, Host& host, std::uint64_t seed, Counters& counters);
  ~SimLog() override;
  SimLog(const SimLog&) = delete;
  SimLog& operator=(const SimLog&) = delete;

  Result<std::unique_ptr<env::LogDevice>> open() override;
  void crash() override;
  void stall(Duration time) override;
  void set_least_sync_time(Duration time) override { least_sync_ = time; }
  void set_sync_time(Duration mean) override { sync_mean_ = mean; }
  void fail_next_sync() override { fails_ = true; }
  void set_full(bool full) override { full_ = full; }
  void set_rate(std::uint64_t bytes_per_second) override;
  // Loses a few consecutive records, but not the hard state.
  bool rot() override;
  std::uint64_t batches() const override { return kept_.batches; }
  std::any copy() const override { return kept_; }
  void replace(const std::any& copy) override;

  void handle(EventKind kind, std::uint64_t argument) override;

 private:
  class Device;
  using BatchNumber = env::LogDevice::BatchNumber;
  struct Content {
    std::vector<LogRecord> records;
    std::string hard_state;
    std::optional<Position> lost_up_to;
    Position truncated = 0;
    std::size_t kept_at_last_cut = 0;
    std::uint64_t batches = 0;
    std::map<Position, LogRecord> old;  // the last record of truncated slots
    Position rotten_up_to = 0;          // up to here, the last record of a slot may be missing
  };

  void append(LogBatch batch);
  void begin_sync();
  void end_sync_at(TimePoint time);
  Duration time_to_write() const;
  void synced();
  void keep(LogBatch batch);
  void truncate(Position slot);
  std::vector<LogRecord> settled(const SettledWanted& wanted);

  Scheduler& scheduler_;
  Host& host_;
  Random random_;
  Counters& counters_;
  Duration least_sync_;
  Duration sync_mean_ = kSyncMean;
  TimePoint stalled_until_;
  bool fails_ = false;
  bool full_ = false;
  std::uint64_t rate_ = 0;
  std::uint64_t old_bytes_max_ = 0;
  Content kept_;  // remains after a crash

  // For the present process. Its number is in its events, to tell them from those of earlier
  // processes.
  std::uint32_t process_ = 0;
  Device* device_ = nullptr;
  std::deque<LogBatch> unsynced_;
  std::size_t syncing_ = 0;  // number of the first batches that are being synced
  TimePoint sync_ends_at_;
  BatchNumber synced_ = 0;
};

}  // namespace rkv::sim
