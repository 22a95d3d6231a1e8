#pragma once

#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>

#include "rkv/io/line_source.h"
#include "rkv/io/output.h"

namespace rkv::cli {

// While it exists, all that a command of the shell prints goes into one line on standard output:
//
//   2026-12-23 13:08:06.412     1.4 ms  put color blue -> ok version 1
//
// " | " stands for the newlines of the command and of its result. The time counts from the last
// line that was read. A command that flushes its output on the way, or prints much, gets several
// lines.
class CommandLog final : public Diversion {
 public:
  // `line`: the first line of the command; it may read further ones from `lines`.
  CommandLog(const std::string& line, LineSource& lines);
  ~CommandLog() override;
  CommandLog(const CommandLog&) = delete;
  CommandLog& operator=(const CommandLog&) = delete;

  // The command has run: it gets a line even if it has printed nothing.
  void finish();

  void write(std::string_view bytes) override;
  std::string flush() override;

 private:
  static constexpr std::size_t kCommandSizeMax = 4096;  // the rest is shown as "..."
  static constexpr std::size_t kHeldSizeMax = std::size_t{64} << 10;

  void add_line(const std::string& line);

  LineSource& lines_;
  std::string command_;
  std::string result_;  // not written yet
  bool has_result_ = false;
  std::chrono::system_clock::time_point began_at_;
  std::chrono::steady_clock::time_point began_;
};

}  // namespace rkv::cli
