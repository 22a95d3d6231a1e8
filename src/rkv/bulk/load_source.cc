#include "rkv/bulk/load_source.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <memory>
#include <optional>
#include <system_error>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/dump_format.h"
#include "base/limits.h"
#include "rkv/io/text_input.h"

namespace rkv::cli {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kReadSize = 16 * 1024;

// The result of a walk through a directory so far.
struct Found {
  std::vector<std::string> keys;
  std::uint64_t left_out = 0;
};

// Handles one entry of a directory; returns true for a directory that must be read too.
bool take_entry(const fs::directory_entry& entry, const std::string& key, Found* found) {
  std::error_code error;
  const bool is_link = entry.is_symlink(error);
  if (!is_link && entry.is_directory(error)) return true;
  if (entry.is_regular_file(error)) {
    found->keys.push_back(key);
  } else {
    ++found->left_out;
  }
  return false;
}

void walk(const fs::path& root, const LoadSink& sink, Found* found) {
  // Directories still to read, as paths from the root; "" is the root.
  std::vector<std::string> to_read = {""};
  while (!to_read.empty()) {
    const std::string prefix = std::move(to_read.back());
    to_read.pop_back();
    const fs::path directory = prefix.empty() ? root : root / prefix;
    std::error_code error;
    fs::directory_iterator entries(directory, error);
    for (; !error && entries != fs::directory_iterator(); entries.increment(error)) {
      const std::string name = entries->path().filename().string();
      const std::string key = prefix.empty() ? name : fmt::format("{}/{}", prefix, name);
      if (take_entry(*entries, key, found)) to_read.push_back(key);
    }
    if (error) sink.fail(directory.string(), Status::internal(error.message()));
  }
}

// The format that the beginning of the file shows.
class FoundForm : public LoadForm {
 public:
  FoundForm(const LoadSink& sink, const LoadRules& rules) : sink_(sink), rules_(rules) {}

  void take(std::string_view bytes) override {
    if (form_ != nullptr) return form_->take(bytes);
    beginning_ += bytes;
    if (!may_be_json() || has_first_line()) choose();
  }

  void finish() override {
    if (form_ == nullptr) choose();
    form_->finish();
  }

 private:
  bool may_be_json() const { return beginning_.starts_with('{') || beginning_.starts_with('['); }

  // Or enough of it to know whether it has a key and a tab.
  bool has_first_line() const {
    return beginning_.size() > kKeySizeMax || beginning_.find_first_of("\t\n") != std::string::npos;
  }

  void choose() {
    const std::string_view line = std::string_view(beginning_).substr(0, beginning_.find('\n'));
    const bool is_json = may_be_json() && line.find('\t') == std::string_view::npos;
    const bool is_edited_dump = is_json && (line.find("\"rkv_dump\"") != std::string_view::npos ||
                                            line.starts_with("{\"key"));
    if (line.starts_with(kDumpBeginning) || is_edited_dump) {
      form_ = load_dump_form(sink_, rules_);
    } else if (is_json) {
      form_ = load_export_form(sink_);
    } else {
      form_ = load_lines_form(sink_, rules_);
    }
    form_->take(std::exchange(beginning_, {}));
  }

  const LoadSink& sink_;
  const LoadRules rules_;
  std::unique_ptr<LoadForm> form_;
  std::string beginning_;  // until the form is known
};

// Ignores keys, and keeps the failure for which a file is refused.
LoadSink checking_sink(Status* refusal) {
  LoadSink sink;
  sink.put = [](const std::string&, const std::string&) {};
  sink.fail = [refusal](const std::string& name, const Status& status) {
    if (name.empty()) *refusal = status;
  };
  sink.note = [](const std::string&) {};
  sink.settle = [] {};
  sink.wanted = [refusal] { return refusal->ok(); };
  return sink;
}

Status with_name(const Input& file, const Status& status) {
  return {status.code(), fmt::format("{}: {}", printable(file.name(), 300), status.reason())};
}

}  // namespace

std::uint64_t load_directory(const std::string& directory, const LoadSink& sink) {
  Found found;
  const fs::path root(directory);
  walk(root, sink, &found);
  std::sort(found.keys.begin(), found.keys.end());
  const std::size_t total = found.keys.size();
  std::size_t done = 0;
  for (std::string& key : found.keys) {
    if (!sink.wanted()) break;
    const std::string path = (root / key).string();
    Result<std::string> value = read_file(path, kValueSizeMax);
    if (value.ok()) {
      sink.put(std::move(key), std::move(value).value());
    } else {
      sink.fail({}, value.status());
    }
    ++done;
    sink.reached(done, total);
  }
  return found.left_out;
}

void load_file(InputFile& file, const LoadRules& rules, const LoadSink& sink) {
  TextInput text(file);
  LoadSink named = sink;
  named.fail = [&](const std::string& name, const Status& status) {
    sink.fail(name, name.empty() ? with_name(file, status) : status);
  };
  FoundForm form(named, rules);
  const std::uint64_t total = file.size();
  std::string buffer(kReadSize, '\0');
  bool is_first = true;
  while (sink.wanted()) {
    if (!text.ready()) sink.settle();
    const Result<std::size_t> count = text.read(buffer.data(), buffer.size());
    if (!count.ok()) return sink.fail({}, count.status());
    if (count.value() == 0) break;
    const std::string_view bytes = std::string_view(buffer).substr(0, count.value());
    // A binary file may have some lines that look valid. None of them must be stored.
    if (std::exchange(is_first, false)) {
      Status refusal;
      const LoadSink checking = checking_sink(&refusal);
      FoundForm(checking, rules).take(bytes);
      if (!refusal.ok()) return named.fail({}, refusal);
    }
    form.take(bytes);
    sink.reached(total - std::min(total, file.size()), total);
  }
  form.finish();
}

Status check_file(InputFile& file, const LoadRules& rules,
                  const std::function<void(std::uint64_t, std::uint64_t)>& reached) {
  Status refusal;
  LoadSink sink = checking_sink(&refusal);
  sink.reached = reached;
  load_file(file, rules, sink);
  return refusal;
}

}  // namespace rkv::cli
