#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "base/status.h"
#include "formats/input/input_file.h"

namespace rkv::cli {

using input::FileStamp;
using input::Input;
using input::InputFile;
using input::system_failure;

// kOverLimit, for a line of more than `line_max` bytes.
Status line_too_long(std::size_t line_max);

// Splits an input into lines, in bounded memory.
class LineReader {
 public:
  // `input` outlives the reader. No line may have more than `line_max` bytes.
  LineReader(Input& input, std::size_t line_max) : input_(input), line_max_(line_max) {}

  // The next line without its newline, as soon as it has arrived; nothing at the end. A line that
  // is too long is kOverLimit, without a wait for its end. The next call returns the line after it.
  Result<std::optional<std::string>> next();

 private:
  Status read_more();

  Input& input_;
  const std::size_t line_max_;
  std::string buffer_;
  std::size_t begin_ = 0;     // of the bytes in the buffer that are not returned yet
  std::size_t searched_ = 0;  // there is no newline from begin_ up to here
  bool is_skipping_ = false;  // the rest of a line that was too long
  bool ended_ = false;
};

// Reads everything up to the end. kOverLimit if there are more than `size_max` bytes.
Result<std::string> read_all(Input& input, std::size_t size_max);
Result<std::string> read_file(const std::string& path, std::size_t size_max);

// The mode of files that have keys or values in them.
constexpr unsigned kOwnerOnlyMode = 0600;

// Replaces a file. If the program is interrupted, the file is either the old one or the new one.
// Several programs may replace it at once. `mode` is that of the new file, less the umask.
Status replace_file(const std::string& path, std::string_view content, unsigned mode = 0666);

// Whether the plot can probably be written, so that nobody waits for a run in vain.
Status check_plot_file(const std::string& name);

}  // namespace rkv::cli
