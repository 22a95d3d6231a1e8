#include "rkv/syntax/value_argument.h"

#include "base/limits.h"
#include "rkv/syntax/files.h"

namespace rkv::cli {

Result<std::string> value_of(const Options& options) {
  const std::string& argument = options.arguments.back();
  if (options.literal || options.literal_value) return argument;
  if (argument == "-") return read_all(*InputFile::standard_input(), kLargeBounds.value_size);
  if (argument.starts_with('@')) return value_of_file(argument);
  return argument;
}

Result<std::string> value_of_file(const std::string& argument) {
  const std::string path = argument.substr(1);
  Result<std::string> value = path.empty() ? Status::invalid("a file name is missing after @")
                                           : read_file(path, kLargeBounds.value_size);
  if (value.ok() || value.status().code() == StatusCode::kOverLimit) return value;
  return Status(value.status().code(),
                value.status().reason() +
                    "; a text that begins with @ is given with --literal, or between quotes in the "
                    "shell and in txn files");
}

}  // namespace rkv::cli
