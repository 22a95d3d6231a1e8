#include "store/files/history_files.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>
#include <vector>

#include "base/byte_size.h"
#include "base/duration_text.h"
#include "base/failpoint.h"
#include "base/thresholds.h"

namespace rkv::storage {
namespace {

constexpr int kHistoryFilesMin = 16;  // the history is dropped file by file
// On a tight disk, the history keeps this part of the wanted room. While half of that room is free,
// it may also keep this part of the missing room.
constexpr std::uint64_t kKeptPartOfWanted = 64;
constexpr std::uint64_t kKeptPartOfMissing = 8;
constexpr std::uint64_t kRoomWarningIntervalS = 60;
// A running replica removes an old file much sooner than this.
constexpr std::uint64_t kOverdueMaxS = 300;

std::string history_name(Position first) { return numbered_name(first, kHistoryEnding); }

}  // namespace

HistoryFiles::HistoryFiles(env::Folder& folder, Options options)
    : folder_(folder), options_(std::move(options)), cache_(thresholds().history_cache_bytes) {}

// ---- The start ----

void HistoryFiles::open(Position position, bool is_wanted) {
  room_ = bytes_max_ = is_wanted ? std::min(options_.bytes_max, folder_.space().capacity / 10) : 0;
  std::ranges::copy(keep_files_through(position, folder_, kHistoryEnding),
                    std::back_inserter(files_));
  keep_files_through(0, folder_, kUnfinishedEnding);
  if (bytes_max_ == 0) drop_through(UINT64_MAX);
  const Status cut = files_.empty() ? Status() : cut_last_file(position);
  if (!cut.ok()) lose(UINT64_MAX, cut);
  const std::lock_guard lock(mutex_);
  end_ = position;
  end_s_ = files_.empty() ? options_.clock_s() : files_.back().modified_s;
  is_open_ = bytes_max_ != 0;
}

// Fails if no save of the file ends at this position.
Status HistoryFiles::cut_last_file(Position position) {
  NumberedFile& file = files_.back();
  HistoryReader reader(folder_, cache_, file);
  while (reader.next_block(position) && reader.last() == position) {
    if (!reader.index().ends_save) continue;
    const bool is_longer = std::exchange(file.size, reader.end()) > reader.end();
    return is_longer ? folder_.write(history_name(file.first), file.size, {}) : Status();
  }
  if (!reader.status().ok()) return reader.status();
  return Status::internal(
      fmt::format("{} does not reach revision {}: it is damaged, or an older release has run here",
                  history_name(file.first), position));
}

// ---- Writing ----

HistoryWriter& HistoryFiles::writer_for_save() {
  const std::uint64_t now_s = options_.clock_s();
  const std::uint64_t size_max =
      std::min(thresholds().history_file_bytes, bytes_max_ / kHistoryFilesMin);
  const std::lock_guard lock(mutex_);
  if (writer_ && !files_.empty() && writer_->size() < size_max &&
      writer_->blocks() < thresholds().history_file_blocks && now_s >= writer_begun_s_ &&
      now_s < writer_begun_s_ + age_max_s() / kHistoryFilesMin) {
    return *writer_;
  }
  writer_begun_s_ = now_s;
  files_.push_back({end_ + 1, 0, now_s});
  return writer_.emplace(folder_, end_ + 1, end_s_);
}

void HistoryFiles::append(const HistorySave& save, std::uint64_t free_wanted) {
  if (first() == 0) return;
  HistoryWriter& writer = writer_for_save();
  const Status status =
      writer.append(save, [&](std::uint64_t size) { return make_room(writer, size, free_wanted); });
  RKV_FAILPOINT(history_after_write);
  if (status.code() == StatusCode::kBusy) {
    drop_for_room(UINT64_MAX, free_wanted);
  } else if (!status.ok() &&
             !drop_if_removed(file_with(UINT64_MAX, false).value_or(NumberedFile()))) {
    lose(UINT64_MAX, status);
  }
  const std::lock_guard lock(mutex_);
  end_ = save.position;
  const bool has_time = !save.times.empty() && save.times.back().last == end_;
  end_s_ = has_time ? save.times.back().latest_s : options_.clock_s();
  if (!files_.empty()) files_.back() = {writer.first(), writer.size(), options_.clock_s()};
}

// The writer's file is to grow to `size`.
Status HistoryFiles::make_room(const HistoryWriter& writer, std::uint64_t size,
                               std::uint64_t free_wanted) {
  while (true) {
    const std::uint64_t saved = file_with(writer.first(), false).value_or(NumberedFile()).size;
    const std::uint64_t others = bytes() - std::min(bytes(), saved);
    const bool is_disk_full = others + size > room_on_disk(others + writer.size(), free_wanted);
    if (!is_disk_full && others + size <= bytes_max_) return {};
    if (const Position oldest = first(); oldest < writer.first()) {
      is_disk_full ? drop_for_room(oldest, free_wanted) : drop_through(oldest);
    } else if (is_disk_full) {
      return {StatusCode::kBusy, "the disk is nearly full"};
    } else {
      return {StatusCode::kOverLimit,
              "the latest changes alone exceed --history-disk-mb, or a tenth of the disk"};
    }
  }
}

// The size that the free space allows a history which has `bytes` now.
std::uint64_t HistoryFiles::room_on_disk(std::uint64_t bytes, std::uint64_t free_wanted) const {
  const std::uint64_t free = folder_.space().free;
  const std::uint64_t missing = free_wanted - std::min(free, free_wanted);
  return std::max({bytes + free - std::min(bytes + free, free_wanted),
                   free_wanted / kKeptPartOfWanted,
                   missing <= free ? missing / kKeptPartOfMissing : 0});
}

void HistoryFiles::drop_for_room(Position first, std::uint64_t free_wanted) {
  const std::uint64_t now_s = options_.clock_s();
  if (now_s >= warned_of_room_s_ && now_s < warned_of_room_s_ + kRoomWarningIntervalS) {
    return drop_through(first);
  }
  warned_of_room_s_ = now_s;
  lose(first,
       {StatusCode::kBusy, fmt::format("it must leave {} of the disk free, and {} are; make room",
                                       size_text(free_wanted), size_text(folder_.space().free))});
}

void HistoryFiles::trim(Position compacted, std::uint64_t free_wanted) {
  if (first() == 0) return;
  std::uint64_t longest_age_s = 0;
  while (const std::optional<NumberedFile> oldest = file_with(0, true)) {
    const std::optional<NumberedFile> next = file_with(oldest->first, true);
    const bool is_compacted = next && next->first <= compacted;
    const std::uint64_t age_s =
        std::max(options_.clock_s(), oldest->modified_s) - oldest->modified_s;
    longest_age_s = std::max(longest_age_s, age_s);
    const bool is_old = age_s >= age_max_s() || (next ? next->first - 1 : end()) <= expired_;
    if (is_old || bytes() > bytes_max_ || (is_compacted && !options_.keeps_compacted)) {
      drop_through(oldest->first);
    } else if (bytes() > room_on_disk(bytes(), free_wanted)) {
      drop_for_room(oldest->first, free_wanted);
    } else {
      break;
    }
  }
  room_ = std::min(bytes_max_, room_on_disk(bytes(), free_wanted));
  if (longest_age_s > age_max_s() + kOverdueMaxS) {
    lose(0, Status::unavailable(fmt::format(
                "that is {} old by the clock, so the replica was stopped or its clock has jumped",
                rough_age(longest_age_s))));
  }
  const std::array positions = {first(), std::max(first(), compacted)};
  for (std::size_t i = 0; i < positions.size(); ++i) {
    if (positions[i] == oldest_[i].first || positions[i] > end()) continue;
    const kv::TimeSpan time = time_of(positions[i]);
    const std::lock_guard lock(mutex_);
    oldest_[i] = time;
  }
}

// The old file goes before its copy gets a name, because the positions of files must not overlap.
Status HistoryFiles::purge(Position position, std::uint64_t free_wanted) {
  const std::optional<NumberedFile> file = file_with(position, false);
  if (!file) return folder_.sync();
  drop_through(file->first - 1);
  if (writer_ && writer_->first() == file->first) writer_.reset();
  const Result<NumberedFile> copy = copy_from(position, *file, free_wanted);
  const std::lock_guard no_further_pages(turnstile_);
  const std::lock_guard no_pages(pages_);
  ++generation_;
  cache_.clear();
  folder_.remove(history_name(file->first));
  Status removed = folder_.sync();
  RKV_FAILPOINT(history_before_rename);
  Status renamed = removed.ok() ? copy.status() : removed;
  const std::string unfinished = numbered_name(position, kUnfinishedEnding);
  if (renamed.ok() && first() == file->first) {
    renamed = folder_.rename(unfinished, history_name(position));
    const std::lock_guard lock(mutex_);
    files_.front() = copy.value();
  }
  folder_.remove(unfinished);
  if (!renamed.ok()) lose(position, renamed);
  return removed;
}

Result<NumberedFile> HistoryFiles::copy_from(Position position, const NumberedFile& file,
                                             std::uint64_t free_wanted) {
  HistoryReader reader(folder_, cache_, file);
  HistoryWriter writer(folder_, position, time_of(position).latest_s, kUnfinishedEnding);
  const Status status = writer.copy(reader, [&](std::uint64_t /*size*/) {
    const bool has_room = folder_.space().free >= free_wanted;
    return has_room ? Status() : Status(StatusCode::kBusy, "the disk is nearly full");
  });
  if (!status.ok()) return status;
  return NumberedFile{position, writer.size(), file.modified_s};
}

// The oldest file goes first. A crash that brings one back leaves a gap, which a read finds.
void HistoryFiles::drop_through(Position first) {
  std::vector<Position> dropped;
  {
    const std::lock_guard lock(mutex_);
    for (; !files_.empty() && files_.front().first <= first; files_.pop_front()) {
      dropped.push_back(files_.front().first);
    }
  }
  for (const Position each : dropped) folder_.remove(history_name(each));
}

// first() is read last, because drop_through() may remove the file meanwhile.
bool HistoryFiles::drop_if_removed(const NumberedFile& file) {
  if (file.size == 0) return false;
  const std::string name = history_name(file.first);
  const Result<std::string> head = folder_.read(name, 0, 1);
  if (!head.ok() || !head.value().empty() || first() > file.first) return false;
  removed_ = file.first;
  lose(file.first, Status::internal(name + " is gone"));
  return true;
}

std::string HistoryFiles::drop_removed_files() {
  const auto no_purge = lock_for_page();
  std::set<std::string> present;
  for (env::Folder::File& file : folder_.list()) present.insert(std::move(file.name));
  std::optional<NumberedFile> file = file_with(UINT64_MAX, false);
  while (file && (present.contains(history_name(file->first)) || !drop_if_removed(*file))) {
    file = file_with(file->first - 1, false);
  }
  const Position removed = removed_.exchange(0);
  return removed == 0 ? std::string() : history_name(removed);
}

void HistoryFiles::lose(Position first, const Status& why) {
  drop_through(first);
  if (!options_.warn) return;
  options_.warn(
      fmt::format("the history in {} loses its older part: {}", folder_.path(), why.reason()));
}

// ---- Reading ----

Position HistoryFiles::first() const {
  const std::lock_guard lock(mutex_);
  return !is_open_ ? 0 : files_.empty() ? end_ + 1 : files_.front().first;
}

Position HistoryFiles::end() const {
  const std::lock_guard lock(mutex_);
  return end_;
}

std::uint64_t HistoryFiles::bytes() const {
  const std::lock_guard lock(mutex_);
  std::uint64_t sum = 0;
  for (const NumberedFile& file : files_) sum += file.size;
  return sum;
}

std::uint64_t HistoryFiles::written_by_s(Position position) const {
  const std::lock_guard lock(mutex_);
  for (const kv::TimeSpan& time : oldest_) {
    if (time.first >= position) return time.latest_s;
  }
  return kv::TimeSpan::kUnknown;
}

std::shared_lock<std::shared_mutex> HistoryFiles::lock_for_page() {
  const std::lock_guard turn(turnstile_);
  return std::shared_lock(pages_);
}

// The last file that begins at or below a position, or the first one that begins after it.
std::optional<NumberedFile> HistoryFiles::file_with(Position position, bool is_after) const {
  const std::lock_guard lock(mutex_);
  const auto after = std::ranges::upper_bound(files_, position, {}, &NumberedFile::first);
  if (after == (is_after ? files_.end() : files_.begin())) return std::nullopt;
  return is_after ? *after : *std::prev(after);
}

// After an I/O error the file stays, because the error may pass. Further ones there are not logged.
bool HistoryFiles::is_read(const NumberedFile& file, const Status& status) {
  if (status.ok()) return true;
  if (first() > file.first) return false;  // it was removed meanwhile
  if (status.code() == StatusCode::kInternal) {
    if (!drop_if_removed(file)) lose(file.first, status);
  } else if (unreadable_.exchange(file.first) != file.first && options_.warn) {
    options_.warn("cannot read the history: " + status.reason());
  }
  return false;
}

// Ends when `visit` returns false. Returns false if the history lacks some of the positions.
bool HistoryFiles::visit_blocks(Position first, Position last,
                                absl::FunctionRef<bool(HistoryReader& block)> visit) {
  if (last > end()) return false;
  while (first <= last) {
    const std::optional<NumberedFile> file = file_with(first, false);
    if (!file) return false;
    HistoryReader reader(folder_, cache_, *file);
    while (reader.next_block(first)) {
      const bool is_last = reader.index().ends_save ? reader.last() >= last : reader.last() > last;
      if (!visit(reader) || is_last) return is_read(*file, reader.status());
    }
    if (!is_read(*file, reader.status())) return false;
    if (!reader.index().ends_save) {
      return is_read(*file, damage_in(folder_, history_name(file->first)));
    }
    first = reader.last() + 1;
  }
  return true;
}

bool HistoryFiles::read(Position first, Position last, const kv::Range& range, Visitor visit) {
  return visit_blocks(first, last, [&](HistoryReader& block) {
    return !block.index().may_hold(range) || block.visit_records([&](const kv::Record& record) {
      return record.position() < first || (record.position() <= last && visit(record));
    });
  });
}

bool HistoryFiles::read_value(const kv::Record& record, kv::Record::Side side, std::string& value) {
  const std::optional<kv::EntryInRange> entry = record.side(side);
  const std::optional<kv::ValuePlace> place = record.place_of(side);
  const std::optional<NumberedFile> file = file_with(record.position(), false);
  if (!entry || !place || !file) return false;
  HistoryReader reader(folder_, cache_, *file);
  return reader.read_value(*place, entry->value_size(), value) || is_read(*file, reader.status());
}

kv::TimeSpan HistoryFiles::time_of(Position position) {
  kv::TimeSpan time{position, position};
  visit_blocks(position, end(), [&](const HistoryReader& block) {
    for (const kv::TimeSpan& span : block.index().times) {
      if (span.first == 0) continue;  // of the positions before the file
      if (span.first <= position) time.earliest_s = span.earliest_s;
      if (span.last >= position) time.latest_s = span.latest_s;
      if (time.latest_s != kv::TimeSpan::kUnknown) return false;
    }
    return true;
  });
  return time;
}

// It begins with the last file whose first revision is early enough.
kv::TimeSpans HistoryFiles::find_times(const kv::TimeQuery& query) {
  const Position last = end();
  std::optional<NumberedFile> file = query.around_s == 0 ? std::nullopt : file_with(last, false);
  while (file && query.jumps.widened(time_of(file->first)).latest_s > query.around_s) {
    file = file_with(file->first - 1, false);
  }
  kv::TimeFinder finder(query, last);
  const auto add = [&finder](const kv::TimeSpan& span) { return finder.add(span); };
  visit_blocks(
      std::max(query.from, file ? file->first : first()), last,
      [&](const HistoryReader& block) { return std::ranges::all_of(block.index().times, add); });
  return finder.finish();
}

}  // namespace rkv::storage
