#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/limits.h"
#include "base/time.h"
#include "model/kv/entry.h"
#include "model/kv/range.h"

namespace rkv::kv {

// A page of the far past may read the whole history on disk. So it waits in a lane of its own.
enum PageLane : std::size_t { kPresentLane, kPastLane, kPageLanes };

// The pages of a lane that a store reads from disk at once, besides the one of a write. A request
// that waited for a thread would become too old.
constexpr std::size_t kDiskPagesAtOnce = 2;

// A request for a page of a range of keys.
struct Scan {
  std::string first;     // empty: from the first key on
  std::string end;       // exclusive; empty: to the last key
  bool reverse = false;  // from the end to the first
  RangeWhat what = RangeWhat::kEntries;
  std::size_t entries_max = kEntriesMax;  // at least 1; also limits keys that are only counted
  // Bytes of keys and values; the first entry is taken even if it is larger. Not used with kCount.
  std::size_t size_max = kPageSizeMax;
  Position at = 0;  // the state to read, which a pin() must have kept; 0: the present one
  // The number of the listing of that state to which the page belongs (replica::Listings). A store
  // ignores it.
  std::uint32_t listing = 0;
  // Only for a store that lists shard by shard, and not in the order of the keys: `last` and
  // `next_shard` of the page before. Then `first` and `end` are those of the whole range.
  std::string behind = {};
  std::uint32_t shard = 0;
  Position as_of = 0;  // not 0: read the state at this position from the history; `at` is 0
  // It finds the keys that the next write may remove, with kKeys and forward. It waits for no
  // other page. There is one such scan at a time.
  bool is_for_write = false;
  // With kCount, forward: the page covers the whole range, beyond entries_max. A store that has not
  // built its counts yet covers less.
  bool counts_all = false;
  std::size_t counted_bytes_max = SIZE_MAX;  // takes the place of size_max with kCount
  bool reads_compacted = false;              // with as_of: see Coordination::floor()

  Range range() const { return {first, end}; }
  // Also true for a key of the greatest length, whose range is shortened.
  bool is_of_one_key() const;
};

// The order in which a scan meets the keys.
struct KeyOrder {
  bool reverse = false;
  bool operator()(std::string_view one, std::string_view other) const {
    return reverse ? other < one : one < other;
  }
};

struct ScannedEntry {
  std::string key;
  std::string value;  // empty with kKeys, unless the scan is for a write
  std::uint64_t version = 0;
  Position created = 0;
  Position modified = 0;
  LeaseId lease = 0;
  std::size_t missing_bytes = 0;  // only for a write: as in EntryInRange

  EntryInRange view() const {
    return {key, value, version, created, modified, lease, missing_bytes};
  }
  bool operator==(const ScannedEntry&) const = default;
  // Encoded as kv_range_entry in kv.x.
  static void fields(auto& io, auto& it) {
    io(xdr::bytes(it.key, kLargeBounds.key_size), xdr::bytes(it.value, kLargeBounds.value_size),
       it.version, it.created, it.modified);
  }
};

struct ScanPage {
  std::vector<ScannedEntry> entries;  // in the requested order; none with kCount
  std::uint64_t count = 0;            // the keys that the page covers
  std::string last;                   // the key where the page ends; meaningless without `more`
  // There are more keys of the range after this page. If it ended early, after many skipped keys
  // or much reading from disk, there may be none, and the page can be empty.
  bool more = false;
  bool gone = false;          // the state is not kept any more: the page has nothing else
  Position position = 0;      // of the state that was read
  std::uint32_t listing = 0;  // Scan::listing of the next page; not set by a store
  // Not 0: the page ends before this shard (see Scan::shard), and `last` is empty.
  std::uint32_t next_shard = 0;
  // With Scan::as_of: the last position that was applied, and Coordination::oldest().
  Position present = 0;
  Position oldest = 0;
  // The processor time of the thread that read it from disk; 0: none did.
  Duration reader_time = {};
  std::uint64_t bytes = 0;       // of the keys that the page covers, and of their values
  std::vector<Range> gaps = {};  // for the store: see KeyGaps
};

// The rest of a range after a page that has `more`.
Scan rest_of(const Scan& scan, const ScanPage& page);

// Reads ranges of one state.
class EntryCursor {
 public:
  virtual ~EntryCursor() = default;
  // Begins a range.
  virtual void seek(const Range& range, bool reverse) = 0;
  // Returns its next entry, and null at the end. The entry is valid until the next call.
  virtual const EntryInRange* next() = 0;
  // How many deleted keys it has passed since the last call.
  virtual std::size_t take_tombstones() { return 0; }
};

// The cursor of a sorted container. `View` makes an EntryInRange of an element. `Prefetch` gets an
// element a few steps before it is viewed. Valid until the container changes.
template <typename Entries, typename View, typename Prefetch = std::identity>
class SortedCursor final : public EntryCursor {
 public:
  SortedCursor(const Entries& entries, View view, Prefetch prefetch = {})
      : entries_(entries), view_(std::move(view)), prefetch_(std::move(prefetch)) {}

  void seek(const Range& range, bool reverse) override {
    next_ = entries_.lower_bound(std::string_view(range.first));
    end_ = range.end.empty() ? entries_.end() : entries_.lower_bound(std::string_view(range.end));
    if (range.is_empty()) end_ = next_;
    reverse_ = reverse;
    ahead_ = reverse ? end_ : next_;
    for (int step = 0; step < kStepsAhead; ++step) look_ahead();
  }
  const EntryInRange* next() override {
    if (next_ == end_) return nullptr;
    look_ahead();
    current_ = reverse_ ? view_(*--end_) : view_(*next_++);
    return &current_;
  }

 private:
  static constexpr int kStepsAhead = 12;

  void look_ahead() {
    if (ahead_ != (reverse_ ? next_ : end_)) (void)prefetch_(reverse_ ? *--ahead_ : *ahead_++);
  }

  const Entries& entries_;
  typename Entries::const_iterator next_;
  typename Entries::const_iterator end_;
  typename Entries::const_iterator ahead_;
  bool reverse_ = false;
  const View view_;
  const Prefetch prefetch_;
  EntryInRange current_;
};

}  // namespace rkv::kv
