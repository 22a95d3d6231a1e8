#include "store/log/log_reader.h"

#include <cstring>

namespace rkv::storage {
namespace {

// Checks that the first byte is zero and that each byte equals the one before it. One memcmp() does
// that, and compares many bytes at a time.
bool all_zero(std::string_view bytes) {
  return bytes[0] == '\0' && std::memcmp(bytes.data(), bytes.data() + 1, bytes.size() - 1) == 0;
}

}  // namespace

SegmentReader::SegmentReader(const env::Disk::Content& content, const LogIdentity& identity,
                             SegmentNumber segment, SegmentNumber former)
    : bytes_(content.bytes),
      sectors_(bytes_.size() / kSectorSize),
      sectors_in_file_(content.size / kSectorSize) {
  const SegmentChecksums checksums(identity, segment);
  const SegmentChecksums former_checksums(identity, former);
  for (std::size_t i = kFirstBatchSector; i < sectors_.size(); ++i) {
    const std::string_view sector = bytes_.substr(i * kSectorSize, kSectorSize);
    if (all_zero(sector)) continue;
    if (const std::optional<SectorStamp> stamp = read_stamp(checksums, i, sector)) {
      sectors_[i] = {State::kGood, *stamp};
    } else if (former == 0 || !read_stamp(former_checksums, i, sector)) {
      sectors_[i].state = State::kDamaged;
    }
  }
}

std::size_t SegmentReader::used_end() const {
  std::size_t end = sectors_.size();
  while (end > 0 && sectors_[end - 1].state == State::kUnwritten) --end;
  return end;
}

std::optional<std::size_t> SegmentReader::extent(std::size_t index) const {
  const Sector first = at(index);
  if (first.state != State::kGood || first.stamp.ordinal != 0) return std::nullopt;
  return announced_sectors(bytes_.substr(index * kSectorSize, kSectorSize));
}

std::optional<LogBatch> SegmentReader::batch_at(std::size_t index) const {
  const std::optional<std::size_t> count = extent(index);
  if (!count || *count > sectors_.size() - index) return std::nullopt;
  const BatchSequence sequence = sectors_[index].stamp.sequence;
  for (std::size_t i = 0; i < *count; ++i) {
    const Sector& sector = sectors_[index + i];
    if (sector.state != State::kGood || sector.stamp.sequence != sequence ||
        sector.stamp.ordinal != i) {
      return std::nullopt;
    }
  }
  return decode_batch(sequence, bytes_.substr(index * kSectorSize, *count * kSectorSize));
}

}  // namespace rkv::storage
