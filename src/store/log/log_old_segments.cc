// The part of SegmentedLog that keeps freed segments in the folder of old ones, and reads the log
// for other replicas.

#include <memory>
#include <utility>

#include "base/check.h"
#include "store/log/log_search.h"
#include "store/log/segmented_log.h"

namespace rkv::storage {
namespace {

// Old segments leave this many times Options::reserve free, so they go well before writes stop.
constexpr std::uint64_t kReservesBesideOld = 4;

}  // namespace

// Old segments are of use only if they run into the live log without a gap and without damage. An
// older release leaves a gap, because it removes the segments that it frees.
void SegmentedLog::take_over_old(const std::vector<SegmentNumber>& found) {
  if (!damage_.empty()) first_kept_segment_ = first_own_segment_;
  if (found.empty()) return;
  const bool is_whole = damage_.empty() && !files_.empty() &&
                        found.back() + 1 == files_.begin()->first &&
                        found.back() + 1 == found.front() + found.size();
  for (const SegmentNumber segment : found) {
    if (is_whole) {
      old_files_[segment].size = options_.segment_size;
    } else {
      tasks_.push_back({FileTask::Kind::kRemoveOld, segment});
    }
  }
  if (is_whole) old_limits_.bytes = UINT64_MAX;  // until keep_old() tells more
}

void SegmentedLog::keep_old(const OldLimits& limits) {
  old_limits_ = limits;
  if (has_too_many_old()) do_next_task();
}

bool SegmentedLog::has_room_for_old() {
  const std::uint64_t planned = options_.planned_by_others ? options_.planned_by_others() : 0;
  return has_free(kReservesBesideOld * options_.reserve + planned + old_limits_.free_bytes);
}

// Once there are old segments, each freed one must follow them, or there would be a gap.
bool SegmentedLog::is_kept_as_old(SegmentNumber segment) {
  if (!old_files_.empty()) return true;
  return old_limits_.bytes > 0 && segment >= first_kept_segment_ && has_room_for_old();
}

bool SegmentedLog::has_too_many_old() {
  if (old_files_.empty()) return false;
  const std::uint64_t without_oldest = (old_files_.size() - 1) * options_.segment_size;
  return without_oldest >= old_limits_.bytes || !has_room_for_old();
}

void SegmentedLog::move_to_old(SegmentNumber segment) {
  disk_.rename(segment_name(segment), old_segment_name(segment), guarded([this, segment] {
                 old_files_.insert(files_.extract(segment));
                 finish_task();
               }));
}

void SegmentedLog::read_settled(const SettledWanted& wanted, SettledDone done) {
  RKV_CHECK(wanted.first <= wanted.last && wanted.settled_by != nullptr, "some slots are wanted");
  if (failed_ || sequence_ == 0) return done({});
  const LogExtent extent{
      options_.identity, (old_files_.empty() ? files_ : old_files_).begin()->first,
      durable_segment_, durable_end_sector_, options_.segment_size / kSectorSize};
  const auto records = std::make_shared<std::vector<LogRecord>>();
  disk_.read_aside(
      [&disk = disk_, extent, wanted, records] { *records = find_settled(disk, extent, wanted); },
      guarded([records, done = std::move(done)] { done(std::move(*records)); }));
}

}  // namespace rkv::storage
