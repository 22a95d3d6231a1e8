#include "sim/sim_log.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "sim/draw.h"

namespace rkv::sim {

// The log as one process uses it.
class SimLog::Device final : public env::LogDevice {
 public:
  Device(SimLog& log, Recovered recovered) : log_(log), recovered_(std::move(recovered)) {
    log_.device_ = this;
  }
  ~Device() override { log_.device_ = nullptr; }

  Recovered take_recovered() override { return std::exchange(recovered_, {}); }
  void read_again(ReadDone done) override {
    readings_.emplace_back(appended_, std::move(done));
    read_if_due();
  }
  BatchNumber append(Batch batch) override {
    log_.append(std::move(batch));
    return ++appended_;
  }
  BatchNumber durable() const override { return durable_; }
  void set_durable_listener(DurableListener listener) override { listener_ = std::move(listener); }
  void truncate(Position slot) override { log_.truncate(slot); }
  // Nothing after the truncated slots is dropped, so that no record has to be written again.
  void set_live_records(LiveRecords /*live*/) override {}
  void keep_old(const OldLimits& limits) override { log_.old_bytes_max_ = limits.bytes; }
  void read_settled(const SettledWanted& wanted, SettledDone done) override {
    done(log_.settled(wanted));
  }
  bool has_room() override { return !log_.full_; }
  bool has_room_to_free() override { return true; }
  std::uint64_t size() const override { return log_.kept_.records.size(); }

  void tell(BatchNumber durable) {
    durable_ = durable;
    if (listener_) listener_(durable);
    read_if_due();
  }

 private:
  // All at one moment, so that nothing happens in between.
  void read_if_due() {
    while (!readings_.empty() && readings_.front().first <= durable_) {
      const ReadDone done = std::move(readings_.front().second);
      readings_.pop_front();
      done({log_.kept_.records, log_.kept_.hard_state, log_.kept_.lost_up_to});
    }
  }

  SimLog& log_;
  Recovered recovered_;
  DurableListener listener_;
  BatchNumber appended_ = 0;
  BatchNumber durable_ = 0;
  std::deque<std::pair<BatchNumber, ReadDone>> readings_;  // with the batch that each one waits for
};

SimLog::SimLog(Scheduler& scheduler, Host& host, std::uint64_t seed, Counters& counters)
    : scheduler_(scheduler), host_(host), random_(seed), counters_(counters) {}

SimLog::~SimLog() = default;

Result<std::unique_ptr<env::LogDevice>> SimLog::open() {
  RKV_CHECK(device_ == nullptr, "a log is opened by one process at a time");
  ++process_;
  synced_ = 0;
  return std::unique_ptr<env::LogDevice>(std::make_unique<Device>(
      *this, RecoveredLog{kept_.records, kept_.hard_state, kept_.lost_up_to}));
}

void SimLog::append(LogBatch batch) {
  unsynced_.push_back(std::move(batch));
  if (syncing_ == 0) begin_sync();
}

void SimLog::begin_sync() {
  syncing_ = unsynced_.size();
  constexpr Duration kSyncMin = microseconds(50);
  const TimePoint done = scheduler_.now() + kSyncMin + least_sync_ +
                         draw_exponential(random_, sync_mean_) + time_to_write();
  end_sync_at(std::max(done, stalled_until_));
}

void SimLog::end_sync_at(TimePoint time) {
  sync_ends_at_ = time;
  scheduler_.at(time, *this, EventKind::kSynced, process_);
}

// The end of a limit also holds for the write that is under way. That one may be minutes long.
void SimLog::set_rate(std::uint64_t bytes_per_second) {
  if (std::exchange(rate_, bytes_per_second) != 0 && rate_ == 0 && syncing_ > 0) {
    end_sync_at(std::min(sync_ends_at_, scheduler_.now() + least_sync_));
  }
}

Duration SimLog::time_to_write() const {
  if (rate_ == 0) return {};
  std::size_t bytes = 0;
  for (const LogBatch& batch : unsynced_) {
    for (const LogRecord& record : batch.records) {
      bytes += record.head.size() + (record.body == nullptr ? 0 : record.body->size());
    }
  }
  return microseconds(static_cast<std::int64_t>(bytes * 1'000'000 / rate_));
}

void SimLog::synced() {
  if (syncing_ == 0 || scheduler_.now() != sync_ends_at_) return;  // it has ended earlier
  if (scheduler_.now() < stalled_until_) return end_sync_at(stalled_until_);
  if (std::exchange(fails_, false)) {
    ++counters_.disk_errors;
    host_.fatal(Status::internal("a sync of the log failed"));
    return;
  }
  ++counters_.syncs;
  for (; syncing_ > 0; --syncing_) {
    keep(std::move(unsynced_.front()));
    unsynced_.pop_front();
    ++synced_;
  }
  if (!unsynced_.empty()) begin_sync();
  handle(EventKind::kSyncTold, static_cast<std::uint64_t>(process_) << 32 | synced_);
}

void SimLog::keep(LogBatch batch) {
  for (LogRecord& record : batch.records) kept_.records.push_back(std::move(record));
  kept_.hard_state = std::move(batch.hard_state);
  ++kept_.batches;
}

void SimLog::truncate(Position slot) {
  kept_.truncated = std::max(kept_.truncated, slot);
  if (kept_.lost_up_to && kept_.truncated >= *kept_.lost_up_to) kept_.lost_up_to.reset();
  constexpr std::size_t kSlack = 1024;  // records that may stay although they are not needed
  if (kept_.records.size() < 2 * kept_.kept_at_last_cut + kSlack) return;
  for (const LogRecord& record : kept_.records) {
    if (record.slot <= kept_.truncated) kept_.old[record.slot] = record;
  }
  constexpr std::size_t kBytesOfRecord = 512;
  while (kept_.old.size() * kBytesOfRecord > old_bytes_max_) kept_.old.erase(kept_.old.begin());
  std::erase_if(kept_.records,
                [this](const LogRecord& record) { return record.slot <= kept_.truncated; });
  kept_.kept_at_last_cut = kept_.records.size();
}

std::vector<LogRecord> SimLog::settled(const SettledWanted& wanted) {
  if (old_bytes_max_ == 0 || wanted.first <= kept_.rotten_up_to) return {};
  std::map<Position, LogRecord> last(kept_.old.lower_bound(wanted.first),
                                     kept_.old.upper_bound(wanted.last));
  for (const LogRecord& record : kept_.records) {
    if (record.slot >= wanted.first && record.slot <= wanted.last) last[record.slot] = record;
  }
  std::vector<LogRecord> records;
  std::size_t bytes = 0;
  for (const auto& [slot, record] : last) {
    bytes += record.body == nullptr ? 0 : record.body->size();
    if (slot != wanted.first + records.size() || (!records.empty() && bytes > wanted.bytes_max))
      break;
    records.push_back(record);
  }
  counters_.values_read_back += records.size();
  return records;
}

void SimLog::crash() {
  RKV_CHECK(device_ == nullptr, "a process ends before its disk's writes do");
  ++process_;
  const std::uint64_t kept = random_.below(unsynced_.size() + 1);
  for (std::uint64_t i = 0; i < kept; ++i) keep(std::move(unsynced_[i]));
  counters_.batches_lost += unsynced_.size() - kept;
  unsynced_.clear();
  syncing_ = 0;
}

void SimLog::stall(Duration time) {
  stalled_until_ = std::max(stalled_until_, scheduler_.now() + time);
}

bool SimLog::rot() {
  if (kept_.records.empty()) return false;
  constexpr std::uint64_t kRecordsMax = 20;
  const std::size_t first = random_.below(kept_.records.size());
  const std::size_t count =
      std::min<std::size_t>(draw_between(random_, 1, kRecordsMax), kept_.records.size() - first);
  Position lost = kept_.lost_up_to.value_or(0);
  for (std::size_t i = 0; i < first + count; ++i) lost = std::max(lost, kept_.records[i].slot);
  kept_.records.erase(kept_.records.begin() + static_cast<std::ptrdiff_t>(first),
                      kept_.records.begin() + static_cast<std::ptrdiff_t>(first + count));
  kept_.lost_up_to = lost;
  kept_.rotten_up_to = std::max(kept_.rotten_up_to, lost);
  return true;
}

void SimLog::replace(const std::any& copy) {
  RKV_CHECK(device_ == nullptr, "a disk is replaced while nothing runs");
  kept_ = copy.has_value() ? std::any_cast<Content>(copy) : Content();
}

void SimLog::handle(EventKind kind, std::uint64_t argument) {
  if (kind == EventKind::kSynced) {
    if (argument == process_) synced();
    return;
  }
  RKV_CHECK(kind == EventKind::kSyncTold, "not an event of a log");
  if (argument >> 32 != process_ || device_ == nullptr) return;
  if (host_.put_off(*this, kind, argument)) return;
  device_->tell(argument & 0xFFFFFFFF);
}

}  // namespace rkv::sim
