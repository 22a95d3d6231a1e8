#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string_view>
#include <vector>

#include "base/function_ref.h"
#include "base/ids.h"
#include "kv/entry.h"
#include "kv/event.h"
#include "kv/scan.h"

namespace rkv::kv {

// The latest changes of a store, in memory: for each one the entry that it replaced. Together with
// the present entries they give every event, and the state at every position, since first(). Whole
// positions are dropped, oldest first, when the memory is over its limit. For one thread.
//
// No index by key is needed. The `modified` of a replaced entry is the position of the key's
// previous record, which gets a link to the new one. The entry that a put wrote is then the one
// that the linked record replaced, or the present one if there is no link. Each link costs cache
// misses. So links are set for many records together, whose misses overlap.
class UndoLog {
 public:
  // One call of events() ends at the first position after this many records.
  static constexpr std::size_t kRecordsPerPageMax = 50'000;

  // Keeps nothing until set_limit().
  explicit UndoLog(Position applied) : first_(applied + 1), next_(first_) {}
  void set_limit(std::size_t bytes_max);

  // Each position is begin(), add() for each change in the order of the keys, and end(). After a
  // gap in the positions, all earlier ones are dropped. `before` is null if the key did not exist.
  void begin(Position position);
  void add(std::string_view key, const EntryInRange* before, bool is_put);
  void end();
  // Drops the positions below this one.
  void drop_below(Position position);

  bool is_on() const { return bytes_max_ != 0; }
  // The first position whose changes are all kept; above the last one if there is none.
  Position first() const { return first_; }
  std::size_t bytes() const;

  // Copies the present entry of a key; false if there is none.
  using FindPresent = FunctionRef<bool(std::string_view key, Entry& entry)>;
  // `query.from` must be at least first().
  EventPage events(const EventQuery& query, FindPresent find) const;
  // A page of the state at Scan::as_of, which must be at least first() - 1. `next` returns the
  // present entries of the range. Reads all later records once.
  ScanPage scan(const Scan& scan, NextEntry next) const;

 private:
  struct Record;
  struct Chunk {
    std::unique_ptr<char[]> bytes;
    std::size_t size = 0;
    std::size_t used = 0;
    Position last = 0;  // of its last record
  };

  void* allocate(std::size_t size);
  void drop_first();
  // The index in records_ of the first record at or after a position, from first() on.
  std::size_t index_of(Position position) const;
  Record* find_record(Position position, std::string_view key) const;
  void link_new() const;
  static Event event_of(const Record& record, bool wants_previous, FindPresent find);
  std::vector<const Record*> replaced_since(const Scan& scan) const;

  std::size_t bytes_max_ = 0;
  std::size_t chunk_size_ = 0;
  Position first_;
  Position next_;  // after the last position that was begun
  std::deque<Chunk> chunks_;
  Chunk spare_;  // the last one that was dropped, to be used again
  std::size_t chunk_bytes_ = 0;
  std::deque<Record*> records_;
  std::uint64_t dropped_ = 0;         // records before records_
  std::deque<std::uint64_t> starts_;  // for each position from first_ on: the records before it
  mutable std::uint64_t linked_ = 0;  // the records that link_new() has seen, with dropped ones
};

}  // namespace rkv::kv
