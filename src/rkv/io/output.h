#pragma once

#include <absl/functional/function_ref.h>

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "rkv/io/exit_status.h"
#include "rkv/syntax/command_options.h"

namespace rkv::cli {

// Writes to standard output. close_output() reports a failure at the end.
void write_output(std::string_view bytes);
// The same for the result of a write that is done: if it cannot be written, close_output() says
// that the write is done.
void write_done(std::string_view bytes);
// Flushes standard output and returns `status`. If not everything could be written, writes a line
// to standard error, and returns kExitError in place of kExitOk.
ExitStatus close_output(ExitStatus status);
// Flushes standard output. False if anything could not be written so far.
bool flush_output();
// Whether standard output, or standard error, is a terminal.
bool output_is_terminal();
bool error_is_terminal();

// Takes the text for standard output and standard error in their place.
class Diversion {
 public:
  virtual ~Diversion() = default;
  virtual void write(std::string_view bytes) = 0;
  // At each flush_output(): returns the text to write to standard output.
  virtual std::string flush() = 0;
};
// Null ends the diversion. Until then, neither of the two counts as a terminal.
void divert_output(Diversion* diversion);

// Runs `task`, and returns its text for standard output in place of writing it.
std::string capture_output(absl::FunctionRef<void()> task);

// Writes "rkv: " and the line to standard error. Bytes that are not text become \xNN.
void write_error(std::string_view line);

// Writes a failure to standard error, as "rkv: <what>: <code>: <reason>", and returns its exit
// status.
ExitStatus report(std::string_view what, const Status& status);

// The same for a failure before any server was asked. The line also says that nothing happened.
ExitStatus report_not_tried(std::string_view what, const Status& status);

// All the bytes on one line. Characters are printed as they are and a backslash twice. Tabs,
// newlines, other control characters, the byte order mark and bytes that are not UTF-8 become \xNN.
// The shell reads the result back between double quotes, if quotes in it are escaped.
std::string on_one_line(std::string_view bytes);

// The bytes for a terminal. Lines are printed as they are. Invisible characters, and those that
// would change how the terminal works, become \xNN. After `escapes_max` of them the rest is "...".
struct Readable {
  std::string text;
  std::size_t escapes = 0;
};
Readable readable(std::string_view bytes, std::size_t escapes_max);

// Formats rows of cells as lines. The columns are separated by two blanks, and as wide as their
// widest cell. The last cell of an incomplete row may be wider than its column.
std::string format_table(const std::vector<std::vector<std::string>>& rows);

// Draws the same rows as a table, with the first row as its head. Columns of numbers are aligned to
// the right. The last cell of an incomplete row spans the missing columns.
std::string draw_table(const std::vector<std::vector<std::string>>& rows);

// Calls draw_table() if the format is kTable, else format_table().
std::string render_table(const std::vector<std::vector<std::string>>& rows, OutputFormat format);

}  // namespace rkv::cli
