#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "base/bytes.h"
#include "base/dump_format.h"
#include "base/json.h"
#include "rkv/bulk/load_form.h"
#include "rkv/syntax/files.h"

namespace rkv::cli {
namespace {

class DumpForm : public LoadForm {
 public:
  DumpForm(const LoadSink& sink, const LoadRules& rules)
      : sink_(sink), reader_(rules.ignore_hash) {}

  void take(std::string_view bytes) override {
    while (!bytes.empty() && goes_on()) {
      const std::size_t end = std::min(bytes.find('\n'), bytes.size());
      if (line_.size() + end > kDumpLineMax) return refuse(line_too_long(kDumpLineMax));
      line_.append(bytes.substr(0, end));
      if (end == bytes.size()) return;
      end_line();
      bytes.remove_prefix(end + 1);
    }
  }

  void finish() override {
    if (!goes_on()) return;
    if (!line_.empty()) end_line();
    if (goes_on()) refuse(reader_.finish());
  }

 private:
  bool goes_on() const { return !is_refused_ && sink_.wanted(); }

  void refuse(const Status& status) {
    if (status.ok()) return;
    is_refused_ = true;
    sink_.fail({}, status);
  }

  void end_line() {
    Result<std::optional<DumpReader::Entry>> entry = reader_.take(line_);
    line_.clear();
    if (!entry.ok()) return refuse(entry.status());
    if (!entry.value()) return;
    sink_.put(std::move(entry.value()->key), std::move(entry.value()->value));
  }

  const LoadSink& sink_;
  std::string line_;
  DumpReader reader_;
  bool is_refused_ = false;
};

// A field of an entry. In the answers of Consul's HTTP interface the names begin with a capital
// letter.
const Json* find_field(const Json& entry, std::string name) {
  auto found = entry.find(name);
  if (found == entry.end()) {
    name[0] = static_cast<char>(std::toupper(name[0]));
    found = entry.find(name);
  }
  return found == entry.end() ? nullptr : &*found;
}

// The bytes that a field means. Both programs omit an empty field or write null.
std::optional<std::string> bytes_of(const Json* field, bool is_base64) {
  if (field == nullptr || field->is_null()) return std::string();
  if (!field->is_string()) return std::nullopt;
  const std::string& text = field->get_ref<const std::string&>();
  return is_base64 ? from_base64(text) : std::optional(text);
}

// kInvalid if the text is not JSON, with the number of the line, or if neither program wrote it.
Status check_export(const std::string& text, bool is_consul) {
  bool is_empty = true;
  bool is_known = false;
  const auto look_at = [&](int depth, Json::parse_event_t event, const Json& parsed) {
    if (depth != 1) return depth == 0;  // what is in the top, and nothing of it is kept
    is_empty = false;
    is_known |= is_consul
                    ? event == Json::parse_event_t::object_start
                    : event == Json::parse_event_t::key && (parsed == "kvs" || parsed == "header");
    return false;
  };
  try {
    const Json nothing = Json::parse(text, look_at);
  } catch (const Json::parse_error& error) {
    const auto size = static_cast<std::ptrdiff_t>(std::min(error.byte, text.size()));
    return Status::invalid(
        fmt::format("line {}: this is not JSON in UTF-8; is the file cut off here?",
                    1 + std::count(text.begin(), text.begin() + size, '\n')));
  }
  if (is_known || is_empty) return Status();
  return Status::invalid("this JSON is neither a dump nor an export of consul or etcdctl");
}

class ExportForm : public LoadForm {
 public:
  explicit ExportForm(const LoadSink& sink) : sink_(sink) {}

  void take(std::string_view bytes) override { text_ += bytes; }

  void finish() override {
    // consul: [{"key": TEXT, "value": BASE64}]; etcd: {"kvs": [{"key": BASE64, "value": BASE64}]}
    const bool is_consul = text_[text_.find_first_not_of(" \t\r\n")] == '[';
    const int depth_of_entries = is_consul ? 1 : 2;
    const Status status = check_export(text_, is_consul);
    if (!status.ok()) return sink_.fail({}, status);
    const auto take_entry = [&](int depth, Json::parse_event_t event, const Json& parsed) {
      if (event != Json::parse_event_t::object_end || depth != depth_of_entries) return true;
      if (sink_.wanted()) put(parsed, is_consul);
      return false;  // so that it uses no memory any more
    };
    const Json rest = Json::parse(text_, take_entry);
  }

 private:
  void put(const Json& entry, bool is_consul) {
    ++number_;
    std::optional<std::string> key = bytes_of(find_field(entry, "key"), !is_consul);
    std::optional<std::string> value = bytes_of(find_field(entry, "value"), true);
    if (key && value && !key->empty()) return sink_.put(*std::move(key), *std::move(value));
    sink_.fail(fmt::format("entry {}", number_),
               Status::invalid("the key is missing, or the value is not base64"));
  }

  const LoadSink& sink_;
  std::string text_;
  std::uint64_t number_ = 0;  // of the entry
};

}  // namespace

std::unique_ptr<LoadForm> load_dump_form(const LoadSink& sink, const LoadRules& rules) {
  return std::make_unique<DumpForm>(sink, rules);
}

std::unique_ptr<LoadForm> load_export_form(const LoadSink& sink) {
  return std::make_unique<ExportForm>(sink);
}

}  // namespace rkv::cli
