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
#include "base/limits.h"
#include "formats/input/text_input.h"
#include "rkv/bulk/load_choice.h"
#include "rkv/bulk/load_json_form.h"

namespace rkv::cli {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kReadSize = 16 * 1024;

// The result of a walk through a directory so far.
struct Found {
  std::vector<std::string> keys;
  std::uint64_t left_out = 0;
};

// Kubernetes keeps the files of a ConfigMap or a Secret in a directory "..DATE", to which this link
// points. The names that a pod uses are links into it.
constexpr std::string_view kVolumeLink = "..data";

// A directory that is still to be read.
struct Folder {
  std::string prefix;  // its path from the root; "" is the root
  bool is_in_volume =
      false;  // a link has led here. No further one is followed, so there is no loop
};

bool points_into_volume(const fs::path& link) {
  std::error_code error;
  const fs::path target = fs::read_symlink(link, error);
  return target == kVolumeLink / link.filename();
}

// Reads one directory, and adds those in it to `to_read`.
std::error_code read_folder(const fs::path& directory, const Folder& folder, const LoadRules& rules,
                            Found* found, std::vector<Folder>* to_read) {
  std::error_code error;
  std::error_code ignored;
  const bool is_volume = !folder.is_in_volume && fs::is_symlink(directory / kVolumeLink, ignored);
  fs::directory_iterator entries(directory, error);
  for (; !error && entries != fs::directory_iterator(); entries.increment(error)) {
    const std::string name = entries->path().filename().string();
    if ((rules.skip_hidden && name.starts_with('.')) || (is_volume && name.starts_with(".."))) {
      continue;
    }
    std::string key = folder.prefix.empty() ? name : fmt::format("{}/{}", folder.prefix, name);
    const bool is_link = entries->is_symlink(ignored);
    const bool is_followed = !is_link || (is_volume && points_into_volume(entries->path()));
    if (is_followed && entries->is_directory(ignored)) {
      to_read->push_back({std::move(key), folder.is_in_volume || is_link});
    } else if (entries->is_regular_file(ignored)) {
      found->keys.push_back(std::move(key));
    } else {
      ++found->left_out;
    }
  }
  return error;
}

void walk(const fs::path& root, const LoadRules& rules, const LoadSink& sink, Found* found) {
  std::vector<Folder> to_read(1);
  while (!to_read.empty()) {
    const Folder folder = std::move(to_read.back());
    to_read.pop_back();
    const fs::path directory = folder.prefix.empty() ? root : root / folder.prefix;
    const std::error_code error = read_folder(directory, folder, rules, found, &to_read);
    if (error) sink.fail(directory.string(), Status::internal(error.message()));
  }
}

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

// Null for JSON, whose parser asks for its input.
std::unique_ptr<LoadForm> make_form(LoadChoice form, const LoadSink& sink, const LoadRules& rules) {
  switch (form) {
    case LoadChoice::kLines:
      return load_lines_form(sink, rules);
    case LoadChoice::kDump:
      return load_dump_form(sink, rules);
    case LoadChoice::kCsv:
      return load_csv_form(sink, rules);
    case LoadChoice::kEnv:
      return load_env_form(sink);
    case LoadChoice::kProperties:
      return load_properties_form(sink);
    case LoadChoice::kGet:
      return load_get_form(sink);
    default:
      return nullptr;
  }
}

// The load of one input.
class InputLoad {
 public:
  // `on_read` is called whenever bytes have been read.
  InputLoad(Input& input, const LoadRules& rules, const LoadSink& sink,
            std::function<void()> on_read)
      : text_(input), rules_(rules), sink_(sink), on_read_(std::move(on_read)), of_form_(sink) {
    of_form_.put = [this](std::string key, std::string value) {
      is_empty_ = false;
      sink_.put(std::move(key), std::move(value));
    };
    of_form_.fail = [this](const std::string& name, const Status& status) {
      is_empty_ = false;
      if (!name.empty()) return sink_.fail(name, status);
      if (refusal_.ok()) refusal_ = status;
    };
  }

  void run() {
    const Result<LoadChoice> choice = choose();
    const Status status = choice.ok() ? load(choice.value()) : choice.status();
    if (!read_failure_.ok()) return sink_.fail({}, read_failure_);
    if (status.ok() || !sink_.wanted()) return;
    sink_.fail({}, {status.code(), fmt::format("{}: {}", name(), status.reason())});
  }

 private:
  std::string name() const { return printable(text_.name(), 300); }

  // Empty at the end, and if nothing more is wanted.
  Result<std::string_view> read() {
    if (has_ended_ || !sink_.wanted()) return std::string_view();
    if (!text_.ready()) sink_.settle();
    const Result<std::size_t> count = text_.read(buffer_.data(), buffer_.size());
    if (!count.ok()) return read_failure_ = count.status();
    has_ended_ = count.value() == 0;
    if (!has_ended_) on_read_();
    return std::string_view(buffer_).substr(0, count.value());
  }

  // The same, but from the first byte on.
  Result<std::string_view> next() {
    if (std::exchange(has_begun_, true) || beginning_.empty()) return read();
    return std::string_view(beginning_);
  }

  Result<LoadChoice> choose() {
    while (true) {
      const Result<std::string_view> bytes = read();
      if (!bytes.ok()) return bytes.status();
      beginning_ += bytes.value();
      const Result<std::optional<LoadChoice>> choice =
          choose_load_form(text_.name(), beginning_, bytes.value().empty(), rules_);
      if (!choice.ok()) return choice.status();
      if (const std::optional<LoadChoice>& chosen = choice.value()) return *chosen;
    }
  }

  Status load(LoadChoice choice) {
    if (rules_.header && choice != LoadChoice::kCsv) {
      return Status::invalid("--header goes with CSV only; --format csv also takes tabs");
    }
    const std::unique_ptr<LoadForm> form = make_form(choice, of_form_, rules_);
    if (form == nullptr) {
      const bool takes_object = choice == LoadChoice::kJson;
      return load_json([this] { return next(); }, rules_, takes_object, of_form_);
    }
    // A binary file may have some lines that look valid. None of them must be stored.
    const LoadSink checking = checking_sink(&refusal_);
    make_form(choice, checking, rules_)->take(beginning_);
    while (refusal_.ok()) {
      const Result<std::string_view> bytes = next();
      if (!bytes.ok()) return bytes.status();
      if (bytes.value().empty()) break;
      form->take(bytes.value());
    }
    if (refusal_.ok()) form->finish();
    // A failed export leaves an empty file. A dump without keys says so itself.
    if (refusal_.ok() && is_empty_ && has_ended_ && choice != LoadChoice::kDump) {
      const std::string is_empty = "is empty, as after a failed export";
      if (beginning_.empty() && rules_.refuses_empty) return Status::invalid("it " + is_empty);
      sink_.note(fmt::format("{} {}", name(), beginning_.empty() ? is_empty : "has no keys"));
    }
    return refusal_;
  }

  input::TextInput text_;
  const LoadRules rules_;
  const LoadSink& sink_;
  const std::function<void()> on_read_;
  LoadSink of_form_;  // what the form reports to
  std::string buffer_ = std::string(kReadSize, '\0');
  std::string beginning_;   // what was read to choose the form
  bool has_begun_ = false;  // next() has returned it
  bool has_ended_ = false;
  bool is_empty_ = true;  // no key and no failure so far
  Status read_failure_;   // has the name of the input
  Status refusal_;
};

}  // namespace

std::uint64_t load_directory(const std::string& directory, const LoadRules& rules,
                             const LoadSink& sink) {
  Found found;
  const fs::path root(directory);
  walk(root, rules, sink, &found);
  std::ranges::sort(found.keys);
  const std::size_t total = found.keys.size();
  std::size_t done = 0;
  for (std::string& key : found.keys) {
    if (!sink.wanted()) break;
    const std::string path = (root / key).string();
    Result<std::string> value = read_file(path, kLargeBounds.value_size);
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

void load_input(Input& input, const LoadRules& rules, const LoadSink& sink) {
  InputLoad(input, rules, sink, [] {}).run();
}

void load_file(InputFile& file, const LoadRules& rules, const LoadSink& sink) {
  const std::uint64_t total = file.size();
  const auto on_read = [&] { sink.reached(total - std::min(total, file.size()), total); };
  InputLoad(file, rules, sink, on_read).run();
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
