#include "store/log/log_format.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/endian/conversion.hpp>
#include <cstring>

#include "base/bytes.h"
#include "base/check.h"
#include "base/crc32c.h"
#include "base/parse_number.h"

namespace rkv::storage {
namespace {

constexpr std::size_t kNumberDigits = 16;
constexpr std::string_view kNameEnd = ".log";

constexpr std::string_view kMagic = "rkv log\n";
constexpr std::uint32_t kFormatVersion = 1;        // of a file that was new
constexpr std::uint32_t kReusedFormatVersion = 2;  // of one that was another segment before
constexpr std::size_t kChecksumSize = 4;

constexpr std::uint32_t kBegins = 1;  // flags of a batch
constexpr std::uint32_t kEnds = 2;

constexpr std::size_t kHardStateSizeMax = rkv::LogBatch::kHardStateSizeMax;
constexpr std::size_t kRecordHeadSizeMax = env::LogRecord::kHeadSizeMax;

std::size_t padded_to(std::size_t size, std::size_t unit) {
  return (size + unit - 1) / unit * unit;
}
std::size_t padded(std::size_t size) { return padded_to(size, 4); }

// In network byte order.
template <typename Number>
void store_number(Number number, char* to) {
  number = boost::endian::native_to_big(number);
  std::memcpy(to, &number, sizeof number);
}

std::string_view bytes_of(const ClusterId& cluster) {
  return {reinterpret_cast<const char*>(cluster.bytes.data()), cluster.bytes.size()};
}

std::size_t sectors_of_payload(std::size_t size) {
  return (size + kSectorPayloadSize - 1) / kSectorPayloadSize;
}

std::optional<env::LogRecord> read_record(XdrReader& reader, std::size_t size_max) {
  env::LogRecord record;
  record.type = reader.read_uint32();
  record.slot = reader.read_uint64();
  record.head = reader.read_opaque(kRecordHeadSizeMax);
  const std::uint32_t has_body = reader.read_uint32();
  if (has_body > 1) return std::nullopt;
  if (has_body == 1) {
    record.body = std::make_shared<const std::string>(reader.read_opaque(size_max));
  }
  if (!reader.ok()) return std::nullopt;
  return record;
}

// The sectors of a batch. Its payload is copied once, to its place behind their stamps.
class SectorWriter {
 public:
  SectorWriter(BatchSequence sequence, std::size_t payload_size)
      : sequence_(sequence), sectors_(sectors_of_payload(payload_size) * kSectorSize, '\0') {}

  void add(std::string_view payload) {
    while (!payload.empty()) {
      if (used_ % kSectorSize == 0) begin_sector();
      const std::size_t room = kSectorSize - used_ % kSectorSize;
      const std::size_t copied = payload.copy(sectors_.data() + used_, room);
      used_ += copied;
      payload.remove_prefix(copied);
    }
  }

  void add(const env::LogRecord& record) {
    add_number(record.type);
    add_number(record.slot);
    add_opaque(record.head);
    add_number(std::uint32_t{record.body == nullptr ? 0U : 1U});
    if (record.body != nullptr) add_opaque(*record.body);
  }

  std::string finish(const SegmentChecksums& checksums, std::size_t sector_index) {
    RKV_CHECK(padded_to(used_, kSectorSize) == sectors_.size(), kSizeIsRight);
    for (std::size_t at = 0; at < sectors_.size(); at += kSectorSize) {
      const std::string_view sector = std::string_view(sectors_).substr(at, kSectorSize);
      store_number(checksums.of(sector_index + at / kSectorSize, sector), &sectors_[at]);
    }
    return std::move(sectors_);
  }

 private:
  static constexpr const char* kSizeIsRight = "a batch takes what its records say they take";

  template <typename Number>
  void add_number(Number number) {
    std::array<char, sizeof number> bytes{};
    store_number(number, bytes.data());
    add({bytes.data(), bytes.size()});
  }
  void add_opaque(std::string_view bytes) {
    add_number(static_cast<std::uint32_t>(bytes.size()));
    add(bytes);
    used_ = padded(used_);
  }
  // The checksum comes first, and is known in finish().
  void begin_sector() {
    RKV_CHECK(used_ < sectors_.size(), kSizeIsRight);
    char* const ordinal = &sectors_[used_ + kChecksumSize];
    store_number(static_cast<std::uint32_t>(used_ / kSectorSize), ordinal);
    store_number(sequence_, ordinal + sizeof(std::uint32_t));
    used_ += kStampSize;
  }

  const BatchSequence sequence_;
  std::string sectors_;
  std::size_t used_ = 0;
};

// `size` is that of the whole payload.
std::string encode_head(const BatchHead& head, std::size_t size, std::size_t records) {
  std::string encoded;
  append_uint32(encoded, static_cast<std::uint32_t>(size));
  append_uint32(encoded, (head.begins ? kBegins : 0) | (head.ends ? kEnds : 0));
  append_uint64(encoded, head.highest_slot_before);
  append_uint64(encoded, head.first_segment);
  append_uint32(encoded, static_cast<std::uint32_t>(records));
  append_uint32(encoded, static_cast<std::uint32_t>(head.hard_state.size()));
  encoded += head.hard_state;
  encoded.resize(kBatchHeadSize, '\0');
  return encoded;
}

}  // namespace

std::string segment_name(SegmentNumber segment) {
  return fmt::format("{:0{}}{}", segment, kNumberDigits, kNameEnd);
}

std::optional<SegmentNumber> parse_segment_name(std::string_view name) {
  if (name.size() != kNumberDigits + kNameEnd.size() || !name.ends_with(kNameEnd)) {
    return std::nullopt;
  }
  return parse_number<SegmentNumber>(name.substr(0, kNumberDigits), 1);
}

std::string old_segment_name(SegmentNumber segment) {
  return std::string(env::Disk::kOldFolder) + segment_name(segment);
}

std::optional<SegmentNumber> parse_old_segment_name(std::string_view name) {
  if (!name.starts_with(env::Disk::kOldFolder)) return std::nullopt;
  return parse_segment_name(name.substr(env::Disk::kOldFolder.size()));
}

std::string encode_segment_header(const SegmentHeader& header) {
  std::string content(kMagic);
  append_uint32(content, header.former == 0 ? kFormatVersion : kReusedFormatVersion);
  content += bytes_of(header.identity.cluster);
  append_uint32(content, header.identity.replica.value);
  append_uint64(content, header.segment);
  append_uint64(content, header.size);
  if (header.former != 0) append_uint64(content, header.former);
  content.resize(kSectorSize - kChecksumSize, '\0');
  std::string sector;
  append_uint32(sector, crc32c(0, content));
  return sector + content;
}

Result<SegmentHeader> decode_segment_header(std::string_view sector) {
  if (sector.size() != kSectorSize) return Status::internal("its header is cut short");
  const std::string_view content = sector.substr(kChecksumSize);
  if (XdrReader(sector).read_uint32() != crc32c(0, content) || !content.starts_with(kMagic)) {
    return Status::internal("its header is damaged");
  }
  XdrReader reader(content.substr(kMagic.size()));
  const std::uint32_t version = reader.read_uint32();
  if (version != kFormatVersion && version != kReusedFormatVersion) {
    return Status::unavailable(fmt::format(
        "it has format version {}, and this program knows versions up to {}: start the program "
        "that wrote it",
        version, kReusedFormatVersion));
  }
  SegmentHeader header;
  const std::size_t cluster_at = kMagic.size() + 4;
  const std::string_view cluster = content.substr(cluster_at, header.identity.cluster.bytes.size());
  std::copy(cluster.begin(), cluster.end(), header.identity.cluster.bytes.begin());
  XdrReader rest(content.substr(cluster_at + cluster.size()));
  header.identity.replica.value = rest.read_uint32();
  header.segment = rest.read_uint64();
  header.size = rest.read_uint64();
  if (version == kReusedFormatVersion) header.former = rest.read_uint64();
  return header;
}

SegmentChecksums::SegmentChecksums(const LogIdentity& identity, SegmentNumber segment) {
  std::string bound(bytes_of(identity.cluster));
  append_uint32(bound, identity.replica.value);
  append_uint64(bound, segment);
  seed_ = crc32c(0, bound);
}

std::uint32_t SegmentChecksums::of(std::size_t sector_index, std::string_view sector) const {
  std::array<char, sizeof(std::uint64_t)> place{};
  store_number(std::uint64_t{sector_index}, place.data());
  return crc32c(crc32c(seed_, {place.data(), place.size()}), sector.substr(kChecksumSize));
}

std::optional<SectorStamp> read_stamp(const SegmentChecksums& checksums, std::size_t sector_index,
                                      std::string_view sector) {
  if (sector.size() != kSectorSize) return std::nullopt;
  XdrReader reader(sector);
  if (reader.read_uint32() != checksums.of(sector_index, sector)) return std::nullopt;
  SectorStamp stamp;
  stamp.ordinal = reader.read_uint32();
  stamp.sequence = reader.read_uint64();
  return stamp;
}

std::size_t encoded_size(const env::LogRecord& record) {
  const std::size_t body = record.body == nullptr ? 0 : 4 + padded(record.body->size());
  return 4 + 8 + 4 + padded(record.head.size()) + 4 + body;
}

std::size_t batch_sectors(std::size_t records_size) {
  return sectors_of_payload(kBatchHeadSize + records_size);
}

std::string encode_batch(const BatchHead& head, const std::vector<env::LogRecord>& records,
                         const SegmentChecksums& checksums, std::size_t sector_index) {
  RKV_CHECK(head.hard_state.size() <= kHardStateSizeMax, "a hard state is small");
  std::size_t size = kBatchHeadSize;
  for (const env::LogRecord& record : records) size += encoded_size(record);
  SectorWriter writer(head.sequence, size);
  writer.add(encode_head(head, size, records.size()));
  for (const env::LogRecord& record : records) writer.add(record);
  return writer.finish(checksums, sector_index);
}

std::size_t announced_sectors(std::string_view first_sector) {
  return sectors_of_payload(XdrReader(first_sector.substr(kStampSize)).read_uint32());
}

Position announced_highest_slot_before(std::string_view first_sector) {
  constexpr std::size_t kSizeAndFlags = 8;  // bytes
  return XdrReader(first_sector.substr(kStampSize + kSizeAndFlags)).read_uint64();
}

std::optional<LogBatch> decode_batch(BatchSequence sequence, std::string_view sectors) {
  std::string payload;
  payload.reserve(sectors.size());
  for (; sectors.size() >= kSectorSize; sectors.remove_prefix(kSectorSize)) {
    payload += sectors.substr(kStampSize, kSectorPayloadSize);
  }
  XdrReader head(payload);
  const std::size_t size = head.read_uint32();
  if (size < kBatchHeadSize || size > payload.size()) return std::nullopt;
  LogBatch batch;
  batch.head.sequence = sequence;
  const std::uint32_t flags = head.read_uint32();
  batch.head.begins = (flags & kBegins) != 0;
  batch.head.ends = (flags & kEnds) != 0;
  batch.head.highest_slot_before = head.read_uint64();
  batch.head.first_segment = head.read_uint64();
  const std::uint32_t records = head.read_uint32();
  batch.head.hard_state = head.read_opaque(kHardStateSizeMax);
  if (!head.ok()) return std::nullopt;

  XdrReader body(std::string_view(payload).substr(kBatchHeadSize, size - kBatchHeadSize));
  for (std::uint32_t i = 0; i < records; ++i) {
    std::optional<env::LogRecord> record = read_record(body, size);
    if (!record) return std::nullopt;
    batch.records.push_back(std::move(*record));
  }
  if (!body.done()) return std::nullopt;
  return batch;
}

}  // namespace rkv::storage
