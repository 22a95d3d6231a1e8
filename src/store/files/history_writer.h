#pragma once

#include <absl/functional/function_ref.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/env/folder.h"
#include "base/ids.h"
#include "base/status.h"
#include "model/kv/revision_times.h"
#include "store/files/frames.h"
#include "store/files/history_format.h"
#include "store/files/history_reader.h"
#include "store/history/records.h"

namespace rkv::storage {

// What one save of the state adds to the history.
struct HistorySave {
  Position position = 0;  // that it leads to
  const kv::RecordSlices& records;
  const kv::TimeSpans& times;
  // Reads a key of the state before the save, for a replaced value that a record lacks.
  absl::FunctionRef<Result<std::optional<kv::Entry>>(std::string_view key)> read_entry;
};

// Writes one new file of the history. It has one block in memory at a time. For one thread.
class HistoryWriter {
 public:
  // `folder` must outlive the object. `before_s`: by when the position before `first` was written.
  HistoryWriter(env::Folder& folder, Position first, std::uint64_t before_s,
                std::string_view ending = kHistoryEnding);

  // The save is durable on return. `make_room` runs before each write with the size that the file
  // will have, and may refuse. After a failure the object must not be used again.
  using MakeRoom = absl::FunctionRef<Status(std::uint64_t size)>;
  Status append(const HistorySave& save, MakeRoom make_room);
  // The same for the saves of another file, from first() on. It leaves out the values that this
  // position has replaced.
  Status copy(HistoryReader& other, MakeRoom make_room);

  Position first() const { return end_.file; }
  std::uint64_t size() const { return end_.offset; }
  std::size_t blocks() const { return blocks_; }

 private:
  using Side = kv::Record::Side;
  // A record of the next block.
  struct Pending {
    kv::Record record;
    // The values that the record lacks. Without `has_old_value`, the file will lack that one too.
    std::string new_value = {};
    std::string old_value = {};
    bool has_old_value = true;
    std::unique_ptr<const std::string> bytes = {};  // of a copied record
    kv::ValuePlace of_new = {};
    kv::ValuePlace of_old = {};

    std::string_view value(Side side) const;
    kv::ValuePlace& place(Side side) { return side == Side::kNew ? of_new : of_old; }
  };
  // The latest long value of a key in this file.
  struct Known {
    std::uint64_t key_hash = 0;
    Position modified = 0;
    std::uint64_t frame = 0;
  };

  std::uint64_t next_offset() const { return end_.offset + unwritten_.size(); }
  Status add_saved(const kv::Record& record, const HistorySave& save, MakeRoom make_room);
  Status add_copy(const kv::Record& record, HistoryReader& other, MakeRoom make_room);
  Status add(Pending added, MakeRoom make_room);
  void add_short_values();
  void add_long_values();
  void end_block(Position last, BlockIndex index);
  void end_save(Position position, const kv::TimeSpans& times);
  Status flush_if_due(MakeRoom make_room);
  Status flush(MakeRoom make_room);

  env::Folder& folder_;
  const std::string name_;
  kv::TimeSpans times_;  // of the position before the file, until the first save
  FramePlace end_;       // of what is written
  std::size_t blocks_ = 0;
  std::string unwritten_;
  std::vector<Pending> pending_;
  std::size_t pending_key_bytes_ = 0;
  std::size_t pending_value_bytes_ = 0;
  std::vector<Known>
      known_;  // by the hashes of their keys; a later key takes an earlier one's slot
};

}  // namespace rkv::storage
