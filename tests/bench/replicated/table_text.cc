#include "table_text.h"

#include <fmt/core.h>

#include <algorithm>
#include <cmath>
#include <fstream>
#include <sstream>
#include <thread>
#include <utility>

#include "../fail.h"
#include "base/version.h"

namespace rkv::bench {
namespace {

std::string number(double value) {
  return value >= 100 ? grouped(static_cast<std::size_t>(std::llround(value)))
                      : fmt::format("{:.3g}", value);
}

std::string processor_name() {
  std::ifstream file("/proc/cpuinfo");
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with("model name")) return line.substr(line.find(':') + 2);
  }
  return "an unknown processor";
}

std::string underlined(const std::string& heading) {
  return heading + '\n' + std::string(heading.size(), '-') + '\n';
}

// The text of a page above a section, and from the empty line before the next heading on.
std::pair<std::string, std::string> text_around(const std::string& page, const Section& section) {
  std::ostringstream content;
  content << std::ifstream(page).rdbuf();
  const std::string text = content.str();
  const std::string heading = underlined(section.heading);
  const std::size_t begin = text.find(heading);
  if (begin == std::string::npos) {
    fail(fmt::format("{} has no heading \"{}\" for a table", page, section.heading).c_str());
  }
  const std::size_t next = text.find("\n---", begin + heading.size());
  return {text.substr(0, begin),
          next == std::string::npos ? "" : text.substr(text.rfind("\n\n", next) + 1)};
}

}  // namespace

double median(std::vector<double> values) {
  std::sort(values.begin(), values.end());
  return values[values.size() / 2];
}

std::string grouped(std::size_t number) {
  std::string digits = std::to_string(number);
  for (std::size_t i = digits.size(); i > 3; i -= 3) digits.insert(i - 3, ",");
  return digits;
}

std::string table_head(const std::vector<std::string>& systems) {
  std::string head = fmt::format("    {:34}", "");
  for (const std::string& system : systems) head += fmt::format(" {:>9}", system);
  for (const std::string& system : systems) {
    if (system != "rkv")
      head += fmt::format(" {:>6}", system == "zookeeper" ? "/zk" : "/" + system);
  }
  return head + "\n";
}

std::string table_row(const TableLine& line, const std::vector<std::string>& systems) {
  std::string row = fmt::format("    {:34}", line.name);
  for (const std::string& system : systems) {
    const auto found = line.figures.find(system);
    row += fmt::format(" {:>9}", found == line.figures.end() ? "-" : number(found->second));
  }
  const auto own = line.figures.find("rkv");
  for (const std::string& system : systems) {
    if (system == "rkv") continue;
    const auto other = line.figures.find(system);
    const bool has_both = own != line.figures.end() && other != line.figures.end() &&
                          own->second > 0 && other->second > 0;
    if (!has_both) {
      row += fmt::format(" {:>6}", "-");
      continue;
    }
    const double ratio = own->second / other->second;
    row += fmt::format(" {:>6.3g}", line.is_more_better ? ratio : 1 / ratio);
  }
  return row + "\n";
}

void check_has_section(const std::string& page, const Section& section) {
  text_around(page, section);
}

void write_section(const std::string& page, const Section& section, const Options& options,
                   const std::vector<TableLine>& lines) {
  const auto [above, below] = text_around(page, section);
  std::string text = above + underlined(section.heading) + '\n' + section.preface;
  text += table_head(options.systems);
  for (const TableLine& line : lines) text += table_row(line, options.systems);
  text += fmt::format("\nMedians of {} runs of {:g} s in turns; rkv {}, {} cores of {}.\n",
                      options.runs, options.seconds, kSoftwareVersion,
                      std::thread::hardware_concurrency(), processor_name());
  std::ofstream file(page);
  file << text << below;
  if (!file.flush()) fail_errno("cannot write the page");
}

}  // namespace rkv::bench
