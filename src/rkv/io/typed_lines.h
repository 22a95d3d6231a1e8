#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"

namespace rkv::cli {

// The lines that were typed into shells, oldest first, one in each line of a file. Several shells
// may add lines at the same time. After load() the file has at most kLinesMax lines. Later it has
// at most 2 * kLinesMax, not counting those that other shells add.
class TypedLinesFile {
 public:
  static constexpr std::size_t kLinesMax = 1000;
  static constexpr std::size_t kLineSizeMax = 4096;  // bytes; longer lines are not kept

  // ${XDG_STATE_HOME:-~/.local/state}/rkv/history; empty if neither variable has an absolute path.
  static std::string default_path();

  // Does not access the file yet.
  explicit TypedLinesFile(std::string path);

  // The latest kLinesMax lines; none if there is no file. Removes older lines from the file.
  Result<std::vector<std::string>> load();

  // Adds a line, which must not have a newline. Creates the file and its directory if they are
  // missing, with access for the user only. Ignores an empty line, one that begins with a blank,
  // and one that is too long.
  Status add(std::string_view line);

  // Whether add() would keep the line.
  static bool keeps(std::string_view line);

 private:
  const std::string path_;
  std::size_t lines_ = 0;  // lines in the file, as far as this process knows
};

}  // namespace rkv::cli
