#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/status.h"

namespace rkv::cli {

// kInternal with the name of a file and the reason of the system.
Status system_failure(const std::string& name, int error);

// Identifies a file, and shows whether it was changed.
struct FileStamp {
  std::uint64_t inode = 0;
  std::uint64_t size = 0;
  std::uint64_t modified_ns = 0;
};

// A source of bytes.
class Input {
 public:
  virtual ~Input() = default;
  // Reads up to `size` bytes, and waits until there are some; 0 only at the end.
  virtual Result<std::size_t> read(char* buffer, std::size_t size) = 0;
  // Whether read() would return at once.
  virtual bool ready() const = 0;
  // The name to use in error messages.
  virtual const std::string& name() const = 0;
};

// An open descriptor that is read from.
class InputFile : public Input {
 public:
  // Opens a file. On failure, and for a directory, kInternal with the file's name and the system's
  // reason.
  static Result<std::unique_ptr<InputFile>> open(const std::string& path);
  static std::unique_ptr<InputFile> standard_input();
  ~InputFile() override;
  InputFile(const InputFile&) = delete;
  InputFile& operator=(const InputFile&) = delete;

  Result<std::size_t> read(char* buffer, std::size_t size) override;
  bool ready() const override;
  const std::string& name() const override { return name_; }
  // The number of bytes left to read of a regular file; 0 if it is not known.
  std::uint64_t size() const;
  // The present stamp of the open file, even if its name means another file by now.
  Result<FileStamp> stamp() const;
  // Returns to the first byte. For regular files only.
  Status rewind();

 private:
  InputFile(int descriptor, std::string name, bool owned);

  const int descriptor_;
  const std::string name_;
  const bool owned_;
};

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
