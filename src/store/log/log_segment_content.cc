#include "store/log/log_segment_content.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "store/log/log_reader.h"

namespace rkv::storage {
namespace {

// The segment that a file with a damaged header was before: that for which its last sector is
// valid. 0: none was found.
SegmentNumber find_former(const LogIdentity& identity, const SegmentContent& content) {
  const std::size_t sectors = content.file.bytes.size() / kSectorSize;
  if (sectors <= kFirstBatchSector) return 0;
  const std::size_t last = sectors - 1;
  const std::string_view sector =
      std::string_view(content.file.bytes).substr(last * kSectorSize, kSectorSize);
  const SegmentNumber oldest = content.segment - std::min(content.segment, kFormerDistanceMax);
  for (SegmentNumber segment = content.segment; segment > oldest; --segment) {
    if (!read_stamp(SegmentChecksums(identity, segment), last, sector)) continue;
    return segment == content.segment ? 0 : segment;
  }
  return 0;
}

// A header that was not written yet is not damage. The batches show if it should be there.
void decode_header(const LogIdentity& identity, SegmentContent& content) {
  const std::string_view sector = std::string_view(content.file.bytes).substr(0, kSectorSize);
  if (std::ranges::all_of(sector, [](char byte) { return byte == '\0'; })) return;
  const Result<SegmentHeader> decoded = decode_segment_header(sector);
  const std::string name = segment_name(content.segment);
  if (decoded.status().code() == StatusCode::kUnavailable) {
    content.status = Status::unavailable("log segment " + name + ": " + decoded.status().reason());
    return;
  }
  if (!decoded.ok()) {
    content.damage.push_back("log segment " + name + ": " + decoded.status().reason());
    content.former = find_former(identity, content);
    return;
  }
  const SegmentHeader& header = decoded.value();
  if (header.identity != identity) {
    content.status = Status::unavailable(fmt::format(
        "log segment {} belongs to replica {} of cluster {}, and this is replica {} of cluster "
        "{}: start the replica on its own directory",
        name, header.identity.replica.value, header.identity.cluster.to_string(),
        identity.replica.value, identity.cluster.to_string()));
    return;
  }
  const bool was_to_be_renamed = header.former == content.segment;
  if (header.segment == content.segment) {
    content.former = header.former;
  } else if (!was_to_be_renamed) {
    content.damage.push_back(fmt::format("log segment {} is really segment {}, renamed", name,
                                         segment_name(header.segment)));
  }
  content.is_cut_short = content.file.size < header.size;
  if (content.is_cut_short) {
    content.damage.push_back(
        fmt::format("log segment {} has {} bytes of {}", name, content.file.size, header.size));
  }
}

void find_batches(const SegmentReader& reader, SegmentContent& content) {
  std::size_t damaged = 0;
  std::size_t first_damaged = 0;
  for (std::size_t i = kFirstBatchSector; i < reader.sectors();) {
    if (std::optional<LogBatch> batch = reader.batch_at(i)) {
      const std::size_t end = i + *reader.extent(i);
      content.batches.push_back({content.segment, i, end, std::move(*batch)});
      i = end;
      continue;
    }
    if (reader.at(i).state == SegmentReader::State::kDamaged && damaged++ == 0) first_damaged = i;
    ++i;
  }
  if (damaged == 0) return;
  content.damage.push_back(
      fmt::format("log segment {}: damaged sectors: {}, the first at offset {}",
                  segment_name(content.segment), damaged, first_damaged * kSectorSize));
}

}  // namespace

SegmentContent decode_segment(const LogIdentity& identity, SegmentNumber segment,
                              env::Disk::Content file) {
  SegmentContent content;
  content.segment = segment;
  content.file = std::move(file);
  decode_header(identity, content);
  if (!content.status.ok()) return content;
  find_batches(SegmentReader(content.file, identity, segment, content.former), content);
  return content;
}

}  // namespace rkv::storage
