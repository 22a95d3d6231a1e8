#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <functional>
#include <future>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "base/counted.h"
#include "base/json.h"
#include "client/core/client.h"
#include "client/core/cluster_verdict.h"
#include "client/status/status_query.h"
#include "formats/dump/dump_format.h"
#include "model/cluster/counter_names.h"
#include "rkv/bulk/backup.h"
#include "rkv/bulk/backup_folder.h"
#include "rkv/bulk/dump_file.h"
#include "rkv/bulk/dump_leases.h"
#include "rkv/handlers.h"
#include "rkv/history/cluster_history.h"
#include "rkv/history/past_pages.h"
#include "rkv/io/output.h"
#include "rkv/io/progress.h"
#include "rkv/io/stop_signals.h"
#include "rkv/syntax/selection.h"

namespace rkv::cli {
namespace {

// How often a dump asks for a page while its output is blocked. A replica keeps the revision for a
// minute after each page, so several of these calls may fail.
constexpr std::chrono::seconds kKeepRevisionInterval{5};
constexpr Duration kBackupNewsTime = seconds(2);  // for each step of tell_of_backup()

bool is_whole_dump(const Options& options) {
  return !options.prefix && !options.from && !options.to;
}

// A dump in progress: reads pages and writes lines.
class Dump {
 public:
  Dump(ReadPoint point, const Options& options, client::Range range)
      : point_(std::move(point)), options_(options) {
    query_.range = std::move(range);
    query_.revision = point_.revision;
    call_.reads_compacted = true;
  }

  Status to_output();
  // `file` must not have been opened yet.
  Status to_file(DumpFile& file);
  // The same for a dump that is never resumed: a failure, also of `after_page`, leaves no file. It
  // reads at eventual consistency where the replication has no other listing.
  Status to_file_or_nothing(DumpFile& file, const std::function<Status()>& after_page);

  std::uint64_t keys() const { return hash_.keys(); }
  std::optional<std::uint64_t> revision() const { return revision_; }
  std::string hash() const { return hash_.hex(); }
  double elapsed_s() const {
    return std::chrono::duration<double>(std::chrono::steady_clock::now() - started_).count();
  }
  void erase_progress() { progress_.erase(); }

 private:
  using Write = std::function<Status(std::string_view)>;

  Status begin();
  void read_past();
  client::PageOutcome next_page();
  Status write_pages(const Write& write, const std::function<Status()>& note);
  Result<std::string> lines_of(const client::PageOutcome& page);
  Status write_to_output(std::string_view lines);
  void keep_revision();
  Status go_on_with(DumpFile& file, const DumpCheckpoint& checkpoint);

  ReadPoint point_;
  client::Client& client_ = *point_.client;
  const Options& options_;
  client::CallOptions call_ = point_.call;  // for pages
  DumpedLeases leases_{client_, call_};
  Progress progress_;
  const std::chrono::steady_clock::time_point started_ = std::chrono::steady_clock::now();
  client::RangeQuery query_;                       // for the next page
  std::optional<client::PageOutcome> page_ahead_;  // the answer to it, if it was read early
  std::optional<PastPages> past_;                  // if it is there, it makes the pages
  bool has_last_page_ = false;
  client::ReplicaStatus described_;  // the source of the header
  Json header_;
  bool is_one_revision_ = false;
  std::uint64_t keys_total_ = 0;  // 0: not known
  DumpHash hash_;
  std::optional<std::uint64_t> revision_;
  bool has_begun_ = false;
};

// Gets the fields of the header, and the number of keys for the progress line.
Status Dump::begin() {
  client::CallOptions call;
  call.timeout = options_.timeout;
  const Result<client::ReplicaStatus> status = client_.call(client::AskStatus(), call);
  if (!status.ok()) return status.status();
  described_ = status.value();
  if (is_whole_dump(options_) && !options_.at) keys_total_ = status.value().keys;
  is_one_revision_ = status.value().replication == "paxos";
  header_["cluster"] = status.value().cluster.to_string();
  header_["replication"] = status.value().replication;
  add_range(header_, options_);
  call_.wants_leases = is_one_revision_;
  return Status();
}

Result<std::string> Dump::lines_of(const client::PageOutcome& page) {
  std::string lines;
  if (!has_begun_) {
    header_["revision"] = is_one_revision_ ? Json(page.position) : Json();
    hash_.set_header(header_);
    lines = dump_header(header_);
    has_begun_ = true;
  }
  leases_.read_ahead(page.entries);
  for (const auto& [key, entry] : page.entries) {
    const Result<DumpLease> lease = leases_.find(entry.lease);
    if (!lease.ok()) return lease.status();
    hash_.add(key, entry.value, lease.value(), entry.version);
    lines += dump_entry(key, entry.value, lease.value(), entry.version);
  }
  return lines;
}

// After a failure, the replica makes the pages, or says why it cannot.
void Dump::read_past() {
  if (query_.revision == 0 || !is_one_revision_) return;
  const std::uint64_t state_bytes = counter_of(described_, kSizeCounter).value_or(0);
  const Status status = past_.emplace(client_, query_, call_, state_bytes).read_history();
  if (status.code() == StatusCode::kInternal) {
    write_error("dump: warning: it may be slow without " + status.reason());
  }
  if (!status.ok()) past_.reset();
}

client::PageOutcome Dump::next_page() {
  if (past_) return past_->next_page();
  if (page_ahead_) return *std::exchange(page_ahead_, {});
  return client_.call(client::ReadPage{query_}, call_);
}

Status Dump::write_pages(const Write& write, const std::function<Status()>& note) {
  read_past();
  while (true) {
    client::PageOutcome page = next_page();
    if (!page.status.ok()) return point_.explain(page.status);
    // A server that lags or does not serve still answers STATUS. The client has left it by now.
    if (!has_begun_ && (page.server != described_.server || !described_.problem.empty())) {
      if (Status status = begin(); !status.ok()) return status;
    }
    if (is_one_revision_) revision_ = page.position;
    Result<std::string> made = lines_of(page);
    if (!made.ok()) return made.status();
    std::string& lines = made.value();
    const bool is_last = page.next.empty();
    if (is_last) lines += dump_end(hash_);
    has_last_page_ = is_last;
    query_.go_on(std::move(page));
    if (Status status = write(lines); !status.ok()) return status;
    progress_.show(hash_.keys(), keys_total_, hash_.keys());
    if (is_last) return Status();
    if (Status status = note(); !status.ok()) return status;
  }
}

// Asks for the next page, for the first time or again. It keeps the answer, because the replica
// drops the revision soon after the last page. A failure is left to the call that needs the page.
void Dump::keep_revision() {
  if (!is_one_revision_ || has_last_page_ || past_) return;
  client::PageOutcome page = client_.call(client::ReadPage{query_}, call_);
  if (!page.status.ok()) return;
  has_last_page_ = page.next.empty();
  page_ahead_ = std::move(page);
}

// The reader may stall for any time, so another thread writes. If the system has no thread for
// that, get() writes.
Status Dump::write_to_output(std::string_view lines) {
  std::future<bool> written = std::async(std::launch::async | std::launch::deferred, [lines] {
    write_output(lines);
    return flush_output();
  });
  while (written.wait_for(kKeepRevisionInterval) == std::future_status::timeout) keep_revision();
  // close_output() reports the reason.
  return written.get() ? Status() : Status::internal("the output cannot be written");
}

Status Dump::to_output() {
  if (Status status = begin(); !status.ok()) return status;
  return write_pages([this](std::string_view lines) { return write_to_output(lines); },
                     [] { return Status(); });
}

Status Dump::go_on_with(DumpFile& file, const DumpCheckpoint& checkpoint) {
  if (checkpoint.range != describe_range(options_)) {
    return Status::invalid(fmt::format("{} is a dump of {}, not of {}",
                                       printable(file.part_path(), 300), checkpoint.range,
                                       describe_range(options_)));
  }
  if (!hash_.has_leases()) {
    return Status::invalid(printable(file.part_path(), 300) +
                           " was begun in an older format: run the dump again without --resume");
  }
  has_begun_ = true;
  query_.token = checkpoint.token;
  query_.server = checkpoint.server;
  progress_.erase();
  write_error(fmt::format("dump: continues after {}", counted(hash_.keys(), "key")));
  return Status();
}

Status Dump::to_file(DumpFile& file) {
  if (Status status = file.check_path(); !status.ok()) return status;
  if (Status status = begin(); !status.ok()) return status;
  std::optional<DumpCheckpoint> checkpoint;
  if (options_.resume) {
    Result<std::optional<DumpCheckpoint>> found = file.reopen(&hash_);
    if (!found.ok()) return found.status();
    checkpoint = std::move(found).value();
  }
  Status status = checkpoint ? go_on_with(file, *checkpoint) : file.create();
  if (!status.ok()) return status;
  const auto write = [&file](std::string_view lines) { return file.write(lines); };
  const auto note = [&] {
    return file.save_checkpoint(
        {query_.token, query_.server, 0, describe_range(options_), revision_.value_or(0)});
  };
  status = write_pages(write, note);
  if (status.ok()) status = file.commit();
  // A failure of the file is kInternal. Its disk may be full, and others need the room.
  if (!has_begun_ || status.code() == StatusCode::kInternal) file.discard();
  if (status.code() == StatusCode::kRevisionGone && checkpoint) {
    return {StatusCode::kRevisionGone,
            fmt::format("revision {} is not kept any more ({}); run it again without --resume",
                        checkpoint->revision, status.reason())};
  }
  return status;
}

Status Dump::to_file_or_nothing(DumpFile& file, const std::function<Status()>& after_page) {
  if (Status status = file.check_path(); !status.ok()) return status;
  if (Status status = begin(); !status.ok()) return status;
  if (!is_one_revision_) call_.consistency = client::Consistency::kEventual;
  if (Status status = file.create(); !status.ok()) return status;
  const auto write = [&](std::string_view lines) {
    const std::uint64_t state_bytes = counter_of(described_, kSizeCounter).value_or(0);
    const Status room = options_.kept_backups ? check_room_for_backup(options_.arguments[0],
                                                                      lines.size(), state_bytes)
                                              : Status();
    return room.ok() ? file.write(lines) : room;
  };
  Status status = write_pages(write, after_page);
  if (status.ok()) status = file.commit();
  if (!status.ok()) file.discard();
  return status;
}

void write_totals(const Dump& dump, OutputFormat format) {
  const double elapsed_s = dump.elapsed_s();
  if (format != OutputFormat::kJson) {
    const std::string revision =
        dump.revision() ? fmt::format(" of revision {}", *dump.revision()) : "";
    write_output(fmt::format("dumped {}{} in {:.3f} s, hash {}\n", counted(dump.keys(), "key"),
                             revision, elapsed_s, dump.hash()));
    return;
  }
  Json object;
  object["keys"] = dump.keys();
  object["revision"] = dump.revision() ? Json(*dump.revision()) : Json();
  object["xxh3_128"] = dump.hash();
  object["seconds"] = elapsed_s;
  write_output(to_text(object));
}

// The backup is good even if no replica hears of it. The client's own server is told first, because
// the addresses of the list may not work at this host.
void tell_of_backup(client::Client& client) {
  const client::ShareNotes news{client::ShareNotes::News::kBackup};
  if (!client.call(news, {kBackupNewsTime}).ok()) return;
  const Result<client::ReplicaList> list = client.call(client::AskReplicas(), {kBackupNewsTime});
  if (!list.ok() || list.value().replicas.size() < 2) return;
  client::ask_each(client.target().with_servers(client::servers_of(list.value().replicas)), news,
                   kBackupNewsTime);
}

ExitStatus dump_to_output(Dump& dump) {
  const Status status = dump.to_output();
  dump.erase_progress();
  return status.ok() ? kExitOk : report("dump", status);
}

ExitStatus dump_to_file(Dump& dump, const Options& options) {
  if (promises_other_packing(options.arguments[0])) {
    write_error(fmt::format(
        "dump: warning: {} is written as plain text: only a name with .gz or .zst is packed",
        printable(options.arguments[0], 300)));
  }
  DumpFile file(options.arguments[0]);
  const Status status =
      options.at ? dump.to_file_or_nothing(file, [] { return Status(); }) : dump.to_file(file);
  dump.erase_progress();
  if (status.ok()) {
    write_totals(dump, options.format);
    return kExitOk;
  }
  const ExitStatus exit_status = report("dump", status);
  const bool may_pass =
      status.code() == StatusCode::kUnavailable || status.code() == StatusCode::kBusy;
  if (may_pass && dump.keys() > 0 && !options.at) {
    write_error(fmt::format("dump: {} in {} so far; --resume continues it, for about a minute",
                            counted(dump.keys(), "key"), printable(file.part_path(), 300)));
  }
  return exit_status;
}

ExitStatus dump_to_folder(Dump& dump, const Options& options, std::uint64_t kept) {
  const Result<std::string> path = prepare_backup_folder(options.arguments[0]);
  if (!path.ok()) return report("dump", path.status());
  DumpFile file(path.value());
  Status status;
  {
    const StopSignals signals;
    status = dump.to_file_or_nothing(file, StopSignals::check);
  }
  dump.erase_progress();
  StopSignals::raise_last();
  if (!status.ok()) return report("dump", status);
  write_totals(dump, options.format);
  status = remove_old_backups(path.value(), kept);
  return status.ok() ? kExitOk : report("dump: an old backup stays", status);
}

}  // namespace

Result<std::uint64_t> save_all_keys(client::Client& client, const Options& options,
                                    const std::string& path,
                                    const std::function<Status()>& after_page) {
  if (std::error_code error; std::filesystem::exists(path, error)) {
    return Status::invalid(fmt::format("{} exists already: move it away", printable(path, 300)));
  }
  Options of_all_keys;
  of_all_keys.command = "dump";
  of_all_keys.timeout = options.timeout;
  Dump dump({&client, of_all_keys.call()}, of_all_keys, {});
  DumpFile file(path, Packing::kQuickZstd);
  if (Status status = dump.to_file_or_nothing(file, after_page); !status.ok()) return status;
  return dump.keys();
}

ExitStatus run_dump(const Options& options, Session& session) {
  const Result<std::optional<client::Range>> range = range_of(options);
  if (!range.ok()) return report("dump", range.status());
  const bool is_to_output =
      options.arguments.empty() || (options.arguments[0] == "-" && !options.literal_value);
  if (is_to_output && options.resume) {
    return report("dump", Status::invalid("--resume goes with a FILE"));
  }
  if (options.kept_backups && (is_to_output || options.resume || !is_whole_dump(options))) {
    return report("dump",
                  Status::invalid("--keep goes with a folder, without a range and --resume"));
  }
  if (options.at && (options.resume || options.kept_backups)) {
    return report("dump", Status::invalid("--at goes with neither --resume nor --keep"));
  }
  if (options.transport == net::Transport::kUdp) {
    return report("dump", Status::invalid("goes over TCP only, without -t udp"));
  }
  const client::Range keys = range.value().value_or(client::Range{});
  Result<ReadPoint> point = find_read_point(options, keys, session);
  if (!point.ok()) return report("dump", point.status());
  client::Client& client = *point.value().client;
  Dump dump(std::move(point).value(), options, keys);
  const ExitStatus status = options.kept_backups
                                ? dump_to_folder(dump, options, *options.kept_backups)
                            : is_to_output ? dump_to_output(dump)
                                           : dump_to_file(dump, options);
  if (status == kExitOk && is_whole_dump(options) && !options.at) tell_of_backup(client);
  return status;
}

}  // namespace rkv::cli
