#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/limits.h"
#include "base/time.h"
#include "model/kv/entry.h"
#include "model/kv/range.h"

namespace rkv::kv {

// The types of WATCH that client and service share.

constexpr Duration kWatchWaitMax = seconds(20);

// A change of a key.
struct Event {
  Position position = 0;
  std::string key;
  std::optional<Entry> entry;     // nothing: the key was removed
  std::optional<Entry> previous;  // if it was wanted and the key existed
  // The bytes of the two values, as far as a Review has left them out.
  std::uint32_t missing_bytes = 0;
  std::uint32_t previous_missing_bytes = 0;
  std::uint8_t step = 0;  // if it was wanted: see kv_watch_ok_extension in kv.x

  // The bytes of its key and values.
  std::size_t size() const {
    return key.size() + (entry ? entry->value.size() : 0) + (previous ? previous->value.size() : 0);
  }
  bool operator==(const Event&) const = default;
};

// Asks for past changes without their values; kv_watch_review in kv.x.
struct Review {
  Position last = 0;
  Position values_below = 0;    // a previous entry has its value if that is of a lower position
  bool is_of_replaced = false;  // only changes with such an entry are wanted
};

// Asks for the changes of a range; kv_watch_args in kv.x.
struct EventQuery {
  Range range;
  Position from = 0;
  std::uint32_t skip = 0;               // events of that position that are not wanted
  std::size_t size_max = kPageSizeMax;  // bytes of keys and values; the first event may have more
  bool wants_previous = false;
  bool wants_puts = true;
  bool wants_dels = true;
  std::optional<Review> review = {};
  bool reads_compacted = false;  // only the server sets it: see Coordination::floor()
  bool wants_steps = false;      // not with a review
};

// All events of a query up to below `next`, and `next_skip` events of that position.
struct EventPage {
  std::vector<Event> events;
  Position next = 0;
  std::uint32_t next_skip = 0;
  Position position = 0;  // the last one that was applied
  // 0, unless the history no longer reaches back to the query's `from`. Then this is the first
  // position of the history, and the page has no events.
  Position oldest = 0;
  bool is_on_disk = false;  // the page has nothing else: see Store::events()
  std::size_t work = 0;     // the bytes of memory that were read to make the page, roughly
};

}  // namespace rkv::kv
