#pragma once

#include <boost/program_options.hpp>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "base/plain_text.h"
#include "base/time.h"

// The kinds of values for the rows of an options_description, which owns the result. read() sets
// each target, so the target must live until then. `name` stands for the value in --help.
// A notifier refuses a value with a po::error, and read() puts the option before its text.
namespace rkv::config {

namespace po = boost::program_options;

inline po::typed_value<std::string>* text(std::string* target, const char* name) {
  return po::value<std::string>(target)->value_name(name);
}

// The default is the present value of the target.
template <typename Number>
po::typed_value<Number>* number(Number* target) {
  return po::value<Number>(target)->default_value(*target)->value_name("N");
}

// One of these words, in any case. `hint` lists them in a refusal.
template <typename T>
po::typed_value<std::string>* word(T* target, const char* name, const char* hint,
                                   const std::map<std::string, T>& words) {
  return text(nullptr, name)->notifier([target, hint, words](const std::string& given) {
    const auto found = words.find(in_lower_case(given));
    if (found == words.end()) throw po::error(printable(given) + ": " + hint);
    *target = found->second;
  });
}

// Text that may begin with the home directory: see path_meant().
struct PathValue final : po::typed_value<std::string> {
  using typed_value::typed_value;
};
inline po::typed_value<std::string>* path(std::string* target, const char* name = "FILE") {
  return (new PathValue(target))->value_name(name);
}

inline po::typed_value<std::uint32_t>* optional_number(std::optional<std::uint32_t>* target) {
  return po::value<std::uint32_t>()->value_name("N")->notifier(
      [target](std::uint32_t given) { *target = given; });
}

// Of a number of units.
struct Bounds {
  std::uint64_t usual;  // the default
  std::uint64_t min = 0;
  std::uint64_t max = UINT32_MAX;
};

// A size, such as 512Mi or 2G, and a time, such as 1h30m. A plain number counts in `unit`: a byte,
// a MiB, a millisecond, a second or an hour. A value between 0 and one unit is refused. A time is
// rounded down to milliseconds.
po::value_semantic* size(std::size_t* target_bytes, std::size_t unit, Bounds bounds);
po::value_semantic* duration(Duration* target, Duration unit, Bounds bounds);

}  // namespace rkv::config
