#pragma once

#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/log_record.h"

namespace rkv::env {

using rkv::LogRecord;

// The durable log of a replica: batches of records, written one after the other. SegmentedLog
// implements it. For one thread, which also runs the callbacks.
class LogDevice {
 public:
  using Batch = LogBatch;
  // A number for each batch since the start of this process: the first one is 1.
  using BatchNumber = std::uint64_t;

  using Recovered = RecoveredLog;

  virtual ~LogDevice() = default;

  // The content of the log when the device was opened. May be taken once.
  virtual Recovered take_recovered() = 0;
  // Reads the log again, as a start would. The result has at least every batch that was appended
  // before this call, and no incomplete batch. `done` gets it once all those batches are durable,
  // from within this call or later. `done` must not append. Batches that are appended meanwhile
  // wait until the reading ends, so use this for tests only. If the log cannot be read, that counts
  // like a failed write, and `done` never runs.
  using ReadDone = std::function<void(Recovered recovered)>;
  virtual void read_again(ReadDone done) = 0;

  // Appends a batch, begins to make it durable, and returns its number. Batches become durable in
  // their order. Batches that come while a write is under way go to disk together. After a crash a
  // batch is there completely or not at all.
  virtual BatchNumber append(Batch batch) = 0;
  // The last durable batch. All batches before it are durable too.
  virtual BatchNumber durable() const = 0;
  // Called each time durable() has grown. There is one listener.
  using DurableListener = std::function<void(BatchNumber durable)>;
  virtual void set_durable_listener(DurableListener listener) = 0;

  // Tells the log that records of the slots up to this one are no longer needed. It may remove them
  // later.
  virtual void truncate(Position slot) = 0;
  // Returns the records that must outlive the older parts of the log, as of the batch that is being
  // appended: every record above the truncated slots whose slot is not known to be chosen. May
  // include records of that batch. Called only from append().
  using LiveRecords = std::function<std::vector<LogRecord>()>;
  virtual void set_live_records(LiveRecords live) = 0;

  // Keeps truncated records on disk for read_settled(). At first the log keeps what it has found,
  // and adds nothing if that is nothing. Cheap: call it in each turn.
  struct OldLimits {
    std::uint64_t bytes = 0;       // the oldest files go if the others have this many
    std::uint64_t free_bytes = 0;  // they also go to leave this much free, beside ample reserves
  };
  virtual void keep_old(const OldLimits& /*limits*/) {}
  // Reads the last record of each wanted slot, also of truncated ones, without delaying a write.
  // The result begins with the first slot, and ends before one that is gone or damaged, or does not
  // fit. `done` gets it from within this call or later. Request no other reading until then.
  using SettledDone = std::function<void(std::vector<LogRecord> records)>;
  virtual void read_settled(const SettledWanted& wanted, SettledDone done);

  // False if the disk is so full that the replica should accept no more writes. Batches without
  // records always have room, because they must be written even then.
  virtual bool has_room() = 0;
  // The same for deletes, which make room elsewhere.
  virtual bool has_room_to_free() { return has_room(); }
  // The same for values that the others have chosen already. Deletes may be among them.
  virtual bool has_room_to_catch_up() { return has_room_to_free(); }
  // Bytes on disk, with the old records.
  virtual std::uint64_t size() const = 0;
};

// A log that cannot be searched has none of them.
inline void LogDevice::read_settled(const SettledWanted& /*wanted*/, SettledDone done) {
  std::exchange(done, nullptr)({});
}

}  // namespace rkv::env
