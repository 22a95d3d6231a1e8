#pragma once

#include <absl/functional/function_ref.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "model/kv/changes.h"
#include "model/kv/range.h"
#include "store/history/records.h"

namespace rkv::kv {

// The latest changes of a store, as records in the order of their positions. Saves of the state,
// watches, and reads of earlier states all use these same bytes. For one thread.
//
// It has every record that is not saved yet. With a history, the records have the replaced values
// too, and saved ones stay until the memory is over its limit. Older ones may be on disk.
class Journal {
 public:
  // Has no history until keep_history().
  explicit Journal(Position applied)
      : last_(applied), saved_(applied), dropped_(applied), begun_(applied + 1), first_(begun_) {}
  // `bytes_max` 0: no history. `on_disk`: the first position of the history on disk, which must
  // reach up to the last position; 0: saves write no history.
  void keep_history(std::size_t bytes_max, Position on_disk);

  // Each position is begin(), add() for each change, and end(). With a history, the changes must be
  // in the order of their keys. `before` is null if the key did not exist. The record is
  // valid until end().
  void begin(Position position);
  Record add(const Change& change, const EntryInRange* before);
  void end() { trim(); }

  // The records that were added since the last call, for a save.
  RecordSlices take();
  std::size_t untaken_bytes() const { return untaken_bytes_; }
  // All records up to `position` are saved. `on_disk`: as above, and at most `position` + 1.
  void saved(Position position, Position on_disk);
  // Ends the history in memory up to a saved position, since it has the replaced values.
  void purge(Position position);
  Position purged() const { return purged_; }
  // Ends the history up to a position, as far as that is saved. Returns whether it is shorter now.
  bool expire(Position position);
  // The position of the last record; 0: there was none.
  Position changed() const { return changed_; }

  bool has_history() const { return bytes_max_ != 0; }
  // The first position of the history: in memory, and with the disk. Above the last one if there is
  // none.
  Position first_in_memory() const { return first_; }
  Position first() const { return on_disk_ == 0 ? first_ : std::min(first_, on_disk_); }
  std::size_t bytes() const { return bytes_; }
  std::size_t bytes_max() const { return bytes_max_; }
  // Whether the history on disk has the saved records from this position on.
  bool is_on_disk(Position from) const { return on_disk_ != 0 && from >= on_disk_; }
  // One position keeps this many bytes of the replaced values that the saved state has. Its further
  // records lack theirs. A save copies those from the state to the history on disk.
  std::size_t old_values_max() const;
  // The last position with such a record; 0: none.
  Position lacks_values_at() const { return lacks_values_at_; }
  // The bytes of all replaced values that it has ever kept.
  std::uint64_t old_value_bytes() const { return old_value_bytes_; }

  // It has all records above this position, which is saved.
  Position dropped() const { return dropped_; }
  // The records above a position, which must be at least dropped(). The second function ends when
  // `visit` returns false.
  RecordSlices slices_above(Position position) const;
  void visit_above(Position position,
                   absl::FunctionRef<bool(std::string_view records)> visit) const;
  std::size_t count_above(Position position) const;
  // What these records add to a range.
  Tally growth_above(Position position, const Range& range) const;

 private:
  struct Chunk {
    std::shared_ptr<char[]> bytes;
    std::size_t size = 0;
    std::size_t used = 0;
    std::size_t taken = 0;
    std::vector<std::uint32_t> starts;  // of its records
    Position last = 0;                  // of its last record

    RecordSlice slice_from(std::size_t start) const {
      return {bytes, {bytes.get() + start, used - start}, last};
    }
  };
  using ChunkVisitor = absl::FunctionRef<bool(const Chunk& chunk, std::size_t first_record)>;

  char* allocate(std::size_t size);
  void trim();
  void visit_chunks_above(Position position, ChunkVisitor visit) const;

  std::size_t bytes_max_ = 0;
  Position last_;
  Position saved_;
  Position dropped_;
  Position begun_;  // earlier records have expired, or lack the replaced values
  Position first_;
  Position on_disk_ = 0;
  Position purged_ = 0;
  Position changed_ = 0;
  Position lacks_values_at_ = 0;
  std::deque<Chunk> chunks_;
  std::size_t hidden_ = 0;  // the first chunks, which are over the limit and wait for their save
  std::size_t bytes_ = 0;   // of the others
  std::size_t untaken_bytes_ = 0;
  std::uint64_t old_value_bytes_ = 0;
  std::uint64_t replaced_bytes_ = 0;  // of the values that the present position has replaced
};

}  // namespace rkv::kv
