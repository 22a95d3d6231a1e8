#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "base/env/folder.h"
#include "base/ids.h"
#include "base/status.h"
#include "store/files/frame_cache.h"
#include "store/files/history_format.h"
#include "store/history/records.h"
#include "store/history/saved_history.h"

namespace rkv::storage {

// Reads one file of the history, block by block. It shows a file of format 1 as if it had format 2.
// After a failure, all calls return false. For one thread.
class HistoryReader {
 public:
  // `folder` and `cache` must outlive the object. It reads nothing beyond the size in `file`.
  HistoryReader(const env::Folder& folder, FrameCache& cache, const NumberedFile& file);

  // kInternal: the file is damaged or missing. Any other failure is of the disk, and may pass.
  const Status& status() const { return status_; }

  // Goes to the next block that reaches this position. False at the end of the file.
  bool next_block(Position position);
  // Of that block: its last position, the offset behind it, and its index.
  Position last() const { return head_.last; }
  std::uint64_t end() const { return end_; }
  const BlockIndex& index() const { return index_; }
  // Visits the records of that block. False if `visit` has returned false.
  bool visit_records(kv::SavedHistory::Visitor visit);

  // Reads a value of any block.
  bool read_value(const kv::ValuePlace& place, std::size_t size, std::string& value);

 private:
  bool is_sound(bool condition);
  FrameCache::Pointer cached(std::uint64_t offset, absl::FunctionRef<Result<Frame>()> read);
  Result<Frame> read_plain(std::uint64_t offset, std::size_t size) const;
  FrameCache::Pointer head_at(std::uint64_t offset);
  FrameCache::Pointer frame_at(std::uint64_t offset);
  FrameCache::Pointer old_records_at(std::uint64_t offset);
  bool read_index();

  const env::Folder& folder_;
  FrameCache& cache_;
  const NumberedFile file_;
  const std::string name_;
  Status status_;
  bool has_format_1_ = false;
  BlockHead head_;
  BlockIndex index_;
  std::uint64_t records_at_ = 0;
  std::uint64_t end_ = 0;
};

}  // namespace rkv::storage
