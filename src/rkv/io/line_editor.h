#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/status.h"

namespace rkv::cli {

// Reads lines from a terminal, with a prompt, editing, earlier lines, and completion of the shell's
// commands. Only one may exist in a process at a time. While it exists, LC_CTYPE is the user's.
class LineEditor {
 public:
  // `typed`: earlier lines, oldest first.
  LineEditor(std::string prompt, const std::vector<std::string>& typed);
  ~LineEditor();
  LineEditor(const LineEditor&) = delete;
  LineEditor& operator=(const LineEditor&) = delete;

  // False if there is no terminal to edit on.
  bool ok() const;

  // Used from the next line on.
  void set_prompt(std::string prompt);

  // The next line without its newline; nothing at the end of the input.
  std::optional<std::string> next();
  // Whether ^C has dropped that line, which is empty then.
  bool is_dropped() const;

  // Adds a line to those that the arrow keys recall.
  void remember(const std::string& line);

 private:
  class State;
  std::unique_ptr<State> state_;
};

}  // namespace rkv::cli
