#include "store/log/log_search.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace rkv::storage {
namespace {

constexpr std::size_t kSectorsReadAhead = 512;
// The bisection within a segment ends when it is this close.
constexpr std::size_t kSectorsBisectedMin = 64;
// A search gives up after 256 MiB. A slot is settled far sooner after its first record.
constexpr std::size_t kSectorsSearchedMax = (std::size_t{256} << 20) / kSectorSize;

struct LogPlace {
  SegmentNumber segment = 0;
  std::size_t sector = kFirstBatchSector;
  bool operator==(const LogPlace&) const = default;
};

// Reads batches at any place of a log.
class BatchFinder {
 public:
  BatchFinder(const env::Disk& disk, const LogExtent& extent) : disk_(disk), extent_(extent) {}

  // A batch shortly before the first record of this slot or a higher one; or the oldest batch.
  LogPlace bisect(Position slot) {
    LogPlace found{extent_.first_segment};
    for (SegmentNumber end = extent_.last_segment + 1; end - found.segment > 1;) {
      const SegmentNumber middle = found.segment + (end - found.segment) / 2;
      (begin_if_before({middle}, slot) ? found.segment : end) = middle;
    }
    std::size_t low = kFirstBatchSector;
    for (std::size_t end = extent_.segment_sectors; end - low > kSectorsBisectedMin;) {
      const std::size_t middle = low + (end - low) / 2;
      const std::optional<LogPlace> begin = begin_if_before({found.segment, middle}, slot);
      found = begin.value_or(found);
      (begin ? low : end) = middle;
    }
    return found;
  }

  // The batch that begins here, if it is whole. Then `place` moves behind it.
  std::optional<LogBatch> take_batch(LogPlace& place) {
    const SegmentChecksums checksums(extent_.identity, place.segment);
    const std::string_view first = sectors(place, 1, kSectorsReadAhead);
    const std::optional<SectorStamp> stamp = read_stamp(checksums, place.sector, first);
    if (!stamp || stamp->ordinal != 0) return std::nullopt;
    const std::size_t count = announced_sectors(first);
    const std::string_view all = sectors(place, count, kSectorsReadAhead);
    if (all.empty()) return std::nullopt;
    for (std::size_t i = 0; i < count; ++i) {
      const std::optional<SectorStamp> each =
          read_stamp(checksums, place.sector + i, all.substr(i * kSectorSize, kSectorSize));
      if (!each || each->sequence != stamp->sequence || each->ordinal != i) return std::nullopt;
    }
    std::optional<LogBatch> batch = decode_batch(stamp->sequence, all);
    if (batch) place.sector += count;
    return batch;
  }

 private:
  // Where the batch begins that has this sector, if all earlier batches have only lower slots.
  std::optional<LogPlace> begin_if_before(LogPlace place, Position slot) {
    const SegmentChecksums checksums(extent_.identity, place.segment);
    const std::optional<SectorStamp> stamp = read_stamp(checksums, place.sector, sectors(place, 1));
    if (!stamp || stamp->ordinal >= place.sector) return std::nullopt;
    place.sector -= stamp->ordinal;
    const std::string_view first = sectors(place, 1);
    if (!read_stamp(checksums, place.sector, first)) return std::nullopt;
    if (announced_highest_slot_before(first) >= slot) return std::nullopt;
    return place;
  }

  // Empty if they cannot be read. Valid until the next call.
  std::string_view sectors(const LogPlace& place, std::size_t count, std::size_t ahead = 0) {
    const auto is_buffered = [&] {
      return place.segment == buffered_.segment && place.sector >= buffered_.sector &&
             place.sector + count <= buffered_.sector + buffer_.size() / kSectorSize;
    };
    if (!is_buffered()) fill_buffer(place, count + ahead);
    if (!is_buffered()) return {};
    return std::string_view(buffer_).substr((place.sector - buffered_.sector) * kSectorSize,
                                            count * kSectorSize);
  }

  // A file moves only from the live log to the old one. So one of the two attempts finds it.
  void fill_buffer(const LogPlace& place, std::size_t count) {
    if (place.segment == extent_.last_segment) {
      count = std::min(count, extent_.end_sector - std::min(extent_.end_sector, place.sector));
    }
    const auto read = [&](const std::string& name) {
      return disk_.read_part(name, place.sector * kSectorSize, count * kSectorSize);
    };
    Result<std::string> bytes = read(segment_name(place.segment));
    if (!bytes.ok()) bytes = read(old_segment_name(place.segment));
    buffer_ = bytes.ok() ? std::move(bytes).value() : std::string();
    buffered_ = place;
  }

  const env::Disk& disk_;
  const LogExtent extent_;
  LogPlace buffered_;
  std::string buffer_;
};

// Picks the settled records from consecutive batches.
class SettledRecords {
 public:
  explicit SettledRecords(const SettledWanted& wanted) : wanted_(wanted), next_(wanted.first) {}

  void add(LogBatch batch) {
    if (batch.head.begins) unended_.clear();
    for (LogRecord& record : batch.records) {
      if (record.slot >= next_ && record.slot <= wanted_.last) {
        unended_.push_back(std::move(record));
      }
    }
    if (!batch.head.ends) return;
    for (LogRecord& record : std::exchange(unended_, {})) {
      const Position slot = record.slot;
      latest_[slot] = std::move(record);
    }
    settle(wanted_.settled_by(batch.head.hard_state));
  }

  // No further record of the slots up to this one follows.
  void settle(Position slot) {
    while (!is_complete_ && next_ <= slot) {
      const auto found = latest_.find(next_);
      if (found != latest_.end() && found->second.body) bytes_ += found->second.body->size();
      is_complete_ = found == latest_.end() || (!result_.empty() && bytes_ > wanted_.bytes_max);
      if (is_complete_) return;
      result_.push_back(std::move(found->second));
      latest_.erase(found);
      is_complete_ = ++next_ > wanted_.last;
    }
  }

  bool is_complete() const { return is_complete_; }
  std::vector<LogRecord> take() { return std::move(result_); }

 private:
  const SettledWanted wanted_;
  Position next_;                         // the first slot that is not in the result
  std::vector<LogRecord> unended_;        // of a group of batches whose end has not come yet
  std::map<Position, LogRecord> latest_;  // of the slots that are not settled yet
  std::vector<LogRecord> result_;
  std::size_t bytes_ = 0;
  bool is_complete_ = false;
};

}  // namespace

std::vector<LogRecord> find_settled(const env::Disk& disk, const LogExtent& extent,
                                    const SettledWanted& wanted) {
  BatchFinder finder(disk, extent);
  SettledRecords records(wanted);
  LogPlace place = finder.bisect(wanted.first);
  BatchSequence previous = 0;
  for (std::size_t searched = 0; searched < kSectorsSearchedMax && !records.is_complete();) {
    if (place == LogPlace{extent.last_segment, extent.end_sector}) {
      records.settle(wanted.last);
      break;
    }
    const std::size_t begin = place.sector;
    std::optional<LogBatch> batch = finder.take_batch(place);
    if (!batch && begin != kFirstBatchSector && place.segment < extent.last_segment) {
      place = {place.segment + 1};  // its first sequence shows whether anything is lost
      continue;
    }
    if (!batch || (previous != 0 && batch->head.sequence != previous + 1)) break;
    previous = batch->head.sequence;
    searched += place.sector - begin;
    records.add(std::move(*batch));
  }
  return records.take();
}

}  // namespace rkv::storage
