#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/env/disk.h"
#include "base/env/log_device.h"
#include "base/limits.h"
#include "base/status.h"
#include "base/thresholds.h"
#include "store/log/log_format.h"
#include "store/log/log_recovery.h"
#include "store/log/log_segments.h"

namespace rkv::storage {

// The log of a replica, in segments. These are files of equal size that are created in advance and
// filled one after another. When no record in a file is needed, it becomes a new segment, because
// that takes far less writing than a new file full of zeros. FORMAT.txt describes their bytes.
// Within the limits of keep_old(), such a file first waits in the folder of old segments.
//
// One write at a time is under way, and ends with a sync. Records that are appended meanwhile form
// the next write. A new segment begins with the live records, so that older segments need not be
// kept for them. The caller must limit the records that are appended but not yet durable.
class SegmentedLog final : public env::LogDevice {
 public:
  static constexpr std::size_t kSegmentSizeMin = 8 * kSectorSize;
  static constexpr std::size_t kSegmentSizeMax = std::size_t{1} << 30;  // bytes
  static constexpr std::size_t kWriteSizeMax = std::size_t{1} << 20;    // bytes of records at once
  // Segments that are ready before they are needed. A save of the state usually frees as many.
  static constexpr SegmentNumber kSparesMax = 2;

  struct Options {
    LogIdentity identity;
    // Bytes of a new segment. Every record must fit into one, and the live records should take only
    // a small part of it.
    std::size_t segment_size = thresholds().log_segment_bytes;
    // has_room() is false if the disk has fewer free bytes than this, has_room_to_free() if it has
    // fewer than half of this. Must be at least two segments, so that batches that must be written
    // even then have room.
    std::uint64_t reserve = kDiskReserve;
    // Returns the bytes that other components are about to write to this disk. has_room() leaves
    // room for them. Null: none.
    std::function<std::uint64_t()> planned_by_others;
    // Called once, if a write failed, or the creation or removal of a file. The content of the disk
    // is then unknown and the log writes no more. The handler should end the process.
    std::function<void(const Status& failure)> fatal;
  };
  // Reads the existing log. No files are an empty log. Fails as recover_log() does, and with
  // kInvalid if the segment size is not allowed. `disk` must outlive the log, and have no other
  // user.
  static Result<std::unique_ptr<SegmentedLog>> open(env::Disk& disk, const Options& options);
  // Batches that are not durable yet may still become durable, or may be lost.
  ~SegmentedLog() override = default;
  SegmentedLog(const SegmentedLog&) = delete;
  SegmentedLog& operator=(const SegmentedLog&) = delete;

  Recovered take_recovered() override;
  // While it waits for the disk to finish its work, the log begins no new write.
  void read_again(ReadDone done) override;
  // A record's body must fit into a segment: record_size_max() bytes.
  BatchNumber append(Batch batch) override;
  BatchNumber durable() const override { return durable_; }
  void set_durable_listener(DurableListener listener) override;
  void truncate(Position slot) override;
  void set_live_records(LiveRecords live) override;
  void keep_old(const OldLimits& limits) override;
  void read_settled(const SettledWanted& wanted, SettledDone done) override;
  bool has_room() override;
  bool has_room_to_free() override;
  bool has_room_to_catch_up() override;
  std::uint64_t size() const override;

  // True if the log has at least one durable batch.
  bool has_batches() const { return sequence_ > 0; }
  // True if the start found that durable records are damaged. Call it before take_recovered().
  bool has_lost_records() const { return recovered_.lost_up_to.has_value(); }
  // One line for a person about each damage that the start found.
  const std::vector<std::string>& damage() const { return damage_; }
  // The number of durable batches, counted from the first one of the log.
  std::uint64_t batches() const { return sequence_; }
  // The largest size in bytes of a record's body that always fits.
  std::size_t record_size_max() const;

 private:
  // Records that go to disk as one batch, and their place.
  struct Group {
    SegmentNumber segment = 0;
    std::size_t sector = 0;
    bool opens_segment = false;
    bool begins = true;
    bool ends = true;
    std::vector<env::LogRecord> records;
    std::size_t records_size = 0;  // encoded
    std::string hard_state;
    BatchNumber number = 0;  // of the last append() that it makes durable; 0: none
  };
  // Work on a file other than writing batches into it.
  struct FileTask {
    // kFree: keep it as an old one, or reuse it if a segment is wanted.
    enum class Kind { kRemove, kRemoveOld, kFree, kClear };
    Kind kind = Kind::kRemove;
    SegmentNumber segment = 0;
    std::size_t begin_sector = 0;  // of the sectors to clear
    std::size_t end_sector = 0;
  };

  using Files = std::map<SegmentNumber, SegmentFile>;

  // A request to read the log once this batch is durable.
  struct Reading {
    BatchNumber after = 0;
    ReadDone done;
  };

  SegmentedLog(env::Disk& disk, const Options& options, LogRecovery recovery);
  bool has_free(std::uint64_t bytes);
  std::uint64_t planned_by_others() const;
  std::uint64_t planned_segment_bytes() const;
  void begin_tasks(const LogRecovery& recovery);

  bool join_last_group(Batch& batch, std::size_t records_size);
  void add_group(Group group);
  void open_segments(Group group, const std::string& hard_state_before);
  void add_group_in_new_segment(Group group);
  void record_first_segment();

  void write_next();
  void finish_write(SegmentNumber first_segment);
  void remove_before(SegmentNumber segment);
  bool wants_segment();
  void do_next_task();
  void create_segment();
  // `files` has the segment: files_ or old_files_.
  std::string name_in(const Files& files, SegmentNumber segment) const;
  void reuse_or_remove(Files& files, SegmentNumber segment);
  void reuse(Files& files, SegmentNumber segment);
  void remove(Files& files, SegmentNumber segment);
  void finish_task();
  bool reading_is_due() const { return !readings_.empty() && readings_.front().after <= durable_; }
  void read_if_due();
  void finish_reading(Result<LogRecovery> recovery);
  void fail(const Status& failure);
  // Runs `done` on success, unless the log is gone or has failed.
  env::Disk::Done guarded(std::function<void()> done);

  void take_over_old(const std::vector<SegmentNumber>& found);
  bool has_room_for_old();
  bool is_kept_as_old(SegmentNumber segment);
  bool has_too_many_old();
  void move_to_old(SegmentNumber segment);

  env::Disk& disk_;
  const Options options_;
  Recovered recovered_;
  bool recovered_taken_ = false;
  const std::vector<std::string> damage_;
  LiveRecords live_;
  DurableListener listener_;
  bool failed_ = false;

  BatchNumber appended_ = 0;
  BatchNumber durable_ = 0;
  std::string hard_state_;        // as of the last append()
  std::deque<Group> groups_;      // groups to write, in this order
  std::optional<Group> writing_;  // the group before them, which is being written
  // The place of the next group after all of groups_.
  SegmentNumber end_segment_;
  std::size_t end_sector_;
  std::size_t end_segment_sectors_;  // the sectors of that segment

  // As of the last durable batch:
  BatchSequence sequence_;
  Position highest_slot_;
  SegmentNumber first_segment_;
  SegmentNumber durable_segment_;   // the one that has it
  std::size_t durable_end_sector_;  // after it
  LogSegments segments_;

  std::deque<Reading> readings_;
  bool is_reading_ = false;  // for the first of readings_

  std::deque<FileTask> tasks_;  // done in this order; the first one is under way if is_doing_task_
  bool is_doing_task_ = false;
  std::size_t tasks_before_writing_ = 0;  // tasks that the first write waits for
  // Files of older segments are not reused: they may be damaged, and the damage would stay.
  const SegmentNumber first_own_segment_;
  SegmentNumber begun_segment_;  // the last one that a write has begun
  SegmentNumber ready_segment_;  // the last one whose file exists
  Files files_;                  // all but the old ones

  Files old_files_;  // their numbers run into those of files_ without a gap
  OldLimits old_limits_;
  SegmentNumber first_kept_segment_ = 0;  // earlier ones may be damaged, and do not become old ones

  // Callbacks of the disk hold this weakly, so that none runs after the log is gone.
  std::shared_ptr<bool> alive_;
};

}  // namespace rkv::storage
