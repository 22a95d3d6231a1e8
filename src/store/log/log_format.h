#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/env/disk.h"
#include "base/env/log_device.h"
#include "base/ids.h"
#include "base/status.h"

namespace rkv::storage {

// The bytes of a log on disk. FORMAT.txt describes them.

// The number of a segment, which is one file of the log. Numbers start at 1 and are never reused.
using SegmentNumber = std::uint64_t;
// A batch's number within the whole log, from 1, over all restarts.
using BatchSequence = std::uint64_t;

// The replica that a log belongs to.
struct LogIdentity {
  ClusterId cluster;
  ReplicaId replica;
  bool operator==(const LogIdentity&) const = default;
};

constexpr std::size_t kSectorSize = env::Disk::kSectorSize;
constexpr std::size_t kStampSize = 16;  // at the beginning of each sector of a batch
constexpr std::size_t kSectorPayloadSize = kSectorSize - kStampSize;
constexpr std::size_t kFirstBatchSector = 1;  // sector 0 is the segment's header
constexpr std::size_t kBatchHeadSize = 96;    // of a batch's payload

// The name of a segment's file. Names sort in the order of their numbers.
std::string segment_name(SegmentNumber segment);
// Nothing if this is not a segment's name.
std::optional<SegmentNumber> parse_segment_name(std::string_view name);
// The same for a segment in the folder of old ones.
std::string old_segment_name(SegmentNumber segment);
std::optional<SegmentNumber> parse_old_segment_name(std::string_view name);

// A file becomes a segment whose number is less than this above its former one. So the former
// number can be found by trying, if the header is damaged.
constexpr SegmentNumber kFormerDistanceMax = 4096;

struct SegmentHeader {
  LogIdentity identity;
  SegmentNumber segment = 0;
  std::uint64_t size = 0;  // of the file, in bytes
  // The segment that the file was before. Sectors that are valid for that one were not written
  // since. 0: the file was new, and full of zeros.
  SegmentNumber former = 0;
};
// One sector.
std::string encode_segment_header(const SegmentHeader& header);
// Fails with kInternal if the header is damaged, and with kUnavailable if its format version is
// unknown. The reason does not name the file.
Result<SegmentHeader> decode_segment_header(std::string_view sector);

// Computes the checksums of one segment. They depend on its replica and its number, so sectors of
// other segments are never valid here.
class SegmentChecksums {
 public:
  SegmentChecksums(const LogIdentity& identity, SegmentNumber segment);

  // The checksum of a sector at its place in the segment. Skips the first field of the sector,
  // which holds the checksum.
  std::uint32_t of(std::size_t sector_index, std::string_view sector) const;

 private:
  std::uint32_t seed_;
};

// The beginning of each sector of a batch.
struct SectorStamp {
  std::uint32_t ordinal = 0;  // its number within its batch, from 0
  BatchSequence sequence = 0;
};
// Returns nothing if the checksum is wrong for this sector at this place.
std::optional<SectorStamp> read_stamp(const SegmentChecksums& checksums, std::size_t sector_index,
                                      std::string_view sector);

struct BatchHead {
  BatchSequence sequence = 0;
  // Records that were appended together but do not fit into one segment are split into several
  // batches. Their records count only if the batch that ends the group is there.
  bool begins = true;
  bool ends = true;
  Position highest_slot_before = 0;  // of any record in any batch before this one
  SegmentNumber first_segment = 0;   // older ones are no longer needed
  std::string hard_state;
};
struct LogBatch {
  BatchHead head;
  std::vector<env::LogRecord> records;
};

// The bytes of payload that a record takes.
std::size_t encoded_size(const env::LogRecord& record);
// The number of sectors of a batch whose records take `records_size` bytes.
std::size_t batch_sectors(std::size_t records_size);

// Returns whole sectors, for the place from `sector_index` of the segment on.
std::string encode_batch(const BatchHead& head, const std::vector<env::LogRecord>& records,
                         const SegmentChecksums& checksums, std::size_t sector_index);
// The number of sectors of a batch, according to its first sector. That sector must have a valid
// stamp.
std::size_t announced_sectors(std::string_view first_sector);
// Its BatchHead::highest_slot_before, in the same way.
Position announced_highest_slot_before(std::string_view first_sector);
// Decodes a batch from its sectors, which must have valid stamps and be in order. Returns nothing
// if their content is not a valid batch.
std::optional<LogBatch> decode_batch(BatchSequence sequence, std::string_view sectors);

}  // namespace rkv::storage
