#include "rkv/keys/entry_output.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>
#include <utility>

#include "base/bytes.h"
#include "model/kv/lease.h"
#include "rkv/io/output.h"

namespace rkv::cli {
namespace {

// The most bytes that are not text in a value shown on a terminal.
constexpr std::size_t kEscapesMax = 1000;

void add_entry(Json& object, const client::Entry& entry, bool keys_only) {
  if (!keys_only) add_bytes(object, "value", entry.value);
  object["version"] = entry.version;
  object["created"] = entry.created;
  object["modified"] = entry.modified;
  if (entry.lease != 0) object["lease"] = kv::lease_name(entry.lease);
}

}  // namespace

Json entry_json(const client::Entry& entry) {
  Json object;
  add_entry(object, entry, false);
  return object;
}

void show_value(const std::string& value, bool in_shell) {
  if (!output_is_terminal()) {
    write_output(value);
    // Always exactly one, so that a program that reads the output of a shell can remove it.
    if (in_shell) write_output("\n");
    return;
  }
  const Readable shown = readable(value, kEscapesMax);
  write_output(shown.text);
  if (!shown.text.ends_with('\n')) write_output("\n");
  if (shown.escapes == 0) return;
  write_error(
      "get: bytes that are not text are shown as \\xNN; a file or a pipe gets them as they are");
}

void EntryPrinter::add(std::string_view key, const client::Entry& entry) {
  ++count_;
  if (format_ == OutputFormat::kSimple) {
    write_output(on_one_line(key));
    if (!keys_only_) write_output("\t" + on_one_line(entry.value));
    write_output("\n");
    return;
  }
  if (format_ == OutputFormat::kJson) {
    Json object;
    add_bytes(object, "key", key);
    add_entry(object, entry, keys_only_);
    write_output(count_ == 1 ? "{\n  \"entries\": [\n    " : ",\n    ");
    write_output(to_line(object));
    return;
  }
  if (rows_.empty()) {
    rows_.push_back({"key", "version", "modified"});
    if (!keys_only_) rows_.back().emplace_back("value");
  }
  rows_.push_back(
      {on_one_line(key), std::to_string(entry.version), std::to_string(entry.modified)});
  if (!keys_only_) rows_.back().push_back(on_one_line(entry.value));
  if (rows_.size() > kTableRowsMax) draw_rows();
}

void EntryPrinter::finish(const Json& fields) {
  if (format_ == OutputFormat::kTable) draw_rows();
  if (format_ != OutputFormat::kJson) return;
  write_output(count_ == 0 ? "{\n  \"entries\": []" : "\n  ]");
  for (const auto& [name, value] : fields.items()) {
    write_output(fmt::format(",\n  \"{}\": {}", name, to_line(value)));
  }
  write_output("\n}\n");
}

void EntryPrinter::draw_rows() {
  if (!rows_.empty()) write_output(draw_table(rows_));
  rows_.clear();
}

}  // namespace rkv::cli
