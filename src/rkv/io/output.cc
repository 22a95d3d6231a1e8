#include "rkv/io/output.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <optional>
#include <utility>

#include "base/bytes.h"

namespace rkv::cli {
namespace {

int first_output_error = 0;     // an errno
bool holds_done_write = false;  // the unwritten output has the result of a write that is done

Diversion* present_diversion = nullptr;
std::optional<std::string> captured_output;

using Cells = std::vector<std::string>;

// The number of characters in UTF-8 text; wide and combining ones count as one.
std::size_t width_of(std::string_view text) {
  return static_cast<std::size_t>(
      std::ranges::count_if(text, [](char c) { return (c & 0xC0) != 0x80; }));
}

// The columns of a drawn table: their widths, and which have only numbers.
struct Columns {
  std::vector<std::size_t> widths;
  std::vector<bool> are_numbers;

  // The width from this column on, with the blanks and lines between columns.
  std::size_t width_from(std::size_t first) const {
    std::size_t width = 3 * (widths.size() - first - 1);
    for (std::size_t i = first; i < widths.size(); ++i) width += widths[i];
    return width;
  }
};

bool is_number(const std::string& cell) {
  return cell == "-" || (!cell.empty() && cell.find_first_not_of("0123456789") == cell.npos);
}

Columns measure(const std::vector<Cells>& rows) {
  Columns columns;
  const std::size_t count = rows.front().size();
  columns.widths.resize(count, 0);
  columns.are_numbers.resize(count, rows.size() > 1);
  for (std::size_t r = 0; r < rows.size(); ++r) {
    // Spanning cells are handled below, when all widths are known.
    const std::size_t own = rows[r].size() == count ? count : rows[r].size() - 1;
    for (std::size_t i = 0; i < own; ++i) {
      columns.widths[i] = std::max(columns.widths[i], width_of(rows[r][i]));
      if (r > 0 && !is_number(rows[r][i])) columns.are_numbers[i] = false;
    }
  }
  for (const Cells& row : rows) {
    const std::size_t needed = width_of(row.back());
    const std::size_t there = columns.width_from(row.size() - 1);
    if (needed > there) columns.widths.back() += needed - there;
  }
  return columns;
}

std::string draw_row(const Cells& row, const Columns& columns, bool is_head) {
  std::string line;
  for (std::size_t i = 0; i < row.size(); ++i) {
    const bool spans = i + 1 == row.size();
    const std::size_t width = spans ? columns.width_from(i) : columns.widths[i];
    const std::string padding(width - width_of(row[i]), ' ');
    const bool is_own = !spans || row.size() == columns.widths.size();
    const bool to_right = !is_head && is_own && columns.are_numbers[i];
    line += to_right ? fmt::format("| {}{} ", padding, row[i])
                     : fmt::format("| {}{} ", row[i], padding);
  }
  return line + "|\n";
}

// The first character of the bytes; empty if it is invalid or invisible.
std::string_view first_character(std::string_view bytes) {
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  const auto lead = static_cast<std::uint8_t>(bytes.front());
  const std::string_view character = bytes.substr(0, lead < 0xC0   ? 1
                                                     : lead < 0xE0 ? 2
                                                     : lead < 0xF0 ? 3
                                                                   : 4);
  return is_text(character) && character != kByteOrderMark ? character : std::string_view();
}

void write_undiverted(std::string_view bytes) {
  if (captured_output) {
    *captured_output += bytes;
  } else if (std::fwrite(bytes.data(), 1, bytes.size(), stdout) != bytes.size() &&
             first_output_error == 0) {
    first_output_error = errno;
  }
}

}  // namespace

void divert_output(Diversion* diversion) { present_diversion = diversion; }

std::string capture_output(absl::FunctionRef<void()> task) {
  captured_output.emplace();
  task();
  return std::exchange(captured_output, std::nullopt).value_or("");
}

void write_output(std::string_view bytes) {
  const bool is_diverted = present_diversion != nullptr && !captured_output;
  is_diverted ? present_diversion->write(bytes) : write_undiverted(bytes);
}

void write_done(std::string_view bytes) {
  holds_done_write = true;
  write_output(bytes);
}

bool flush_output() {
  if (present_diversion != nullptr) write_undiverted(present_diversion->flush());
  if (std::fflush(stdout) != 0 && first_output_error == 0) first_output_error = errno;
  if (first_output_error == 0) holds_done_write = false;
  return first_output_error == 0;
}

ExitStatus close_output(ExitStatus status) {
  if (flush_output()) return status;
  write_error(
      fmt::format("standard output: {}{}", std::strerror(first_output_error),
                  holds_done_write ? "; the write is done, only its result is not shown" : ""));
  return status == kExitOk ? kExitError : status;
}

bool output_is_terminal() { return present_diversion == nullptr && isatty(STDOUT_FILENO) == 1; }
bool error_is_terminal() { return present_diversion == nullptr && isatty(STDERR_FILENO) == 1; }

void write_error(std::string_view line) {
  // In one call, so that lines of several processes on one terminal do not mix.
  const std::string text = fmt::format("rkv: {}\n", readable(line, SIZE_MAX).text);
  if (present_diversion != nullptr) return present_diversion->write(text);
  std::fwrite(text.data(), 1, text.size(), stderr);
}

ExitStatus report(std::string_view what, const Status& status) {
  write_error(fmt::format("{}: {}", what, status.to_string()));
  if (status.cause() == Cause::kNeedsTls) {
    write_error("give the root of the servers' certificates with --ca FILE; see 'rkv help tls'");
  }
  return exit_status_of(status.code());
}

ExitStatus report_not_tried(std::string_view what, const Status& status) {
  return report(what, status.with_reason(status.reason() + "; nothing happened"));
}

std::string on_one_line(std::string_view bytes) {
  std::string line;
  line.reserve(bytes.size());
  while (!bytes.empty()) {
    const std::string_view character = first_character(bytes);
    if (character == "\\") {
      line += "\\\\";
    } else if (character.empty() || character == "\n" || character == "\t") {
      line += "\\x" + to_hex(bytes.substr(0, 1));
    } else {
      line += character;
    }
    bytes.remove_prefix(std::max(character.size(), std::size_t{1}));
  }
  return line;
}

Readable readable(std::string_view bytes, std::size_t escapes_max) {
  Readable result;
  while (!bytes.empty()) {
    const std::string_view character = first_character(bytes);
    if (!character.empty()) {
      result.text += character;
    } else if (result.escapes++ == escapes_max) {
      result.text += "...";
      return result;
    } else {
      result.text += "\\x" + to_hex(bytes.substr(0, 1));
    }
    bytes.remove_prefix(std::max(character.size(), std::size_t{1}));
  }
  return result;
}

std::string format_table(const std::vector<std::vector<std::string>>& rows) {
  std::vector<std::size_t> widths;
  for (const std::vector<std::string>& row : rows) {
    if (widths.size() < row.size()) widths.resize(row.size(), 0);
  }
  for (const std::vector<std::string>& row : rows) {
    const std::size_t aligned = row.size() == widths.size() ? row.size() : row.size() - 1;
    for (std::size_t i = 0; i < aligned; ++i) widths[i] = std::max(widths[i], row[i].size());
  }
  std::string text;
  for (const std::vector<std::string>& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i) {
      const bool last = i + 1 == row.size();
      text += last ? row[i] : fmt::format("{:<{}}  ", row[i], widths[i]);
    }
    text += '\n';
  }
  return text;
}

std::string draw_table(const std::vector<std::vector<std::string>>& rows) {
  const Columns columns = measure(rows);
  std::string border;
  for (const std::size_t width : columns.widths) border += "+" + std::string(width + 2, '-');
  border += "+\n";
  std::string text = border;
  for (std::size_t r = 0; r < rows.size(); ++r) {
    text += draw_row(rows[r], columns, r == 0);
    if (r == 0) text += border;
  }
  return text + border;
}

std::string render_table(const std::vector<std::vector<std::string>>& rows, OutputFormat format) {
  return format == OutputFormat::kTable ? draw_table(rows) : format_table(rows);
}

}  // namespace rkv::cli
