// Compiled alone: build/tests links it without the benches.

#include "page.h"

#include <fmt/core.h>

#include <algorithm>
#include <fstream>
#include <iterator>
#include <stdexcept>
#include <utility>

namespace rkv::bench {
namespace {

// Two lines begin alike if so many columns are the same.
constexpr std::size_t kColumnsAlike = 11;

// The text of the page above the table, and below its last line.
std::pair<std::string, std::string> text_around(const TablePlace& place) {
  std::ifstream file(place.page);
  const std::string text(std::istreambuf_iterator<char>(file), {});
  const std::string heading =
      fmt::format("\n{}\n{}\n", place.heading, std::string(place.heading.size(), '-'));
  const std::size_t section = text.find(heading);
  if (section == std::string::npos) {
    throw std::runtime_error(fmt::format("{} has no heading \"{}\"", place.page, place.heading));
  }
  const std::size_t begin = text.find("\n\n" + place.head.substr(0, kColumnsAlike), section);
  if (begin >= text.find("\n---", section + heading.size())) {
    throw std::runtime_error(fmt::format("{} has no table under \"{}\" with a head like\n{}",
                                         place.page, place.heading, place.head));
  }
  const std::size_t end = text.find("\n\n", begin + 2);
  return {text.substr(0, begin + 2), end == std::string::npos ? "" : text.substr(end + 1)};
}

}  // namespace

void check_has_table(const TablePlace& place) { text_around(place); }

void replace_table(const TablePlace& place, const std::string& rows, const std::string& caption) {
  auto [above, below] = text_around(place);
  if (below.starts_with("\n" + caption.substr(0, kColumnsAlike))) {
    below.erase(0, std::min(below.find('\n', 1), below.size()) + 1);
  }
  std::ofstream file(place.page);
  file << above << place.head << rows << '\n' << caption << '\n' << below;
  if (!file.flush()) throw std::runtime_error("cannot write " + place.page);
}

}  // namespace rkv::bench
