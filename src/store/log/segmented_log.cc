#include "store/log/segmented_log.h"

#include <algorithm>
#include <iterator>

#include "base/check.h"
#include "base/failpoint.h"

namespace rkv::storage {
namespace {

// The last sector of a segment is reserved for a batch without records. So even with a full segment
// the log can record which older ones are no longer needed.
constexpr std::size_t kSpareSectors = 1;
// An upper limit for the bytes that a record takes besides its head and body, with their padding.
constexpr std::size_t kLogRecordOverhead = 32;  // bytes

// The most bytes of records that one batch in an empty segment can have.
std::size_t records_size_max(std::size_t segment_size) {
  const std::size_t sectors = segment_size / kSectorSize - kFirstBatchSector - kSpareSectors;
  return sectors * kSectorPayloadSize - kBatchHeadSize;
}

Status with_advice(const Status& failure) {
  if (failure.cause() != Cause::kLogDamaged) return failure;
  return failure.with_reason(
      failure.reason() +
      ". The last promise of this replica is unknown, so it must not "
      "vote again: restore exactly this file if you have it, or go on without this replica");
}

}  // namespace

Result<std::unique_ptr<SegmentedLog>> SegmentedLog::open(env::Disk& disk, const Options& options) {
  if (options.segment_size % kSectorSize != 0 || options.segment_size < kSegmentSizeMin ||
      options.segment_size > kSegmentSizeMax) {
    return Status::invalid(
        "the segment size of the log must be a multiple of " + std::to_string(kSectorSize) +
        ", from " + std::to_string(kSegmentSizeMin) + " to " + std::to_string(kSegmentSizeMax));
  }
  Result<LogRecovery> recovery = recover_log(disk, options.identity);
  if (!recovery.ok()) return with_advice(recovery.status());
  RKV_FAILPOINT(log_after_recovery);
  return std::unique_ptr<SegmentedLog>(
      new SegmentedLog(disk, options, std::move(recovery).value()));
}

SegmentedLog::SegmentedLog(env::Disk& disk, const Options& options, LogRecovery recovery)
    : disk_(disk),
      options_(options),
      recovered_(std::move(recovery.recovered)),
      damage_(std::move(recovery.damage)),
      hard_state_(recovered_.hard_state),
      end_segment_(recovery.last_segment),
      end_sector_(recovery.end_sector),
      end_segment_sectors_(recovery.last_sectors),
      sequence_(recovery.sequence),
      highest_slot_(recovery.highest_slot),
      first_segment_(recovery.first_segment),
      durable_segment_(recovery.last_segment),
      durable_end_sector_(recovery.end_sector),
      segments_(std::move(recovery.segments)),
      first_own_segment_(recovery.last_segment + 1),
      begun_segment_(recovery.last_segment),
      ready_segment_(recovery.last_segment),
      files_(std::move(recovery.files)),
      alive_(std::make_shared<bool>(true)) {
  begin_tasks(recovery);
}

// The remains of a torn batch must be removed before the next write. If that one was torn too, both
// together could look like a complete batch.
void SegmentedLog::begin_tasks(const LogRecovery& recovery) {
  for (const SegmentNumber segment : recovery.unused) {
    tasks_.push_back({FileTask::Kind::kRemove, segment});
  }
  if (recovery.unclean_end > recovery.end_sector) {
    tasks_.push_back(
        {FileTask::Kind::kClear, recovery.last_segment, recovery.end_sector, recovery.unclean_end});
  }
  ready_segment_ = std::max(recovery.last_segment, recovery.spare);
  while (ready_segment_ > recovery.last_segment &&
         files_.at(ready_segment_).size != options_.segment_size) {
    tasks_.push_back({FileTask::Kind::kRemove, ready_segment_--});
  }
  tasks_before_writing_ = tasks_.size();
  take_over_old(recovery.old);
  for (const SegmentNumber segment : recovery.outdated) {
    tasks_.push_back({FileTask::Kind::kFree, segment});
  }
  do_next_task();
}

env::LogDevice::Recovered SegmentedLog::take_recovered() {
  RKV_CHECK(!recovered_taken_, "the recovered log is taken once");
  recovered_taken_ = true;
  return std::exchange(recovered_, {});
}

void SegmentedLog::read_again(ReadDone done) {
  readings_.push_back({appended_, std::move(done)});
  read_if_due();
}

void SegmentedLog::read_if_due() {
  if (!reading_is_due() || is_reading_ || writing_ || is_doing_task_ || failed_) return;
  is_reading_ = true;
  const auto recovery = std::make_shared<std::optional<Result<LogRecovery>>>();
  disk_.examine([&disk = disk_, identity = options_.identity,
                 recovery] { recovery->emplace(recover_log(disk, identity)); },
                guarded([this, recovery] { finish_reading(std::move(**recovery)); }));
}

void SegmentedLog::finish_reading(Result<LogRecovery> recovery) {
  is_reading_ = false;
  if (!recovery.ok()) return fail(with_advice(recovery.status()));
  if (recovery.value().sequence != sequence_) {
    return fail(Status::internal(
        "the log lost its end while it was open: the last promise of this replica is unknown"));
  }
  const Reading reading = std::move(readings_.front());
  readings_.pop_front();
  reading.done(std::move(recovery.value().recovered));
  read_if_due();
  do_next_task();
  write_next();
}

void SegmentedLog::set_durable_listener(DurableListener listener) {
  listener_ = std::move(listener);
}

void SegmentedLog::set_live_records(LiveRecords live) { live_ = std::move(live); }

bool SegmentedLog::has_room() { return has_free(options_.reserve + planned_by_others()); }

bool SegmentedLog::has_room_to_free() { return has_free(options_.reserve / 2); }

// A segment that exists may be filled. A new one must fit even if the state is saved meanwhile.
bool SegmentedLog::has_room_to_catch_up() {
  constexpr std::uint64_t kPartLeftForStart = 8;  // of the reserve
  return has_room_to_free() || planned_segment_bytes() == 0 ||
         has_free(options_.reserve / kPartLeftForStart + planned_by_others());
}

bool SegmentedLog::has_free(std::uint64_t bytes) {
  return !failed_ && disk_.free_bytes() >= bytes + planned_segment_bytes();
}

std::uint64_t SegmentedLog::planned_by_others() const {
  return options_.planned_by_others ? options_.planned_by_others() : 0;
}

// Counts the segments that must still be created for appended batches. The next one counts too,
// once half of the last one is filled.
std::uint64_t SegmentedLog::planned_segment_bytes() const {
  const bool needs_next = 2 * end_sector_ >= end_segment_sectors_;
  const SegmentNumber wanted = std::max(end_segment_ + (needs_next ? 1 : 0), ready_segment_);
  return (wanted - ready_segment_) * options_.segment_size;
}

std::uint64_t SegmentedLog::size() const {
  std::uint64_t bytes = old_files_.size() * options_.segment_size;
  for (const auto& [segment, file] : files_) bytes += file.size;
  return bytes;
}

std::size_t SegmentedLog::record_size_max() const {
  return records_size_max(options_.segment_size) - kLogRecordOverhead -
         env::LogRecord::kHeadSizeMax;
}

// ---- append -----------------------------------------------------------------------------------

env::LogDevice::BatchNumber SegmentedLog::append(Batch batch) {
  RKV_CHECK(batch.hard_state.size() <= rkv::LogBatch::kHardStateSizeMax, "a hard state is small");
  const BatchNumber number = ++appended_;
  if (failed_) return number;
  const std::string hard_state_before = hard_state_;
  if (!batch.hard_state.empty()) hard_state_ = batch.hard_state;
  std::size_t records_size = 0;
  for (const env::LogRecord& record : batch.records) records_size += encoded_size(record);
  if (!join_last_group(batch, records_size)) {
    Group group;
    group.records = std::move(batch.records);
    group.records_size = records_size;
    group.hard_state = hard_state_;
    group.number = number;
    const std::size_t end = end_sector_ + batch_sectors(records_size) + kSpareSectors;
    if (end <= end_segment_sectors_) {
      add_group(std::move(group));
    } else {
      open_segments(std::move(group), hard_state_before);
    }
  }
  write_next();
  return number;
}

// Adds the batch to the last group that waits to be written. False if it does not fit.
bool SegmentedLog::join_last_group(Batch& batch, std::size_t records_size) {
  if (groups_.empty()) return false;
  Group& group = groups_.back();
  const std::size_t joint_size = group.records_size + records_size;
  const std::size_t end = group.sector + batch_sectors(joint_size);
  if (joint_size > kWriteSizeMax || end + kSpareSectors > end_segment_sectors_) return false;
  std::move(batch.records.begin(), batch.records.end(), std::back_inserter(group.records));
  group.records_size = joint_size;
  group.hard_state = hard_state_;
  group.number = appended_;
  end_sector_ = end;
  return true;
}

void SegmentedLog::add_group(Group group) {
  group.segment = end_segment_;
  group.sector = end_sector_;
  end_sector_ += batch_sectors(group.records_size);
  groups_.push_back(std::move(group));
}

void SegmentedLog::add_group_in_new_segment(Group group) {
  group.opens_segment = true;
  if (end_segment_ >= first_own_segment_) files_[end_segment_].end_sector = end_sector_;
  ++end_segment_;
  end_sector_ = kFirstBatchSector;
  end_segment_sectors_ = options_.segment_size / kSectorSize;
  add_group(std::move(group));
}

// Puts the live records and those of the group into a new segment, or into several if needed. If a
// crash comes between these, none of the records counts, and the hard state is the previous one.
void SegmentedLog::open_segments(Group group, const std::string& hard_state_before) {
  RKV_FAILPOINT(log_before_live_records);
  std::vector<env::LogRecord> records;
  if (live_) records = live_();
  RKV_FAILPOINT(log_after_live_records);
  std::move(group.records.begin(), group.records.end(), std::back_inserter(records));
  const std::size_t size_max = records_size_max(options_.segment_size);
  Group part;
  for (env::LogRecord& record : records) {
    const std::size_t size = encoded_size(record);
    RKV_CHECK(size <= size_max, "a record fits into a segment");
    if (part.records_size + size > size_max) {
      part.ends = false;
      part.hard_state = hard_state_before;
      add_group_in_new_segment(std::exchange(part, Group{}));
      part.begins = false;
    }
    part.records.push_back(std::move(record));
    part.records_size += size;
  }
  part.hard_state = group.hard_state;
  part.number = group.number;
  add_group_in_new_segment(std::move(part));
  RKV_FAILPOINT(log_after_open_segments);
}

void SegmentedLog::truncate(Position slot) {
  RKV_FAILPOINT(log_before_cut);
  segments_.truncate(slot);
  record_first_segment();
  RKV_FAILPOINT(log_after_cut);
}

// If older segments can be removed and no batch that records this is under way, appends one.
void SegmentedLog::record_first_segment() {
  if (failed_ || writing_ || !groups_.empty()) return;
  if (segments_.first_needed() <= first_segment_) return;
  if (end_sector_ >= end_segment_sectors_) return;  // append() will record it in a new segment
  Group group;
  group.hard_state = hard_state_;
  add_group(std::move(group));
  write_next();
}

// ---- the disk ---------------------------------------------------------------------------------

void SegmentedLog::write_next() {
  if (failed_ || writing_ || groups_.empty() || tasks_before_writing_ > 0) return;
  if (reading_is_due()) return;
  if (groups_.front().segment > ready_segment_) return do_next_task();
  writing_ = std::move(groups_.front());
  groups_.pop_front();
  const Group& group = *writing_;
  BatchHead head;
  head.sequence = sequence_ + 1;
  head.begins = group.begins;
  head.ends = group.ends;
  head.highest_slot_before = highest_slot_;
  // The live records in a group of batches count only once the group has ended. Until then no
  // segment may be removed.
  head.first_segment =
      group.begins ? std::max(segments_.first_needed(), first_segment_) : first_segment_;
  if (head.first_segment == 0) head.first_segment = group.segment;  // the log's first batch
  head.hard_state = group.hard_state;
  const SegmentChecksums checksums(options_.identity, group.segment);
  std::string bytes = encode_batch(head, group.records, checksums, group.sector);
  std::size_t sector = group.sector;
  if (group.opens_segment) {
    const SegmentFile& file = files_.at(group.segment);
    bytes.insert(0,
                 encode_segment_header({options_.identity, group.segment, file.size, file.former}));
    sector = 0;
    begun_segment_ = group.segment;
  }
  RKV_FAILPOINT(log_before_write);
  disk_.write(segment_name(group.segment), sector * kSectorSize, std::move(bytes),
              guarded([this, first = head.first_segment] { finish_write(first); }));
  do_next_task();
}

void SegmentedLog::finish_write(SegmentNumber first_segment) {
  RKV_FAILPOINT(log_after_write);
  const Group group = std::move(*writing_);
  writing_.reset();
  if (group.number != 0) durable_ = group.number;
  ++sequence_;
  durable_segment_ = group.segment;
  durable_end_sector_ = group.sector + batch_sectors(group.records_size);
  if (group.opens_segment) segments_.add(group.segment);
  for (const env::LogRecord& record : group.records) {
    highest_slot_ = std::max(highest_slot_, record.slot);
    segments_.hold(group.segment, record.slot);
  }
  remove_before(first_segment);
  write_next();
  record_first_segment();
  if (group.number != 0 && listener_) listener_(durable_);
  read_if_due();
}

// Frees the segments before this one. The batch that records this must be durable.
void SegmentedLog::remove_before(SegmentNumber segment) {
  first_segment_ = segment;
  for (const SegmentNumber old : segments_.drop_before(segment)) {
    tasks_.push_back({FileTask::Kind::kFree, old});
  }
  do_next_task();
}

// A nearly full disk gets no segment ahead of need: the state needs that room to shrink.
bool SegmentedLog::wants_segment() {
  if (ready_segment_ != begun_segment_) return false;
  return end_segment_ > ready_segment_ ||
         disk_.free_bytes() >= options_.reserve + options_.segment_size;
}

void SegmentedLog::do_next_task() {
  if (failed_ || is_doing_task_ || reading_is_due()) return;
  // A write that waits for a segment must not wait until many old ones are removed.
  const bool frees_old =
      tasks_.empty() && has_too_many_old() && !(end_segment_ > ready_segment_ && wants_segment());
  if (tasks_.empty() && !frees_old && !wants_segment()) return;
  is_doing_task_ = true;
  RKV_FAILPOINT(log_before_chore);
  if (frees_old) return reuse_or_remove(old_files_, old_files_.begin()->first);
  if (tasks_.empty()) return create_segment();
  const FileTask task = tasks_.front();
  tasks_.pop_front();
  switch (task.kind) {
    case FileTask::Kind::kFree:
      if (is_kept_as_old(task.segment)) return move_to_old(task.segment);
      return reuse_or_remove(files_, task.segment);
    case FileTask::Kind::kRemove:
      return remove(files_, task.segment);
    case FileTask::Kind::kRemoveOld:
      return disk_.remove(old_segment_name(task.segment), guarded([this] { finish_task(); }));
    case FileTask::Kind::kClear:
      disk_.write(segment_name(task.segment), task.begin_sector * kSectorSize,
                  std::string((task.end_sector - task.begin_sector) * kSectorSize, '\0'),
                  guarded([this] { finish_task(); }));
  }
}

void SegmentedLog::create_segment() {
  const SegmentNumber segment = ready_segment_ + 1;
  files_[segment].size = options_.segment_size;
  disk_.create(segment_name(segment), options_.segment_size, guarded([this, segment] {
                 ready_segment_ = segment;
                 finish_task();
               }));
}

std::string SegmentedLog::name_in(const Files& files, SegmentNumber segment) const {
  return &files == &old_files_ ? old_segment_name(segment) : segment_name(segment);
}

void SegmentedLog::reuse_or_remove(Files& files, SegmentNumber segment) {
  const SegmentFile& file = files.at(segment);
  const bool fits = file.size == options_.segment_size && file.end_sector != 0 &&
                    ready_segment_ + 1 - segment < kFormerDistanceMax;
  const bool is_wanted = fits && ready_segment_ < begun_segment_ + kSparesMax && has_room();
  return is_wanted ? reuse(files, segment) : remove(files, segment);
}

// Makes a file that is not needed the next segment. Recovery tells its old sectors from new ones by
// their checksums, and the header says for which segment these are. So before the header is
// written, the remains of even older segments must be gone.
void SegmentedLog::reuse(Files& files, SegmentNumber segment) {
  const std::string name = name_in(files, segment);
  const SegmentNumber next = ready_segment_ + 1;
  const SegmentFile file = files.at(segment);
  auto finish = [this, &files, segment, next, size = file.size] {
    files.erase(segment);
    files_[next].size = size;
    files_[next].former = segment;
    ready_segment_ = next;
    finish_task();
  };
  auto rename = [this, name, next, finish = std::move(finish)] {
    disk_.rename(name, segment_name(next), guarded(finish));
  };
  auto write_header = [this, name, segment, next, size = file.size, rename = std::move(rename)] {
    disk_.write(name, 0, encode_segment_header({options_.identity, next, size, segment}),
                guarded(rename));
  };
  const std::size_t end = file.end_sector * kSectorSize;
  if (end == file.size) return write_header();
  disk_.write(name, end, std::string(file.size - end, '\0'), guarded(std::move(write_header)));
}

void SegmentedLog::remove(Files& files, SegmentNumber segment) {
  disk_.remove(name_in(files, segment), guarded([this, &files, segment] {
                 files.erase(segment);
                 finish_task();
               }));
}

void SegmentedLog::finish_task() {
  RKV_FAILPOINT(log_after_chore);
  is_doing_task_ = false;
  if (tasks_before_writing_ > 0) --tasks_before_writing_;
  do_next_task();
  write_next();
  read_if_due();
}

env::Disk::Done SegmentedLog::guarded(std::function<void()> done) {
  return [this, alive = std::weak_ptr<bool>(alive_), done = std::move(done)](const Status& status) {
    if (alive.expired() || failed_) return;
    if (status.ok()) {
      done();
      return;
    }
    fail(status);
  };
}

void SegmentedLog::fail(const Status& failure) {
  failed_ = true;
  groups_.clear();
  options_.fatal(failure);
}

}  // namespace rkv::storage
