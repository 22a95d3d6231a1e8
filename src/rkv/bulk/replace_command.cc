#include "rkv/bulk/replace_command.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/counted.h"
#include "base/json.h"
#include "client/core/client.h"
#include "client/recipes/listing.h"
#include "client/recipes/loader.h"
#include "formats/dump/dump_format.h"
#include "formats/input/text_input.h"
#include "rkv/bulk/dump_leases.h"
#include "rkv/io/output.h"
#include "rkv/io/progress.h"
#include "rkv/syntax/files.h"

namespace rkv::cli {
namespace {

// `text` must outlive the result.
DumpEntries entries_of_dump(Input& text) {
  return {[&text](char* buffer, std::size_t size) { return text.read(buffer, size); },
          "a dump that was edited needs --ignore-hash in place of --replace"};
}

// Reads the whole dump, and returns its range. Its keys must be in order and in the range.
Result<client::Range> check(InputFile& file, Progress& progress) {
  input::TextInput text(file);
  DumpEntries dump = entries_of_dump(text);
  const std::uint64_t size = file.size();
  std::string first;
  std::string last;
  while (true) {
    const Result<std::optional<DumpReader::Entry>> entry = dump.next();
    if (!entry.ok()) return entry.status();
    if (!entry.value()) break;
    const std::string& key = entry.value()->key;
    if (key <= last) {
      return Status::invalid(
          fmt::format("key {} is not behind the one before it", printable(key, 300)));
    }
    if (first.empty()) first = key;
    last = key;
    progress.show(size - file.size(), size, 0);
  }
  const Result<DumpRange> named = dump.reader().range();
  if (!named.ok()) return named.status();
  const auto& [prefix, from, to] = named.value();
  const client::Range range = prefix ? client::Range::of_prefix(*prefix) : client::Range{from, to};
  for (const std::string& key : {first, last}) {
    if (key.empty() || (key >= range.first && (range.end.empty() || key < range.end))) continue;
    return Status::invalid(
        fmt::format("key {} is not in the range of the dump", printable(key, 300)));
  }
  if (Status status = file.rewind(); !status.ok()) return status;
  return range;
}

// Reads the keys of the cluster and those of the dump in step, and changes only what differs.
// The data first shrinks and then grows, so a store at its limit of size takes a dump that fits.
class Replacement {
 public:
  Replacement(const Options& options, client::Client& client)
      : options_(options),
        client_(client),
        loader_(client, {.timeout = options.timeout},
                [this](const std::string&, const Status& status) {
                  if (failure_.ok()) failure_ = status;
                }),
        leased_(client, loader_, options.timeout) {}

  Status run(InputFile& file, const client::Range& range) {
    Status status = loader_.start();
    if (status.ok()) status = compare_and_remove(file, range);
    if (status.ok()) status = remove_gathered();
    for (const Round round : {Round::kShorter, Round::kShorterOnLease, Round::kRest}) {
      if (status.ok() && failure_.ok()) status = put_keys_of(round, file);
      loader_.drain();
    }
    client_.saw(loader_.seen());
    return status.ok() ? failure_ : status;
  }

  std::uint64_t put() const { return loader_.totals().stored; }
  std::uint64_t removed() const { return removed_; }
  std::uint64_t unchanged() const { return unchanged_; }
  std::uint64_t left_alone() const { return leased_.left_alone() + kept_locks_; }
  Progress& progress() { return progress_; }

 private:
  // When a key of the dump is put. A lease needs room before its key frees any.
  enum class Round : std::uint8_t { kNotAtAll, kShorter, kShorterOnLease, kRest };
  struct Planned {
    Round round = Round::kRest;
    bool was_on_lease = false;
  };
  // Puts under way would time out while a long run of other keys is read.
  static constexpr std::size_t kSkippedBytesMax = std::size_t{1} << 20;

  Status compare_and_remove(InputFile& file, const client::Range& range) {
    client::ListingOptions listing_options;
    listing_options.call = options_.call();
    listing_options.call.wants_leases = true;
    client::Listing listing(client_, range, listing_options);
    input::TextInput text(file);
    DumpEntries dump = entries_of_dump(text);
    const std::uint64_t size = file.size();
    std::uint64_t keys = 0;
    bool is_there = listing.next();
    Result<std::optional<DumpReader::Entry>> wanted = dump.next();
    while (listing.status().ok() && wanted.ok()) {
      if (!is_there && !wanted.value()) return Status();
      const int order = !is_there         ? 1
                        : !wanted.value() ? -1
                                          : listing.entry().key.compare(wanted.value()->key);
      const client::Entry* const present = order == 0 ? &listing.entry().entry : nullptr;
      if (order >= 0) {
        plan_.push_back(plan_for(*wanted.value(), present));
      } else if (Status status = remove(listing.entry()); !status.ok()) {
        return status;
      }
      if (order <= 0) is_there = listing.next();
      if (order >= 0) wanted = dump.next();
      progress_.show(size - file.size(), size, ++keys);
    }
    return wanted.ok() ? listing.status() : wanted.status();
  }

  // `present`: null if the cluster lacks the key.
  Planned plan_for(const DumpReader::Entry& wanted, const client::Entry* present) {
    if (present == nullptr) return {};
    const bool is_on_lease = present->lease != 0;
    if (wanted.lease.id == 0 && !is_on_lease && present->value == wanted.value) {
      ++unchanged_;
      return {Round::kNotAtAll};
    }
    if (wanted.value.size() >= present->value.size()) return {Round::kRest, is_on_lease};
    return {wanted.lease.id == 0 ? Round::kShorter : Round::kShorterOnLease, is_on_lease};
  }

  Status put_keys_of(Round round, InputFile& file) {
    if (!std::ranges::contains(plan_, round, &Planned::round)) return Status();
    if (Status status = file.rewind(); !status.ok()) return status;
    input::TextInput text(file);
    DumpEntries dump = entries_of_dump(text);
    std::size_t skipped_bytes = 0;
    for (std::size_t i = 0; failure_.ok(); ++i) {
      Result<std::optional<DumpReader::Entry>> read = dump.next();
      if (!read.ok()) return read.status();
      std::optional<DumpReader::Entry>& entry = read.value();
      if (entry.has_value() != (i < plan_.size())) return Status::invalid("the file has changed");
      if (!entry) break;
      progress_.show(i, plan_.size(), i);
      if (plan_[i].round != round) {
        skipped_bytes += entry->key.size() + entry->value.size();
        if (skipped_bytes < kSkippedBytesMax) continue;
        loader_.drain();
        skipped_bytes = 0;
      } else if (entry->lease.id == 0) {
        loader_.put(entry->key, std::move(entry->value));
      } else if (Status status =
                     leased_.put(dump.reader(), std::move(*entry), plan_[i].was_on_lease);
                 !status.ok()) {
        return status;
      }
    }
    return Status();
  }

  // The key of a lock stays, or the next waiter would run beside its holder.
  Status remove(const client::RangeEntry& present) {
    if (is_key_of_lock(present.key, present.entry.lease)) {
      ++kept_locks_;
      return Status();
    }
    gathered_.then.push_back(client::Step::del(present.key));
    return gathered_.then.size() < kStepsMax ? Status() : remove_gathered();
  }

  Status remove_gathered() {
    if (gathered_.then.empty()) return Status();
    const client::TransactOutcome outcome =
        client_.call(client::Transact{std::exchange(gathered_, {})}, options_.call());
    for (const client::StepResult& result : outcome.results) removed_ += result.version > 0 ? 1 : 0;
    return outcome.status;
  }

  const Options& options_;
  client::Client& client_;
  Progress progress_;
  Status failure_;  // the first one of a put
  client::Loader loader_;
  LeasedKeys leased_;
  client::Transaction gathered_;  // removals that have not been sent
  std::vector<Planned> plan_;     // for each key of the dump
  std::uint64_t removed_ = 0;
  std::uint64_t unchanged_ = 0;
  std::uint64_t kept_locks_ = 0;  // keys of locks that the dump lacks
};

Result<std::unique_ptr<InputFile>> open_dump(const Options& options) {
  if (options.transport == net::Transport::kUdp) {
    return Status::invalid("goes over TCP only, without -t udp");
  }
  if (options.resume || options.comments || options.ignore_hash) {
    return Status::invalid("--replace goes with none of --resume, --comments and --ignore-hash");
  }
  std::error_code error;
  if (!std::filesystem::is_regular_file(options.arguments[0], error)) {
    return Status::invalid("--replace goes with a regular FILE only");
  }
  return InputFile::open(options.arguments[0]);
}

// Only a listing of one revision tells reliably which keys the cluster has.
Status check_cluster(client::Client& client, const Options& options) {
  client::CallOptions call;
  call.timeout = options.timeout;
  const Result<client::ReplicaStatus> server = client.call(client::AskStatus(), call);
  if (!server.ok()) return server.status();
  const std::string& replication = server.value().replication;
  if (replication == "paxos") return Status();
  return Status::invalid(
      fmt::format("--replace needs replication paxos, and this cluster has {}", replication));
}

void write_totals(const Replacement& done, double elapsed_s, OutputFormat format) {
  if (format != OutputFormat::kJson) {
    write_done(fmt::format("put {}, removed {}, left {} as they were, in {:.3f} s{}\n",
                           counted(done.put(), "key"), done.removed(), done.unchanged(), elapsed_s,
                           left_alone_text(done.left_alone())));
    return;
  }
  Json object;
  object["put"] = done.put();
  object["removed"] = done.removed();
  object["unchanged"] = done.unchanged();
  object["left_alone"] = done.left_alone();
  object["seconds"] = elapsed_s;
  write_done(to_text(object));
}

}  // namespace

ExitStatus run_replace(const Options& options, Session& session) {
  const Result<std::unique_ptr<InputFile>> file = open_dump(options);
  if (!file.ok()) return report_not_tried("load", file.status());
  const Result<client::Client*> client = session.client();
  if (!client.ok()) return report_not_tried("load", client.status());
  Replacement replacement(options, *client.value());
  const Result<client::Range> range = check(*file.value(), replacement.progress());
  if (!range.ok()) {
    replacement.progress().erase();
    return report_not_tried(
        "load", {range.status().code(), fmt::format("{}: {}", printable(options.arguments[0], 300),
                                                    range.status().reason())});
  }
  if (const Status fits = check_cluster(*client.value(), options); !fits.ok()) {
    replacement.progress().erase();
    return report_not_tried("load", fits);
  }
  const auto started = std::chrono::steady_clock::now();
  const Status status = replacement.run(*file.value(), range.value());
  replacement.progress().erase();
  if (!status.ok()) {
    const ExitStatus exit_status = report("load", status);
    write_error(fmt::format("load: {} put and {} removed so far; run it again to go on",
                            counted(replacement.put(), "key"), replacement.removed()));
    return exit_status;
  }
  const std::chrono::duration<double> elapsed = std::chrono::steady_clock::now() - started;
  write_totals(replacement, elapsed.count(), options.format);
  return kExitOk;
}

}  // namespace rkv::cli
