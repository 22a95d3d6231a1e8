#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/function_ref.h"
#include "base/ids.h"
#include "kv/records.h"
#include "kv/scan.h"

namespace rkv::kv {

// Makes a page of the state at one position from a base, which is the state at another position,
// and from the records between the two. It takes their new entries if the base is older, and their
// replaced ones if it is newer. It keeps only as many records as one page can use.
class Overlay {
 public:
  // `scan` must outlive the object.
  Overlay(const Scan& scan, Position wanted, Position base);

  // Takes records in the order of their positions, and ignores those that it does not need. Unless
  // it `copies`, their bytes must outlive the object.
  void add(std::string_view records, bool copies = false);
  // `next` returns the entries of the base. The page ends early after `read_max` of their bytes.
  // Nothing if it needs a value that the base or a record lacks.
  std::optional<ScanPage> page(NextEntry next, std::size_t read_max = SIZE_MAX) const;

 private:
  struct Order {
    bool reverse = false;
    bool operator()(std::string_view one, std::string_view other) const {
      return reverse ? other < one : one < other;
    }
  };
  struct Kept {
    const char* record = nullptr;
    std::unique_ptr<char[]> copy;
  };

  void add(const Record& record, bool copies);
  bool is_covered(std::string_view key) const { return !end_ || order_(key, *end_); }

  const Scan& scan_;
  const Position wanted_;
  const Position base_;
  const Order order_;
  std::map<std::string_view, Kept, Order> kept_;  // the keys are those in the records
  std::size_t copied_bytes_ = 0;
  std::optional<std::string> end_;  // the records from this key on are not kept
};

// A page that must be read from disk, with all that a reading thread needs for it.
struct PageRequest {
  Scan scan;
  Position wanted = 0;
  Position applied = 0;  // of the store, when the request was made
  // The records up to `applied`, above this position. It is at most that of the state on disk.
  Position records_above = 0;
  RecordSlices records;
  bool has_history = false;  // the records above `wanted` have the replaced entries
};

// Gives `visit` the records of the history on disk from a position on, and perhaps some earlier
// ones, until it returns false. Returns false if the history lacks some of them.
using ReadHistory = FunctionRef<bool(Position from, FunctionRef<bool(std::string_view)> visit)>;

// Reads the page from a state on disk, at the position `base`. Nothing if that state is newer than
// the request; then a new request must be made. For any thread.
std::optional<ScanPage> read_page(const PageRequest& request, Position base, NextEntry next,
                                  ReadHistory read_history);

}  // namespace rkv::kv
