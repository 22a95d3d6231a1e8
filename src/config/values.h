#pragma once

#include <fmt/format.h>

#include <boost/program_options.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <type_traits>

#include "base/bytes.h"
#include "base/plain_text.h"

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
  std::uint32_t usual;  // the default
  std::uint32_t min = 0;
  std::uint32_t max = UINT32_MAX;
};
template <typename T>
po::typed_value<std::uint32_t>* units(T* target, std::type_identity_t<T> unit, Bounds bounds) {
  const auto take = [target, unit, bounds](std::uint32_t given) {
    *target = unit * given;
    if (given >= bounds.min && given <= bounds.max) return;
    throw po::error(bounds.max == UINT32_MAX
                        ? fmt::format("must be at least {}", bounds.min)
                        : fmt::format("must be from {} to {}", bounds.min, bounds.max));
  };
  return po::value<std::uint32_t>()->default_value(bounds.usual)->value_name("N")->notifier(take);
}

}  // namespace rkv::config
