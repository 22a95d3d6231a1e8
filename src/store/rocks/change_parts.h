#pragma once

#include <absl/functional/function_ref.h>

#include <cstddef>
#include <deque>

#include "base/ids.h"
#include "store/rocks/rocks_changes.h"

namespace rkv::storage {

// Changes on their way to the database, in parts that are written one after another. A part begins
// where the database must keep a state: between two writes it has exactly that state.
class ChangeParts {
 public:
  struct Part {
    Position keep_before = 0;  // keep the state at this position before the changes; 0: none
    RocksChanges changes;
  };

  // The part for further changes.
  RocksChanges& last();
  // Further changes belong to a new part. The state before them, at this position, is to be kept.
  void begin_part(Position keep_before) { parts_.push_back({keep_before, {}}); }
  // Adds all parts of another object, whose changes must come after these.
  void append(ChangeParts&& later);
  // Changes put back must come before all others.
  void put_back(RocksChanges changes);
  // Must not be called if empty().
  Part take_first();

  // The states for which this is true need not be kept: joins their parts with those before.
  void join(absl::FunctionRef<bool(Position keep_before)> is_unwanted);

  bool empty() const { return parts_.empty(); }
  // Bytes in memory.
  std::size_t size() const;

 private:
  void add(Part&& part);

  std::deque<Part> parts_;
};

}  // namespace rkv::storage
