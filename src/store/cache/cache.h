#pragma once

#include <absl/functional/function_ref.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "model/kv/changes.h"
#include "model/kv/scan.h"
#include "store/cache/store.h"
#include "store/cache/table.h"

namespace rkv::kv {

// Shares of the cache's memory, in eighths.
constexpr std::size_t kWarmValueEighths = 7;    // a start and a warm-up add values up to here
constexpr std::size_t kHeadEighthsMax = 6;      // if the keys need more, they leave the cache too
constexpr std::size_t kWarmUpEighths = 5;       // the first warm-up begins if the keys need no more
constexpr std::size_t kWarmUpAgainEighths = 3;  // the same for a later one
constexpr std::size_t eighths_of(std::size_t bytes, std::size_t count) { return bytes / 8 * count; }

// The entries of a state that are in memory. It gives up values first, and keys only when they do
// not fit either. For one thread.
//
// 1. A key that has changed since the last save stays in memory, also a removed one. So the disk is
//    right about every key that the cache does not know.
// 2. A key that is being loaded is held: what the cache learns of it stays. So a read that comes
//    back after a change of its key finds the newer entry, and is dropped.
// 3. While the cache is complete, a key without a row does not exist.
class Cache {
 public:
  // Begins to read a key from disk. take() must follow, in a later turn.
  using Read = std::function<void(const std::string& key)>;

  // `table` has entries of the state at `saved`. Without `read` it must be complete, and stays so.
  Cache(Table table, bool is_complete, Position saved, Read read)
      : table_(std::move(table)),
        read_(std::move(read)),
        saved_(saved),
        is_complete_(is_complete) {}

  const Table& table() const { return table_; }
  bool is_complete() const { return is_complete_; }
  bool is_filling() const { return is_filling_; }
  std::uint64_t reads() const { return reads_; }

  // As those of Store.
  Found find(std::string_view key) const;
  void load(Store::Wanted wanted, std::move_only_function<void()> done);
  // The entry that the disk had at some moment since the read began.
  void take(const std::string& key, const std::optional<Entry>& entry);
  // Takes all present entries of a range, perhaps without their values. find() knows their keys
  // until release_ranges(). A range that goes on from the last one is joined with it.
  struct HeldRange {
    Range range;
    std::size_t keys = 0;
  };
  void hold(const Range& range, const std::vector<ScannedEntry>& entries);
  const std::vector<HeldRange>& held_ranges() const { return held_ranges_; }
  bool is_in_held_range(std::string_view key) const;
  void release_ranges() { held_ranges_.clear(); }

  // Makes a change. `note` sees the entry before it; null if the cache has none.
  void change(const Change& change, Position position,
              absl::FunctionRef<void(const EntryInRange* before)> note);
  void saved(Position position);
  // Does a bounded amount of work to stay within these bytes.
  void evict(std::size_t bytes_max);

  // A pass over all keys makes the cache complete. It ends early if a row must go. Each page of it
  // is begin_page() before it is read, and fill() with its entries.
  void begin_fill() { is_filling_ = true; }
  void begin_page() { is_page_under_way_ = true; }
  void fill(const ScanPage& page, std::size_t bytes_max);

 private:
  struct Load {
    Store::Wanted wanted;
    std::move_only_function<void()> done;
    std::size_t unread = 0;       // keys that it waits for
    std::size_t held_values = 0;  // it holds the values of this many of its first keys
  };
  using LoadPointer = std::shared_ptr<Load>;
  struct Hold {
    std::size_t loads = 0;
    std::size_t value_loads = 0;
    bool is_missing = false;           // unless there is a row
    Position read_for = 0;             // `modified` of the head whose value is being read
    std::vector<LoadPointer> waiting;  // not empty: a read is under way
  };

  void advance(const LoadPointer& load);
  void wait_for_missing(const LoadPointer& load);
  bool hold_values(const LoadPointer& load);
  void wait_for(const LoadPointer& load, const std::string& key, const Found& found);
  void finish(const LoadPointer& load);
  void release(std::string_view key);
  void give_turn();
  void begin_reads();
  void end_wait(Hold& hold);
  void note_missing(const std::string& key, Position position);
  void forget_missing(std::size_t count);
  void forget_note(const std::string& key);
  Table::Verdict judge(const EntryInRange& entry) const;

  Table table_;
  const Read read_;
  Position saved_;
  bool is_complete_;
  bool is_filling_ = false;
  bool is_page_under_way_ = false;
  // Keys that do not exist. Each refers to its latest note in one of the next two queues.
  std::set<std::string_view> missing_;
  std::deque<std::pair<Position, std::string>> removed_;  // in the order of their positions
  std::deque<std::string> not_found_;                     // by the latest reads
  std::size_t not_found_max_ = 0;
  std::map<std::string, Hold, std::less<>> holds_;  // bounded by the calls that wait
  std::vector<HeldRange> held_ranges_;              // bounded by the steps of a command
  std::deque<std::string> reads_for_writes_;        // have not begun; these go first
  std::deque<std::string> other_reads_;
  std::size_t reads_under_way_ = 0;
  std::uint64_t reads_ = 0;
  // Reads of many bytes take turns. The first one has its turn. A write waits for none of them.
  std::deque<LoadPointer> long_loads_;
  std::size_t turns_to_give_ = 0;  // not 0: give_turn() is on the stack
  std::size_t fruitless_ = 0;      // rows that were visited since one has freed memory
  std::size_t stuck_at_ = 0;       // the memory when no row could free any; 0 after a save
};

}  // namespace rkv::kv
