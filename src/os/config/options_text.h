#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"

namespace rkv::config {

// A line `key = value` of a configuration file.
struct ConfigLine {
  std::size_t number = 0;
  std::string key;      // as the option is named: in lower case, with dashes
  std::string value;    // without the quotes and the comment
  std::string written;  // the value with its quotes, if it has any
};

// Parses a configuration file, with any encoding and line ends that editors write (see
// base/plain_text.h). A comment begins with `#`, or with `;` at the start of a line or after a
// blank. A value may be in quotes. Blanks and no-break spaces around key and value are ignored.
// Fails with kInvalid and a reason that names the file and the line.
Result<std::vector<ConfigLine>> parse_config(std::string_view bytes, const std::string& file_name);

// Removes the quotes around a value of the environment: not every program that reads a file of
// variables removes them.
std::string without_quotes(std::string_view value);

// The path that an option means. A leading ~ or $HOME stands for the home directory, in case no
// shell has replaced it. `written` is the path as it was given, perhaps with quotes. If a file or
// directory of exactly that name exists, and the other does not, that one is meant: an older
// release has made it.
Result<std::string> path_meant(const std::string& written, const std::string& value);

}  // namespace rkv::config
