#pragma once

#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

#include "store/log/log_format.h"

namespace rkv::storage {

// The sectors of one segment, each with its own state. Until a sector is written, it is zero, or
// valid for the segment that the file was before. So a crash leaves it unwritten or good; anything
// else is damage.
class SegmentReader {
 public:
  enum class State { kUnwritten, kGood, kDamaged };
  struct Sector {
    State state = State::kUnwritten;
    SectorStamp stamp;  // only if it is good
  };

  // The file of a segment that was segment `former` before; 0: it was new. `content` must outlive
  // the reader. Ignores the header, and bytes after the last whole sector.
  SegmentReader(const env::Disk::Content& content, const LogIdentity& identity,
                SegmentNumber segment, SegmentNumber former);

  std::size_t sectors() const { return sectors_in_file_; }
  // Sectors after the end count as unwritten.
  Sector at(std::size_t index) const {
    return index < sectors_.size() ? sectors_[index] : Sector();
  }
  // The index after the last sector that is not unwritten; 0 if all are.
  std::size_t used_end() const;

  // The number of sectors of the batch that begins here. Nothing if no good first sector of a batch
  // is here.
  std::optional<std::size_t> extent(std::size_t index) const;
  // The batch that begins here, if all its sectors are there.
  std::optional<LogBatch> batch_at(std::size_t index) const;

 private:
  std::string_view bytes_;
  std::vector<Sector> sectors_;  // the sectors after these are zeros
  std::size_t sectors_in_file_;
};

}  // namespace rkv::storage
