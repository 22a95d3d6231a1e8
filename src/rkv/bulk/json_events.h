#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

#include "base/status.h"

namespace rkv::cli {

// Reads JSON of any length in bounded memory.

// The most lists and objects that may lie within one another.
constexpr std::size_t kJsonEventsDepthMax = 64;

// A value. Of a list or an object, it is only the beginning.
struct JsonValue {
  enum class Type { kNull, kBoolean, kNumber, kString, kList, kObject };
  Type type = Type::kNull;
  std::string text;  // of a string; a number, true or false as it is written

  bool is_nested() const { return type == Type::kList || type == Type::kObject; }
};

// Gets the parts of a JSON text in their order. The first failure ends the reading.
class JsonEvents {
 public:
  virtual ~JsonEvents() = default;
  // `depth`: the number of lists and objects around the value. `name`: empty, unless the value is a
  // field of an object.
  virtual Status take_value(std::size_t depth, std::string name, JsonValue value) = 0;
  // The list or object that began at this depth has ended.
  virtual Status take_end(std::size_t depth) = 0;
};

// Returns the next bytes of a text, which are valid until the next call; empty at the end.
using NextBytes = std::function<Result<std::string_view>()>;

// Reads one JSON text to its end. Returns a failure of `next` or `events` as it is. A text that is
// not JSON is kInvalid. A text is kOverLimit if it is too deep, or if it has more than kDumpLineMax
// bytes from one string or number to the end of the next. These reasons begin with "line N: ".
Status read_json_events(const NextBytes& next, JsonEvents& events);

}  // namespace rkv::cli
