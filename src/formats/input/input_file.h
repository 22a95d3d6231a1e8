#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "base/status.h"

namespace rkv::input {

// kInternal with the name of a file and the reason of the system.
Status system_failure(const std::string& name, int error);

// Identifies a file, and shows whether it was changed.
struct FileStamp {
  std::uint64_t inode = 0;
  std::uint64_t size = 0;
  std::uint64_t modified_ns = 0;
  bool operator==(const FileStamp&) const = default;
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
  // Copies `beginning` and all of `rest` to a private file without a name. kUnavailable if the
  // folder does not take it.
  static Result<std::unique_ptr<InputFile>> spool(std::string_view beginning, Input& rest,
                                                  const std::string& folder);
  ~InputFile() override;
  InputFile(const InputFile&) = delete;
  InputFile& operator=(const InputFile&) = delete;

  Result<std::size_t> read(char* buffer, std::size_t size) override;
  bool ready() const override;
  const std::string& name() const override { return name_; }
  int descriptor() const { return descriptor_; }
  bool is_regular() const;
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

}  // namespace rkv::input
