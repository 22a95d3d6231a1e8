#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/time.h"

namespace rkv::cli {

// The progress of a long command.
struct ProgressState {
  std::uint64_t done = 0;   // of `total`
  std::uint64_t total = 0;  // 0: not known
  std::uint64_t keys = 0;
  Duration elapsed;
};

// The progress on one line of less than `columns` characters: a bar if there is room for one,
// percent (both only if the total is known), keys, and keys per second.
std::string progress_line(const ProgressState& state, std::size_t columns);
// The same with another text in place of keys.
std::string progress_line(std::uint64_t done, std::uint64_t total, std::string text,
                          std::size_t columns);

// Shows a progress line on standard error, if that is a terminal that can erase a line; else
// nothing.
class Progress {
 public:
  Progress();
  // Erases the line.
  ~Progress();
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;

  // Draws the line again, at most ten times a second.
  void show(std::uint64_t done, std::uint64_t total, std::uint64_t keys);
  void show(std::uint64_t done, std::uint64_t total, std::string_view text);
  // Erases the line to make room for other output; the next show() draws it again.
  void erase();

 private:
  bool is_due() const;
  void draw(std::string_view line);

  const bool is_wanted_;
  bool is_drawn_ = false;
  const TimePoint started_;
  TimePoint drawn_at_;
};

}  // namespace rkv::cli
