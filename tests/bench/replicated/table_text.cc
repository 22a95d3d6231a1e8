#include "table_text.h"

#include <fmt/core.h>

#include <cmath>
#include <fstream>
#include <thread>

#include "../fail.h"
#include "base/version.h"

namespace rkv::bench {
namespace {

constexpr const char* kHeading = "Beside etcd, ZooKeeper and Redis";
constexpr const char* kPreface = R"(--------------------------------

`make bench` writes this section. Each system has three replicas; they and the load share one
machine. The figures are operations per second, unless a line names another unit. The last columns
say how many times as good rkv is as each other system. There are 10,000 keys of 16 bytes, values of
128 bytes, and 30 connections, spread over all replicas, unless a line says otherwise.

    etcd         its defaults: synced before a write is acknowledged
    zookeeper    its defaults, synced too; a read is a sync and a get
    redis        appendfsync always; each write waits for one replica (WAIT), on a connection of its
                 own; reads ask the primary. Nothing elects a new primary
    restart      from the start of a process that was killed to its first linearizable read, while
                 the two others run; of Redis the primary. Many writes came before
    / 30         the part of the rate on 30 connections that is left on 1,000, with 1,000 operations
                 in flight on both

)";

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

}  // namespace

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

std::string text_above_table(const std::string& page) {
  std::ifstream file(page);
  std::string above;
  for (std::string line; std::getline(file, line);) {
    if (line == kHeading) return above;
    above += line + '\n';
  }
  fail(fmt::format("{} has no line \"{}\", where the table begins", page, kHeading).c_str());
}

void write_table(const std::string& page, const std::string& how,
                 const std::vector<std::string>& systems, const std::vector<TableLine>& lines) {
  std::string text = text_above_table(page) + kHeading + '\n' + kPreface + table_head(systems);
  for (const TableLine& line : lines) text += table_row(line, systems);
  text += fmt::format("\n{}; rkv {}, {} cores of {}.\n", how, kSoftwareVersion,
                      std::thread::hardware_concurrency(), processor_name());
  std::ofstream file(page);
  file << text;
  if (!file.flush()) fail_errno("cannot write the page");
}

}  // namespace rkv::bench
