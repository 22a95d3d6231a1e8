#include "store/log/log_recovery.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <future>
#include <iterator>
#include <map>
#include <utility>

#include "store/log/log_reader.h"
#include "store/log/log_segment_content.h"

namespace rkv::storage {
namespace {

// The error that refuses a start with this log.
Status refusal(SegmentNumber segment, std::size_t sector, const std::string& what) {
  return {StatusCode::kInternal,
          fmt::format("log segment {}, offset {}: {}", segment_name(segment), sector * kSectorSize,
                      what),
          Cause::kLogDamaged};
}

// Files that are decoded while the next one is read: each has up to 16 MiB.
constexpr std::size_t kDecodedAtOnce = 2;
// Below this, a thread costs more than it saves.
constexpr std::size_t kWorthThreadBytes = 64 * 1024;

class Recovery {
 public:
  Recovery(env::Disk& disk, const LogIdentity& identity) : disk_(disk), identity_(identity) {}

  Result<LogRecovery> run() {
    Status status = list_files();
    if (status.ok()) status = find_batches();
    if (status.ok()) status = judge_order();
    if (status.ok()) status = judge_end();
    if (!status.ok()) return status;
    collect_segments();
    collect_records();
    return std::move(result_);
  }

 private:
  struct File {
    std::size_t size = 0;
    bool cut_short = false;
  };

  Status list_files() {
    Result<std::vector<std::string>> names = disk_.list();
    if (!names.ok()) return names.status();
    for (const std::string& name : names.value()) {
      if (const auto segment = parse_segment_name(name)) files_[*segment] = File{};
      if (const auto segment = parse_old_segment_name(name)) result_.old.push_back(*segment);
    }
    std::ranges::sort(result_.old);
    return {};
  }

  Status find_batches() {
    std::deque<std::future<SegmentContent>> under_way;
    const auto take_first = [&] {
      SegmentContent content = under_way.front().get();
      under_way.pop_front();
      return take_segment(std::move(content));
    };
    Status status;
    Status reading;
    for (auto each = files_.begin(); status.ok() && each != files_.end(); ++each) {
      Result<env::Disk::Content> read = disk_.read(segment_name(each->first));
      reading = read.status();
      if (!reading.ok()) break;
      const bool is_large = read.value().bytes.size() >= kWorthThreadBytes;
      under_way.push_back(std::async(is_large ? std::launch::async : std::launch::deferred,
                                     decode_segment, identity_, each->first,
                                     std::move(read).value()));
      if (under_way.size() > kDecodedAtOnce) status = take_first();
    }
    while (status.ok() && !under_way.empty()) status = take_first();
    return status.ok() ? reading : status;
  }

  // In the order of the segments.
  Status take_segment(SegmentContent content) {
    const SegmentNumber segment = content.segment;
    files_[segment] = {content.file.size, content.is_cut_short};
    result_.files[segment] = {content.file.size, content.former};
    std::move(content.damage.begin(), content.damage.end(), std::back_inserter(result_.damage));
    if (!content.status.ok()) return content.status;
    last_contents_.insert_or_assign(segment, std::move(content.file));
    if (content.batches.empty()) return {};
    last_contents_.erase(last_contents_.begin(), last_contents_.find(segment));
    std::move(content.batches.begin(), content.batches.end(), std::back_inserter(found_));
    return {};
  }

  Status judge_order() {
    for (std::size_t i = 1; i < found_.size(); ++i) {
      if (found_[i].batch.head.sequence <= found_[i - 1].batch.head.sequence) {
        return refusal(found_[i].segment, found_[i].sector, "its batch is out of order");
      }
    }
    if (found_.empty()) return {};
    const FoundBatch& last = found_.back();
    result_.sequence = last.batch.head.sequence;
    result_.first_segment = last.batch.head.first_segment;
    result_.last_segment = last.segment;
    result_.last_sectors = files_.at(last.segment).size / kSectorSize;
    result_.end_sector = result_.unclean_end = last.end_sector;
    result_.highest_slot = last.batch.head.highest_slot_before;
    for (const env::LogRecord& record : last.batch.records) {
      result_.highest_slot = std::max(result_.highest_slot, record.slot);
    }
    if (result_.first_segment == 0 || result_.first_segment > last.segment) {
      return refusal(last.segment, last.sector, "its last batch contradicts itself");
    }
    return {};
  }

  // After the last readable batch there may be a torn one, and nothing else.
  Status judge_end() {
    SegmentNumber expected = std::max<SegmentNumber>(result_.last_segment, 1);
    for (auto file = files_.lower_bound(expected); file != files_.end(); ++file, ++expected) {
      const auto& [segment, about] = *file;
      if (segment != expected) return refusal(expected, 0, "the file is missing");
      // The next file is begun only when this one is complete.
      const bool half_made = about.size < kSectorSize && std::next(file) != files_.end();
      if (about.cut_short || half_made) {
        return refusal(segment, about.size / kSectorSize, "the file ends here");
      }
      const SegmentReader reader(last_contents_.at(segment), identity_, segment,
                                 result_.files.at(segment).former);
      const bool is_last = segment == result_.last_segment;
      const std::size_t start = is_last ? result_.end_sector : kFirstBatchSector;
      // A batch can begin only right after the last batch, or in the next segment.
      const bool may_begin = segment <= result_.last_segment + 1;
      const Status status = judge_rest(segment, reader, start, may_begin);
      if (!status.ok()) return status;
      if (is_last) {
        result_.unclean_end = std::max(start, reader.used_end());
      } else if (segment == std::max(result_.last_segment, result_.spare) + 1 &&
                 reader.used_end() == 0) {
        result_.spare = segment;
      } else {
        result_.unused.insert(result_.unused.begin(), segment);
      }
    }
    last_contents_.clear();
    return {};
  }

  // Checks the sectors from `start` on, where there is no readable batch.
  Status judge_rest(SegmentNumber segment, const SegmentReader& reader, std::size_t start,
                    bool may_begin) const {
    const BatchSequence next = result_.sequence + 1;
    for (std::size_t i = start; i < reader.sectors(); ++i) {
      const SegmentReader::Sector sector = reader.at(i);
      if (sector.state == SegmentReader::State::kGood &&
          (sector.stamp.sequence != next || !may_begin)) {
        return refusal(segment, start, "a batch is lost, and the last one after it is incomplete");
      }
    }
    const SegmentReader::Sector first = reader.at(start);
    if (first.state == SegmentReader::State::kUnwritten) return {};  // torn, or there is nothing
    const std::size_t size = reader.extent(start).value_or(1);
    std::size_t unwritten = 0;
    for (std::size_t i = start; i < start + size && i < reader.sectors(); ++i) {
      const SegmentReader::State state = reader.at(i).state;
      if (state == SegmentReader::State::kDamaged) {
        return refusal(segment, i, "its last batch is damaged");
      }
      if (state == SegmentReader::State::kUnwritten) ++unwritten;
    }
    if (unwritten == 0) return refusal(segment, start, "its last batch is damaged");
    return {};
  }

  void collect_segments() {
    LogSegments& segments = result_.segments;
    const SegmentNumber first = result_.first_segment;
    if (first == 0) return;
    if (!files_.contains(first)) {
      segments.add_missing(first);
      result_.damage.push_back("log segment " + segment_name(first) + " is missing");
    }
    for (const auto& [segment, file] : files_) {
      if (segment < first) result_.outdated.push_back(segment);
      if (segment >= first && segment <= result_.last_segment) segments.add(segment);
    }
  }

  void collect_records() {
    const FoundBatch* previous = nullptr;
    for (FoundBatch& found : found_) {
      if (found.segment < result_.first_segment) continue;
      const bool follows =
          previous == nullptr
              ? found.segment == result_.first_segment && found.sector == kFirstBatchSector
              : found.batch.head.sequence == previous->batch.head.sequence + 1;
      if (!follows) {
        lose(previous == nullptr ? result_.first_segment : previous->segment, found);
      }
      take(found);
      previous = &found;
    }
    if (previous != nullptr) result_.recovered.hard_state = previous->batch.head.hard_state;
  }

  // Records that the batches between those in `segment` and this one are lost.
  void lose(SegmentNumber segment, const FoundBatch& behind) {
    pending_.clear();
    const Position lost_up_to = behind.batch.head.highest_slot_before;
    result_.damage.push_back(
        fmt::format("log segment {}: batches before number {} are lost, with records of slots up "
                    "to {}",
                    segment_name(segment), behind.batch.head.sequence, lost_up_to));
    if (lost_up_to == 0) return;  // they had none
    result_.segments.hold_lost(segment, lost_up_to);
    std::optional<Position>& lost = result_.recovered.lost_up_to;
    lost = std::max(lost.value_or(0), lost_up_to);
  }

  void take(FoundBatch& found) {
    if (found.batch.head.begins) pending_.clear();
    for (env::LogRecord& record : std::exchange(found.batch.records, {})) {
      pending_.emplace_back(found.segment, std::move(record));
    }
    if (!found.batch.head.ends) return;
    for (auto& [segment, record] : pending_) {
      result_.segments.hold(segment, record.slot);
      result_.recovered.records.push_back(std::move(record));
    }
    pending_.clear();
  }

  env::Disk& disk_;
  const LogIdentity identity_;
  std::map<SegmentNumber, File> files_;
  // Of the last file with a readable batch, and of those after it.
  std::map<SegmentNumber, env::Disk::Content> last_contents_;
  std::vector<FoundBatch> found_;
  // Records of a group of batches that is not ended yet, with their segments.
  std::vector<std::pair<SegmentNumber, env::LogRecord>> pending_;
  LogRecovery result_;
};

}  // namespace

Result<LogRecovery> recover_log(env::Disk& disk, const LogIdentity& identity) {
  return Recovery(disk, identity).run();
}

Result<bool> has_only_first_batch(env::Disk& disk) {
  const Result<std::vector<std::string>> names = disk.list();
  if (!names.ok()) return names.status();
  std::size_t used = 0;
  for (const std::string& name : names.value()) {
    if (!parse_segment_name(name)) continue;
    const Result<env::Disk::Content> content = disk.read(name);
    if (!content.ok()) return content.status();
    used += content.value().bytes.find_last_not_of('\0') + 1;  // npos + 1 is 0
  }
  return used <= (kFirstBatchSector + batch_sectors(0)) * kSectorSize;
}

}  // namespace rkv::storage
