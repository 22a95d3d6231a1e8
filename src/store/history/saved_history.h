#pragma once

#include <absl/functional/function_ref.h>

#include <cstddef>
#include <cstdint>
#include <string>

#include "base/ids.h"
#include "model/kv/range.h"
#include "store/history/records.h"

namespace rkv::kv {

// The history on disk, for the threads that read it. Its calls block, and are thread-safe. Each
// returns false if the history lacks what it asks for.
class SavedHistory {
 public:
  // A value of this many bytes is read alone. A shorter one is read with its neighbours.
  static constexpr std::size_t kLongValue = 1024;

  virtual ~SavedHistory() = default;

  // Visits the records of the positions from `first` to `last` in their order, until `visit`
  // returns false. It may leave out those whose keys are not in `range`. Their values lie apart.
  using Visitor = absl::FunctionRef<bool(const Record& record)>;
  [[nodiscard]] virtual bool read(Position first, Position last, const Range& range,
                                  Visitor visit) = 0;
  // Reads a value of such a record, or of a copy of it.
  [[nodiscard]] virtual bool read_value(const Record& record, Record::Side side,
                                        std::string& value) = 0;
  // It changes when values move, which happens only between two pages. Copies of earlier records
  // are of no use then.
  virtual std::uint64_t generation() const = 0;
};

}  // namespace rkv::kv
