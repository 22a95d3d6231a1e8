#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/counted.h"
#include "base/json.h"
#include "client/core/client.h"
#include "client/recipes/loader.h"
#include "rkv/bulk/dump_leases.h"
#include "rkv/bulk/load_checkpoint.h"
#include "rkv/bulk/load_snapshot.h"
#include "rkv/bulk/load_source.h"
#include "rkv/bulk/load_trial.h"
#include "rkv/bulk/load_users.h"
#include "rkv/bulk/replace_command.h"
#include "rkv/handlers.h"
#include "rkv/io/output.h"
#include "rkv/io/progress.h"

namespace rkv::cli {
namespace {

// The number of failures that get a line of their own; further ones are only counted.
constexpr std::uint64_t kShownFailures = 10;

// The failures of a load.
class Failures {
 public:
  // `progress` is erased before a failure is printed.
  explicit Failures(Progress& progress) : progress_(progress) {}

  // `name`: the key, line or directory that failed; empty if the reason names it.
  void add(const std::string& name, const Status& status) {
    ++count_;
    ++by_code_[status.code()];
    worst_ = worse_of(worst_, exit_status_of(status.code()));
    if (count_ > kShownFailures) return;
    progress_.erase();
    report(name.empty() ? "load" : fmt::format("load: {}", printable(name, 300)), status);
  }

  // Prints how many failures had no line of their own, and the number of each kind.
  void sum_up() const {
    if (count_ <= kShownFailures) return;
    std::string kinds;
    for (const auto& [code, count] : by_code_) {
      kinds += fmt::format("{}{} {}", kinds.empty() ? "" : ", ", count, to_string(code));
    }
    write_error(fmt::format("load: and {} more errors; in all {}", count_ - kShownFailures, kinds));
  }

  std::uint64_t count() const { return count_; }
  ExitStatus worst() const { return worst_; }
  const std::map<StatusCode, std::uint64_t>& by_code() const { return by_code_; }

 private:
  Progress& progress_;
  std::uint64_t count_ = 0;
  std::map<StatusCode, std::uint64_t> by_code_;
  ExitStatus worst_ = kExitOk;
};

// Counts the keys that came more than once, among the first kKeysMax.
class RepeatedKeys {
 public:
  void add(const std::string& key) {
    if (hashes_.size() < kKeysMax) hashes_.push_back(std::hash<std::string>()(key));
  }

  std::uint64_t count() {
    std::ranges::sort(hashes_);
    std::uint64_t count = 0;
    for (std::size_t i = 1; i < hashes_.size(); ++i) {
      const bool is_second = i == 1 || hashes_[i - 2] != hashes_[i];
      if (hashes_[i - 1] == hashes_[i] && is_second) ++count;
    }
    return count;
  }

 private:
  static constexpr std::size_t kKeysMax = 16 * 1024 * 1024;

  std::vector<std::size_t> hashes_;  // need less memory than the keys
};

// Reads the source into the sink. `file`: the source if it is open already; else null. Fails only
// if the source as a whole cannot be read.
Status load_source(const std::string& source, InputFile* file, const LoadRules& rules,
                   const LoadSink& sink, Progress& progress) {
  if (file != nullptr) {
    load_file(*file, rules, sink);
    return Status();
  }
  std::error_code error;
  if (source != "-" && std::filesystem::is_directory(source, error)) {
    const std::uint64_t left_out = load_directory(source, rules, sink);
    if (left_out > 0) {
      progress.erase();
      write_error(fmt::format("load: {} left out: {} no regular file{}", counted(left_out, "name"),
                              left_out == 1 ? "it is" : "they are", left_out == 1 ? "" : "s"));
    }
    return Status();
  }
  if (source == "-") {
    load_file(*InputFile::standard_input(), rules, sink);
    return Status();
  }
  const Result<std::unique_ptr<InputFile>> opened = InputFile::open(source);
  if (!opened.ok()) return opened.status();
  load_file(*opened.value(), rules, sink);
  return Status();
}

void write_totals(const client::LoaderTotals& totals, const Failures& failures,
                  std::uint64_t repeated, std::uint64_t left_alone, double elapsed_s,
                  OutputFormat format) {
  const double rate = elapsed_s > 0 ? static_cast<double>(totals.stored) / elapsed_s : 0;
  if (format != OutputFormat::kJson) {
    write_done(fmt::format("loaded {}, {}, {} in {:.3f} s ({:.0f} keys/s){}\n",
                           counted(totals.stored, "key"), counted(failures.count(), "error"),
                           counted(totals.value_bytes, "byte"), elapsed_s, rate,
                           left_alone_text(left_alone)));
    if (repeated > 0) {
      write_error(fmt::format("load: {} came more than once, and the last value was stored",
                              counted(repeated, "key")));
    }
    return;
  }
  Json object;
  object["keys"] = totals.stored;
  object["errors"] = failures.count();
  object["bytes"] = totals.value_bytes;
  object["seconds"] = elapsed_s;
  object["keys_per_second"] = rate;
  object["repeated_keys"] = repeated;
  object["left_alone"] = left_alone;
  object["errors_by_kind"] = Json::object();
  for (const auto& [code, count] : failures.by_code()) {
    object["errors_by_kind"][std::string(to_string(code))] = count;
  }
  write_done(to_text(object));
}

bool describes_file(const Options& options) {
  return options.load_format != LoadFormat::kNotGiven || options.header.has_value();
}

std::string form_of(const Options& options) {
  std::string form;
  for (const auto& [name, format] : kLoadFormats) {
    if (format == options.load_format) form = name;
  }
  if (options.header) form += *options.header ? " with header" : " without header";
  return form;
}

// A load in progress: from a source, through a loader, with its progress recorded if --resume is
// given.
class Load {
 public:
  Load(const Options& options, client::Client& client)
      : options_(options),
        rules_{options.comments, options.ignore_hash, options.load_format, options.header,
               options.skip_hidden},
        client_(client),
        failures_(progress_),
        loader_(
            client, {.timeout = options.timeout},
            [this](const std::string& key, const Status& status) { failures_.add(key, status); }),
        leased_(client, loader_, options.timeout) {}

  // The position of the stored keys, for a sequential read after the load.
  Position seen() const { return loader_.seen(); }

  ExitStatus run() {
    // A quoted "-" is a file with that name.
    const std::string& argument = options_.arguments[0];
    const std::string source =
        options_.literal_value && argument == "-" ? std::string("./-") : argument;
    if (const Status status = prepare(source); !status.ok()) {
      progress_.erase();
      return report_not_tried("load", status);
    }
    if (const Status status = loader_.start(); !status.ok()) {
      return report_not_tried("load", status);
    }
    if (const Status status = find_checkpoint(source); !status.ok()) {
      return report_not_tried("load", status);
    }
    const auto started = std::chrono::steady_clock::now();
    const Status status = snapshot_ ? load_snapshot(*snapshot_, options_, client_, loader_)
                                    : load_source(source, file_.get(), rules_, sink(), progress_);
    if (status.ok()) loader_.drain();
    progress_.erase();
    if (!status.ok()) return report_not_tried("load", status);
    const std::chrono::duration<double> elapsed = std::chrono::steady_clock::now() - started;
    finish();
    write_totals(loader_.totals(), failures_, repeated_.count(), leased_.left_alone(),
                 elapsed.count(), options_.format);
    return failures_.worst();
  }

 private:
  // The number of keys between two checkpoints.
  static constexpr std::uint64_t kKeysBetweenNotes = 20'000;

  // Checks the file before a server is asked. A regular file is opened here and only once, because
  // its name may mean another file later.
  Status prepare(const std::string& source) {
    std::error_code error;
    const bool is_regular = source != "-" && std::filesystem::is_regular_file(source, error);
    if (options_.resume && !is_regular) {
      return Status::invalid("--resume goes with a regular FILE only");
    }
    const bool is_directory = source != "-" && std::filesystem::is_directory(source, error);
    if (is_directory && describes_file(options_)) {
      return Status::invalid("--format and --header go with a FILE only");
    }
    if (options_.skip_hidden && (is_regular || source == "-")) {
      return Status::invalid("--skip-hidden goes with a DIR only");
    }
    if (is_regular && snapshot::is_snapshot_file(source)) return prepare_snapshot(source);
    if (options_.new_revisions) return Status::invalid("--new-revisions goes with etcd's snapshot");
    if (!is_regular) return Status();
    Result<std::unique_ptr<InputFile>> opened = InputFile::open(source);
    if (!opened.ok()) return opened.status();
    file_ = std::move(opened).value();
    // Before it is read, so that a later --resume notices a change during the load.
    const Result<FileStamp> stamp = file_->stamp();
    if (!stamp.ok()) return stamp.status();
    stamp_ = stamp.value();
    const Status status = check_file(
        *file_, rules_,
        [this](std::uint64_t done, std::uint64_t total) { progress_.show(done, total, 0); });
    return status.ok() ? file_->rewind() : status;
  }

  Status prepare_snapshot(const std::string& source) {
    if (options_.resume || describes_file(options_)) {
      return Status::invalid("etcd's snapshot goes without --resume, --format and --header");
    }
    Result<snapshot::Reader> reader = snapshot::Reader::open(snapshot::Source::of_file(source));
    if (!reader.ok()) return reader.status();
    return snapshot_.emplace(std::move(reader).value()).contents().check_fit();
  }

  // With --resume, finds where to continue, if this file was loaded into this cluster before.
  Status find_checkpoint(const std::string& source) {
    if (!options_.resume) return Status();
    client::CallOptions call;
    call.timeout = options_.timeout;
    const Result<client::ReplicaStatus> server = client_.call(client::AskStatus(), call);
    if (!server.ok()) return server.status();
    checkpoint_.emplace(source, stamp_, server.value().cluster.to_string(), form_of(options_));
    if (Status status = checkpoint_->read(); !status.ok()) return status;
    if (checkpoint_->keys() > 0) {
      progress_.erase();
      write_error(
          fmt::format("load: continues after the first {}", counted(checkpoint_->keys(), "key")));
    }
    return Status();
  }

  LoadSink sink() {
    return {
        [this](const std::string& key, std::string value) { put(key, std::move(value)); },
        [this](const std::string& name, const Status& status) { failures_.add(name, status); },
        [this](const std::string& text) {
          progress_.erase();
          write_error(fmt::format("load: {}", text));
        },
        [this] { loader_.drain(); },
        [this] { return !loader_.gave_up(); },
        [this](std::uint64_t done, std::uint64_t total) {
          progress_.show(done, total, loader_.totals().stored);
        },
        [this](const DumpReader& dump, DumpReader::Entry entry) {
          put_leased(dump, std::move(entry));
        },
    };
  }

  void put(const std::string& key, std::string value) {
    if (!begin_key(key)) return;
    loader_.put(key, std::move(value));
    end_key();
  }

  void put_leased(const DumpReader& dump, DumpReader::Entry entry) {
    const std::string key = entry.key;
    if (!begin_key(key)) return;
    if (const Status status = leased_.put(dump, std::move(entry)); !status.ok()) {
      failures_.add(key, status);
    }
    end_key();
  }

  // Counts the key. Returns false if the load that is resumed has stored it.
  bool begin_key(const std::string& key) {
    ++keys_;
    repeated_.add(key);
    return !checkpoint_ || keys_ > checkpoint_->keys();
  }

  void end_key() {
    if (checkpoint_ && keys_ % kKeysBetweenNotes == 0) save_checkpoint();
  }

  // After a failure the checkpoint stays as it is, so that the next load repeats the failed keys.
  void save_checkpoint() {
    loader_.drain();
    if (failures_.count() > 0 || loader_.gave_up()) return;
    const Status status = checkpoint_->note(keys_);
    if (status.ok()) return;
    failures_.add({}, status);
  }

  void finish() {
    failures_.sum_up();
    if (loader_.gave_up()) write_error("load: given up, the rest was not tried");
    if (checkpoint_ && failures_.count() == 0 && !loader_.gave_up()) checkpoint_->remove();
  }

  const Options& options_;
  const LoadRules rules_;
  client::Client& client_;
  Progress progress_;
  Failures failures_;
  client::Loader loader_;
  LeasedKeys leased_;
  std::unique_ptr<InputFile> file_;           // the source; null if it is not a regular file
  std::optional<snapshot::Reader> snapshot_;  // in place of that
  FileStamp stamp_;                           // of the source
  std::optional<LoadCheckpoint> checkpoint_;
  std::uint64_t keys_ = 0;  // number of keys read from the source so far
  RepeatedKeys repeated_;
};

}  // namespace

ExitStatus run_load(const Options& options, Session& session) {
  if (options.users_folder) return run_load_users(options);
  if (options.replace && (describes_file(options) || options.skip_hidden)) {
    return report_not_tried(
        "load", Status::invalid(
                    "--replace takes a dump only, without --format, --header and --skip-hidden"));
  }
  if (options.dry_run) return run_load_trial(options);
  if (options.replace && snapshot::is_snapshot_file(options.arguments[0])) {
    return report_not_tried("load", Status::invalid("--replace takes no snapshot of etcd"));
  }
  if (options.replace) return run_replace(options, session);
  if (options.transport == net::Transport::kUdp) {
    return report_not_tried("load", Status::invalid("goes over TCP only, without -t udp"));
  }
  const Result<client::Client*> client = session.client();
  if (!client.ok()) return report_not_tried("load", client.status());
  Load load(options, *client.value());
  const ExitStatus status = load.run();
  client.value()->saw(load.seen());
  return status;
}

}  // namespace rkv::cli
