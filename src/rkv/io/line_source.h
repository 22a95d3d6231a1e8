#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/status.h"
#include "formats/input/text_input.h"
#include "rkv/io/line_editor.h"
#include "rkv/syntax/files.h"

namespace rkv::cli {

// A source of lines for the shell, or for a command that has several lines.
class LineSource {
 public:
  virtual ~LineSource() = default;
  // The next line without its newline; nothing at the end. If a quote is open at the end of a line,
  // the lines up to the closing quote belong to it, or all remaining lines if there is none. The
  // prompt is shown to a person. kOverLimit if the line has more than kLineSizeMax bytes. After a
  // failure there are no more lines: a quote may be open there, and text would be taken for
  // commands.
  Result<std::optional<std::string>> next(const std::string& prompt);
  // The number of the line with which the last result of next() began; the first line is 1.
  std::uint64_t line() const { return line_; }
  // next() calls `listener` with each line that it returns.
  void listen(std::function<void(const std::string&)> listener) { listener_ = std::move(listener); }
  // Whether a person types the lines, and can correct a wrong one.
  virtual bool is_interactive() const = 0;

 protected:
  // The next single line.
  virtual Result<std::optional<std::string>> read_line(const std::string& prompt) = 0;
  // Whether the person has dropped that line, together with the lines before it that belong to it.
  virtual bool is_dropped() const { return false; }

 private:
  Status failure(const Status& status);

  std::function<void(const std::string&)> listener_;
  bool has_failed_ = false;
  std::uint64_t line_ = 0;
  std::uint64_t lines_read_ = 0;
};

// The lines of a file, which is read through a input::TextInput. Lines may end with CRLF. A file
// whose first line ends with CR alone is kInvalid.
class FileLines : public LineSource {
 public:
  explicit FileLines(std::unique_ptr<InputFile> file);
  bool is_interactive() const override { return false; }

 protected:
  Result<std::optional<std::string>> read_line(const std::string& prompt) override;

 private:
  const std::unique_ptr<InputFile> file_;
  input::TextInput text_;
  LineReader lines_;
  bool is_first_ = true;
};

// Lines that are typed at a terminal.
class TypedLines : public LineSource {
 public:
  // `editor` must outlive it.
  explicit TypedLines(LineEditor& editor) : editor_(editor) {}
  bool is_interactive() const override { return true; }

 protected:
  Result<std::optional<std::string>> read_line(const std::string& prompt) override {
    editor_.set_prompt(prompt);
    return editor_.next();
  }
  bool is_dropped() const override { return editor_.is_dropped(); }

 private:
  LineEditor& editor_;
};

}  // namespace rkv::cli
