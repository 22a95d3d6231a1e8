#include "rkv/io/command_log.h"

#include <fmt/format.h>

#include <array>
#include <cstdint>
#include <ctime>
#include <utility>

namespace rkv::cli {
namespace {

std::string with_bars(std::string_view text) {
  if (text.ends_with('\n')) text.remove_suffix(1);
  std::string line;
  for (const char c : readable(text, SIZE_MAX).text) {
    c == '\n' ? line.append(" | ") : line.append(1, c);
  }
  return line;
}

std::string local_time_of(std::chrono::system_clock::time_point time) {
  const std::time_t whole = std::chrono::system_clock::to_time_t(time);
  std::tm parts{};
  localtime_r(&whole, &parts);
  std::array<char, 32> text{};
  const std::size_t size = std::strftime(text.data(), text.size(), "%F %T", &parts);
  const auto since_ms = time.time_since_epoch() / std::chrono::milliseconds(1);
  return fmt::format("{}.{:03}", std::string_view(text.data(), size), since_ms % 1000);
}

}  // namespace

CommandLog::CommandLog(const std::string& line, LineSource& lines) : lines_(lines) {
  add_line(line);
  lines_.listen([this](const std::string& further) { add_line(further); });
  divert_output(this);
}

CommandLog::~CommandLog() {
  flush_output();
  divert_output(nullptr);
  lines_.listen(nullptr);
}

void CommandLog::add_line(const std::string& line) {
  began_at_ = std::chrono::system_clock::now();
  began_ = std::chrono::steady_clock::now();
  command_ += line + "\n";
  if (command_.size() > kCommandSizeMax) command_.replace(kCommandSizeMax, command_.npos, "...");
}

void CommandLog::finish() {
  if (!has_result_) write("\n");
}

void CommandLog::write(std::string_view bytes) {
  result_ += bytes;
  has_result_ |= !bytes.empty();
  if (result_.size() > kHeldSizeMax && result_.ends_with('\n')) flush_output();
}

std::string CommandLog::flush() {
  if (result_.empty()) return {};
  const std::chrono::duration<double, std::milli> taken = std::chrono::steady_clock::now() - began_;
  return fmt::format("{}  {:6.1f} ms  {} -> {}\n", local_time_of(began_at_), taken.count(),
                     with_bars(command_), with_bars(std::exchange(result_, {})));
}

}  // namespace rkv::cli
