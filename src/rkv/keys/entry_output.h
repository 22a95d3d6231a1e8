#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/json.h"
#include "client/core/results.h"
#include "rkv/syntax/command_options.h"

namespace rkv::cli {

// The value, version, created and modified fields of an entry.
Json entry_json(const client::Entry& entry);

// Prints a value as `get` does. A file or a pipe gets the bytes unchanged, in a shell followed by a
// newline. A terminal gets readable text; if that differs from the value, a line on standard error
// says so.
void show_value(const std::string& value, bool in_shell);

// Prints entries as they arrive, in constant memory: a line for each, a drawn table for every
// kTableRowsMax of them, or a JSON object with a list of all of them.
class EntryPrinter {
 public:
  static constexpr std::size_t kTableRowsMax = 1000;

  // `keys_only`: the entries have no values.
  EntryPrinter(OutputFormat format, bool keys_only) : format_(format), keys_only_(keys_only) {}

  void add(std::string_view key, const client::Entry& entry);
  // Prints the rest. In JSON, `fields` follow the list.
  void finish(const Json& fields);

 private:
  void draw_rows();

  const OutputFormat format_;
  const bool keys_only_;
  std::uint64_t count_ = 0;
  std::vector<std::vector<std::string>> rows_;  // of a table, including its head
};

}  // namespace rkv::cli
