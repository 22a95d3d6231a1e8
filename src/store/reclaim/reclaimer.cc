#include "store/reclaim/reclaimer.h"

#include <rocksdb/convenience.h>
#include <rocksdb/db.h>

#include <algorithm>
#include <utility>

#include "base/thresholds.h"
#include "store/reclaim/reclaim_pass.h"
#include "store/reclaim/shadow_filter.h"
#include "store/reclaim/small_tables.h"

namespace rkv::storage {
namespace {

// The bytes that it may write for each one that it frees.
constexpr std::uint64_t kWritesPerGain = 4;
constexpr std::uint64_t kWritesPerGainWhenFull = 32;
// A pass may end when this part of its garbage is left.
constexpr std::uint64_t kPartLeftByPass = 16;
constexpr int kPauseAfterStep = 3;  // times the time of a step in the background
constexpr std::chrono::milliseconds kReclaimPauseMin{10};
constexpr std::chrono::seconds kRestAfterDeletes{2};

// A start does not know what was deleted before it. Each delete in the tables probably shadows a
// record of the mean size. RocksDB has counted the records of only some tables by then.
std::uint64_t garbage_of_deletes(const FileLayout& files, std::uint64_t held_bytes) {
  std::uint64_t deletes = 0;
  std::uint64_t puts = 1;
  std::uint64_t counted_bytes = 1;
  for (const TableFile& table : files.tables) {
    deletes += table.deletes;
    puts += table.records - table.deletes;
    if (table.records > 0) counted_bytes += table.bytes;
  }
  puts *= std::max<std::uint64_t>(files.table_bytes() / counted_bytes, 1);
  return held_bytes / puts * std::min(deletes, puts);
}

}  // namespace

std::uint64_t unflushed_bytes(rocksdb::DB& database) {
  std::uint64_t bytes = 0;
  return database.GetIntProperty(rocksdb::DB::Properties::kCurSizeAllMemTables, &bytes) ? bytes : 0;
}

Reclaimer::Reclaimer(rocksdb::DB& database, DiskSpace& space)
    : database_(database), space_(space) {}

Reclaimer::~Reclaimer() { rocksdb::CancelAllBackgroundWork(&database_); }

// ---- When and where the steps run ----

std::chrono::milliseconds Reclaimer::pause() const {
  const Clock::time_point next = next_step_;
  if (next == Clock::time_point::max()) return kReclaimPauseMin;
  return std::clamp(std::chrono::ceil<std::chrono::milliseconds>(next - Clock::now()),
                    kReclaimPauseMin, kInterval);
}

void Reclaimer::step(std::uint64_t state_bytes) {
  if (state_bytes < state_bytes_) {
    deleted_bytes_ += state_bytes_ - state_bytes;
    has_shrunk_ = has_shrunk_ || deleted_bytes_ >= thresholds().reclaimed_bytes_min;
    idle_at_bytes_ = 0;
  }
  if (state_bytes != state_bytes_) {
    const bool shrinks = state_bytes + thresholds().reclaimed_bytes_min <= state_bytes_;
    shrinks_until_ = shrinks ? Clock::now() + kRestAfterDeletes : Clock::time_point();
  }
  state_bytes_ = state_bytes;
  if (Clock::now() < next_step_.load()) return;
  next_step_ = Clock::now() + kInterval;
  space_.fix_copied_share(std::nullopt);
  space_.is_nearly_full() ? step_in_turn() : step_in_background();
}

void Reclaimer::clear_tombstones(kv::Range littered) {
  if (littered_.size() == kLitteredMax) return;
  littered_.emplace_back(std::move(littered), database_.GetLatestSequenceNumber());
  idle_at_bytes_ = 0;
}

std::optional<Status> Reclaimer::defragment() {
  std::optional<Status> outcome = defrag_ ? defrag_->outcome() : std::nullopt;
  if (outcome) {
    defrag_.reset();
  } else if (!defrag_) {
    if (!flush()) return Status(StatusCode::kOverLimit, "its disk is full");
    defrag_.emplace(database_);
  }
  return outcome;
}

// The flush frees the write-ahead log, so it may use a part of the floor meanwhile. False: it has
// no room, or has failed.
bool Reclaimer::flush() {
  if (space_.free_bytes() < unflushed_bytes(database_) + DiskSpace::kFloor / 4) return false;
  space_.bound_compactions(database_);
  // RocksDB reports a failed disk to its listener as well.
  if (!database_.Flush({}).ok()) return false;
  merge_small_tables(database_);
  return true;
}

// It keeps the write-ahead log short, because a start must write its content again.
void Reclaimer::step_in_turn() {
  if (unflushed_bytes(database_) >= kSmallTablesMax / 2 && !flush()) return;
  begin_pass_if_due(true);
  if (!pick(space_.room(), true) || !database_.PauseBackgroundWork().ok()) return;
  for (const auto end = Clock::now() + kInterval; Clock::now() < end && space_.is_nearly_full();) {
    const std::optional<Compaction> next = pick(space_.room(), true);
    if (!next) break;
    space_.lift_bound(database_, next->copied_share);
    if (!run(*next)) break;
  }
  space_.bound_compactions(database_);
  database_.ContinueBackgroundWork().PermitUncheckedError();  // fails only without a pause
  next_step_ = Clock::now() + kInterval;
}

// A step leaves half of the room to the writes that go on meanwhile. It waits for the end of a
// large delete, because it would copy the keys that are deleted next.
void Reclaimer::step_in_background() {
  const std::uint64_t file_bytes = space_.file_bytes();
  if ((file_bytes == idle_at_bytes_ && !defrag_) || Clock::now() < shrinks_until_) return;
  begin_pass_if_due(false);
  const bool has_pass = pass_ != nullptr;
  const std::uint64_t reserve = space_.reserve();
  std::optional<Compaction> next =
      pick((std::max(space_.free_bytes(), reserve) - reserve) / 2, false);
  if (!has_pass && last_file_ == 0 && littered_.empty()) idle_at_bytes_ = file_bytes;
  if (!next) return;
  space_.fix_copied_share(next->copied_share);
  space_.bound_compactions(database_);
  next_step_ = Clock::time_point::max();
  thread_.run([this, compaction = std::move(*next)] {
    const Clock::time_point begun = Clock::now();
    const Clock::duration least = run(compaction) ? Clock::duration() : kInterval;
    const Clock::time_point now = Clock::now();
    next_step_ = now + std::max((now - begun) * kPauseAfterStep, least);
  });
}

// It fails if RocksDB itself is compacting one of the tables.
bool Reclaimer::run(const Compaction& compaction) {
  std::optional<ShadowFilter> filter;
  if (compaction.prunes) filter.emplace(database_, pass_->snapshot());
  rocksdb::CompactionOptions options;
  options.compression = rocksdb::kDisableCompressionOption;  // that of the database
  if (compaction.level > 0) {
    options.output_file_size_limit = thresholds().table_bytes << (compaction.level - 1);
  }
  return database_.CompactFiles(options, compaction.tables, compaction.level).ok();
}

// ---- What they do ----

// Garbage that merges have found among large values does not count. Otherwise a copy of values
// would lower the excess, and as many bytes of later deletes would go unnoticed.
std::uint64_t Reclaimer::estimate_garbage(const FileLayout& files) {
  const std::uint64_t held =
      files.table_bytes() + files.live_value_bytes() + unflushed_bytes(database_);
  const auto excess = static_cast<std::int64_t>(held - state_bytes_);
  if (!least_excess_) {
    deleted_bytes_ = std::max(
        {deleted_bytes_, held - std::min(held, state_bytes_), garbage_of_deletes(files, held)});
    least_excess_ = excess - static_cast<std::int64_t>(deleted_bytes_);
  }
  least_excess_ = std::min(*least_excess_, excess);
  const auto garbage = static_cast<std::uint64_t>(excess - *least_excess_);
  deleted_bytes_ = std::min(deleted_bytes_, garbage);
  return garbage;
}

// With room, RocksDB's own compactions keep up with overwrites, so only deletes count. Without,
// an operator waits for the room of each delete, so a pass begins anew for it.
void Reclaimer::begin_pass_if_due(bool is_nearly_full) {
  const FileLayout files = FileLayout::of(database_);
  const std::uint64_t garbage = estimate_garbage(files);
  const bool is_due =
      !is_nearly_full ? pass_ == nullptr && is_worth(deleted_bytes_, state_bytes_, kWritesPerGain)
                      : deleted_bytes_ >= thresholds().reclaimed_bytes_min ||
                            (pass_ == nullptr &&
                             is_worth(garbage, files.table_bytes(), kWritesPerGainWhenFull));
  if (!is_due || !flush()) return;
  pass_ = std::make_unique<ReclaimPass>(database_);
  garbage_before_pass_ = garbage;
  deleted_bytes_ = 0;
}

std::optional<Compaction> Reclaimer::pick(std::uint64_t room, bool is_nearly_full) {
  const FileLayout files = FileLayout::of(database_);
  std::optional<Compaction> next = defrag_ ? defrag_->next(files, room) : std::nullopt;
  if (next || (pass_ != nullptr && pass_->must_wait())) return next;
  if (pass_ != nullptr) next = pick_for_tables(files, room, is_nearly_full);
  if (!next && !is_nearly_full) next = pick_for_readers(files, room);
  return next ? next : pick_for_values(files, room, is_nearly_full);
}

std::optional<Compaction> Reclaimer::pick_for_readers(const FileLayout& files, std::uint64_t room) {
  for (; !littered_.empty(); littered_.pop_front()) {
    const auto& [range, sequence] = littered_.front();
    if (std::optional<Compaction> next = pick_merge(files, sequence, room, &range)) return next;
  }
  return std::nullopt;
}

// Ends the pass if it returns nothing.
std::optional<Compaction> Reclaimer::pick_for_tables(const FileLayout& files, std::uint64_t room,
                                                     bool is_nearly_full) {
  const std::uint64_t garbage = estimate_garbage(files);
  const std::uint64_t left = garbage - deleted_bytes_;
  if (is_nearly_full || left > garbage_before_pass_ / kPartLeftByPass) {
    if (std::optional<Compaction> next = pass_->next(files, room)) return next;
  }
  // The tables that were skipped may fit into the room that the others have made.
  if (pass_->has_skipped() && left + thresholds().reclaimed_bytes_min <= garbage_before_pass_) {
    deleted_bytes_ += left;
  } else {
    *least_excess_ += static_cast<std::int64_t>(left);
  }
  pass_.reset();
  has_shrunk_ = true;
  return std::nullopt;
}

// With little room, a copy makes many small files itself. So only twice as many are too many.
std::optional<Compaction> Reclaimer::pick_for_values(const FileLayout& files, std::uint64_t room,
                                                     bool is_nearly_full) {
  if (last_file_ != 0 && (files.values.empty() || files.values.front().number > last_file_)) {
    last_file_ = 0;
    files_after_copy_ = files.values.size();
  }
  files_after_copy_ = std::min(files_after_copy_, files.values.size());
  if (last_file_ == 0 &&
      files.values.size() > std::max(value_files_max(files), 2 * files_after_copy_)) {
    last_file_ = files.values.back().number;
  }
  if (last_file_ == 0 && (is_nearly_full || has_shrunk_)) {
    last_file_ =
        last_file_to_copy(files, room, is_nearly_full ? kWritesPerGainWhenFull : kWritesPerGain);
    has_shrunk_ = last_file_ == 0;
  }
  return pick_copy(files, last_file_, room);
}

}  // namespace rkv::storage
