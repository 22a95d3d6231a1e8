#include "store/rocks/rocks_snapshots.h"

#include <rocksdb/db.h>
#include <rocksdb/perf_context.h>
#include <rocksdb/snapshot.h>

#include <string>
#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "base/thresholds.h"
#include "store/files/format.h"
#include "store/rocks/rocks_failure.h"
#include "store/rocks/rocks_options.h"

namespace rkv::storage {
namespace {

std::string entry_key(std::string_view key) { return std::string(1, kEntryPrefix).append(key); }

// Where the entries of a range begin and end in the database.
struct Bounds {
  explicit Bounds(const kv::Range& range)
      : first(entry_key(range.first)),
        end(range.end.empty() ? std::string(1, kEntryPrefix + 1) : entry_key(range.end)),
        first_slice(first),
        end_slice(end) {}
  Bounds(const Bounds&) = delete;
  Bounds& operator=(const Bounds&) = delete;

  const std::string first;
  const std::string end;
  const rocksdb::Slice first_slice;
  const rocksdb::Slice end_slice;
};

Status unreadable(const rocksdb::Status& status) { return failure_of("cannot read", status); }

// After a failure it returns no more entries.
class RocksCursor final : public kv::EntryCursor {
 public:
  RocksCursor(rocksdb::DB& database, rocksdb::ReadOptions options)
      : database_(database), options_(std::move(options)) {
    rocksdb::SetPerfLevel(rocksdb::PerfLevel::kEnableCount);
  }

  void seek(const kv::Range& range, bool reverse) override {
    records_.reset();
    const Bounds& bounds = bounds_.emplace(range);
    options_.iterate_lower_bound = &bounds.first_slice;
    options_.iterate_upper_bound = &bounds.end_slice;
    records_.reset(database_.NewIterator(options_));
    reverse_ = reverse;
    has_begun_ = false;
    passed_at_seek_ = passed_;
  }

  const kv::EntryInRange* next() override {
    if (!failure_.ok()) return nullptr;
    if (std::exchange(has_begun_, true)) {
      reverse_ ? records_->Prev() : records_->Next();
    } else {
      reverse_ ? records_->SeekToLast() : records_->SeekToFirst();
    }
    if (passed_ - passed_at_seek_ >= thresholds().merged_tombstones) note_littered();
    if (!records_->Valid()) {
      if (!records_->status().ok()) failure_ = unreadable(records_->status());
      return nullptr;
    }
    const std::string_view key = records_->key().ToStringView().substr(1);
    const Result<kv::EntryInRange> entry = decode_entry(key, records_->value().ToStringView());
    if (entry.ok()) return &(entry_ = entry.value());
    failure_ = bad_record("key " + printable(key), entry.status());
    return nullptr;
  }
  std::size_t take_tombstones() override { return passed_ - std::exchange(taken_, passed_); }
  const Status& status() const { return failure_; }
  const std::optional<kv::Range>& littered() const { return littered_; }

 private:
  void note_littered() {
    kv::Range& range = littered_.emplace(kv::Range{options_.iterate_lower_bound->ToString(),
                                                   options_.iterate_upper_bound->ToString()});
    if (records_->Valid()) (reverse_ ? range.first : range.end) = records_->key().ToString();
  }

  rocksdb::DB& database_;
  rocksdb::ReadOptions options_;
  std::optional<Bounds> bounds_;
  std::unique_ptr<rocksdb::Iterator> records_;  // refers to bounds_
  bool reverse_ = false;
  bool has_begun_ = false;
  kv::EntryInRange entry_;
  Status failure_;
  // The tombstones that this thread has ever passed.
  const std::uint64_t& passed_ = rocksdb::get_perf_context()->internal_delete_skipped_count;
  std::uint64_t passed_at_seek_ = passed_;
  std::uint64_t taken_ = passed_;
  std::optional<kv::Range> littered_;
};

}  // namespace

void RocksSnapshots::keep(Position at) {
  Snapshot snapshot = std::make_shared<rocksdb::ManagedSnapshot>(&database_);
  const std::lock_guard lock(mutex_);
  snapshots_[at] = std::move(snapshot);
}

// The end of a snapshot waits for RocksDB, so it must not hold the mutex.
void RocksSnapshots::drop(Position at) {
  Snapshot dropped;
  const std::lock_guard lock(mutex_);
  const auto found = snapshots_.find(at);
  if (found == snapshots_.end()) return;
  dropped = std::move(found->second);
  snapshots_.erase(found);
}

void RocksSnapshots::drop_all() {
  std::map<Position, Snapshot> dropped;
  const std::lock_guard lock(mutex_);
  dropped.swap(snapshots_);
}

RocksSnapshots::Snapshot RocksSnapshots::find(Position at) const {
  const std::lock_guard lock(mutex_);
  const auto found = snapshots_.find(at);
  return found == snapshots_.end() ? nullptr : found->second;
}

// The writer keeps a state before it writes beyond it. So the present state is taken first.
Result<std::optional<kv::ScanPage>> RocksSnapshots::read_page(const kv::PageRequest& request,
                                                              kv::SavedHistory& history) {
  rocksdb::ManagedSnapshot present(&database_);
  const Snapshot kept = find(request.listed());
  rocksdb::ReadOptions options = scan_options();
  options.snapshot = (kept != nullptr ? *kept : present).snapshot();
  std::string position;
  const rocksdb::Status found = database_.Get(options, metadata_key(kPositionName), &position);
  if (!found.ok() && !found.IsNotFound()) return unreadable(found);
  RocksCursor cursor(database_, options);
  std::optional<kv::ScanPage> page =
      kv::read_page(request, decode_number(position).value_or(0), cursor, history);
  if (!cursor.status().ok()) return cursor.status();
  const std::lock_guard lock(mutex_);
  if (cursor.littered()) littered_ = cursor.littered();
  return page;
}

std::optional<kv::Range> RocksSnapshots::take_littered() {
  const std::lock_guard lock(mutex_);
  return std::exchange(littered_, std::nullopt);
}

}  // namespace rkv::storage
