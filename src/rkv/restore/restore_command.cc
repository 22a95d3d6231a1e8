// rkv restore: checks, asks and tells. restore_run.h has the steps.

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <ctime>
#include <filesystem>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "base/byte_size.h"
#include "base/bytes.h"
#include "base/counted.h"
#include "base/duration_text.h"
#include "base/json.h"
#include "client/core/client_id.h"
#include "client/core/cluster_verdict.h"
#include "formats/backup/backup_file.h"
#include "model/cluster/cluster.h"
#include "model/cluster/counter_names.h"
#include "model/cluster/release.h"
#include "os/posix/first_revision.h"
#include "rkv/admin/replica_survey.h"
#include "rkv/bulk/backup.h"
#include "rkv/handlers.h"
#include "rkv/io/output.h"
#include "rkv/io/progress.h"
#include "rkv/io/question.h"
#include "rkv/io/spool.h"
#include "rkv/io/stop_signals.h"
#include "rkv/restore/restore_run.h"

namespace rkv::cli {
namespace {

constexpr Duration kReadyTime = seconds(3);
constexpr Duration kReadyPause = milliseconds(100);
constexpr int kCopiesInASecondMax = 100;
constexpr std::uint64_t kKeysPerProgress = 1024;

// A new name in the current folder.
std::string name_for_old_data() {
  const std::string stem =
      fmt::format("rkv-before-restore-{:%Y%m%d-%H%M%S}", fmt::gmtime(std::time(nullptr)));
  std::string name = stem + ".dump.zst";
  for (int copy = 2; copy < kCopiesInASecondMax && ::access(name.c_str(), F_OK) == 0; ++copy) {
    name = fmt::format("{}_{}.dump.zst", stem, copy);
  }
  return name;
}

// The exit status must say what has become of the data, also if the output cannot be written. After
// write_output() it would not.
void write_unchecked(const std::string& text) { dprintf(STDOUT_FILENO, "%s", text.c_str()); }

// One run of the command.
class RestoreCommand {
 public:
  RestoreCommand(const Options& options, client::Client& client)
      : options_(options), client_(client), calls_(client.target(), options.timeout) {}

  ExitStatus run();

 private:
  Status prepare();
  Status check_file();
  bool renumbers_leases() const;
  Status make_draft();
  Status check_versions();
  Status with_way_out(const Status& not_ready);
  void describe_origin();
  void describe();
  Status replace_data();
  Status save_old_data();
  void say(const std::string& line) const;

  const Options& options_;
  client::Client& client_;
  MemberCalls calls_;
  RestoreRun run_{calls_, options_.timeout};
  std::string source_;
  std::unique_ptr<backup::BackupFile> file_;
  restore::Plan draft_;
  Json result_;
};

// With -w json, standard output has the result alone.
void RestoreCommand::say(const std::string& line) const {
  if (options_.format == OutputFormat::kJson) return write_error("restore: " + line);
  write_unchecked(line + "\n");
}

Status RestoreCommand::check_file() {
  const std::string& path = options_.arguments[0];
  std::error_code error;
  source_ = path == "-" ? "standard input"
                        : std::filesystem::absolute(path, error).lexically_normal().string();
  auto opened = backup::BackupFile::open(path, {spool_folder(), true});
  Status status = opened.status();
  if (status.ok()) {
    file_ = std::move(opened).value();
    if (renumbers_leases()) file_->renumber_leases(client::draw_client_id());
    Progress progress;
    status = file_->read([&](const restore::Record& /*record*/) {
      const std::uint64_t keys = file_->contents().keys;
      if (keys % kKeysPerProgress == 0) progress.show(0, 0, counted(keys, "key") + " checked");
      return Status();
    });
  }
  if (status.ok()) status = file_->check_has_all_keys();
  if (status.ok()) return {};
  return status.with_reason(printable(path == "-" ? source_ : path, 300) + ": " + status.reason());
}

// A gateway's snapshot is a backup, and the locks in it must end. With etcd's own files, the
// clients move to this cluster and keep their sessions.
bool RestoreCommand::renumbers_leases() const {
  return options_.new_leases || (file_->is_of_gateway() && !options_.keep_leases);
}

// All members must build the same state, and those of 0.5.0 give each key of a dump version 1.
Status RestoreCommand::check_versions() {
  if (file_->versions_hash().empty()) return {};
  const auto status = client_.call(client::AskStatus(), {.timeout = options_.timeout});
  if (!status.ok()) return status.status();
  if (counter_of(status.value(), kClusterFeaturesCounter) >= kRelease060) {
    return {};
  }
  file_->forget_versions();
  write_error(
      "restore: warning: a member is older than 0.6.0, so each key gets version 1. Upgrade all "
      "members first to keep the versions");
  return {};
}

// Members that have just started need a moment to meet.
Status RestoreCommand::make_draft() {
  const TimePoint end = net::EventLoop::read_clock() + std::min(options_.timeout, kReadyTime);
  for (;; calls_.pause(kReadyPause)) {
    if (Status status = calls_.call(calls_.all(), {}); !status.ok()) return status;
    std::vector<restore::MemberState> states;
    for (const auto& member : calls_.all()) {
      const restore::Report& report = member.report.value();
      // The real run meets this refusal when it begins.
      if (options_.dry_run && report.plan) return restore::another_restore(member.id, *report.plan);
      states.push_back(report.member);
    }
    const Result<restore::Plan> draft = restore::make_draft(file_->contents(), source_, states);
    if (draft.ok()) draft_ = draft.value();
    const bool may_pass = draft.status().code() == StatusCode::kUnavailable;
    if (!may_pass) return draft.status();
    if (net::EventLoop::read_clock() >= end) return with_way_out(draft.status());
  }
}

// The reason of a member advises a change of members. Without a quorum, other advice replaces it.
Status RestoreCommand::with_way_out(const Status& not_ready) {
  const auto list = client_.call(client::AskReplicas(), {.timeout = options_.timeout});
  if (!list.ok()) return not_ready;
  std::vector<StatusRow> rows = ask_all(list.value().replicas, options_, client_.target());
  ask_named(client_.target(), options_, rows);
  const std::string advice = advice_without_quorum(rows);
  return advice.empty() ? not_ready : not_ready.with_reason(advice);
}

void RestoreCommand::describe_origin() {
  const std::string cluster = printable(file_->cluster());
  if (!cluster.empty()) {
    const bool is_own = cluster == draft_.old.cluster.to_string();
    say(fmt::format("It is of cluster {}, which is {}the present one.", cluster,
                    is_own ? "" : "not "));
  }
  if (const std::optional<std::uint64_t> at_s = file_->modified_s()) {
    const auto now_s = static_cast<std::uint64_t>(std::time(nullptr));
    say(*at_s > now_s ? "The time of the file lies in the future."
                      : fmt::format("The file was last written {} ago.", rough_age(now_s - *at_s)));
  }
}

void RestoreCommand::describe() {
  const restore::Contents& file = file_->contents();
  const restore::MemberState& old = calls_.all().front().report.value().member;
  std::vector<std::string> servers;
  for (const auto& member : calls_.all()) servers.push_back(member.server.name());
  say(fmt::format("{} is {}{}: {} and {}, {}.", printable(source_, 300),
                  file_->is_of_gateway() ? "a snapshot of rkv-etcd"
                  : file.is_snapshot     ? "etcd's data"
                                         : "a dump",
                  file.revision == 0 ? "" : fmt::format(" of revision {}", file.revision),
                  counted(file.keys, "key"), counted(file.leases, "lease"),
                  size_text(file.size_bytes())));
  describe_origin();
  for (const std::string& line : file_->warnings()) write_error("restore: warning: " + line);
  say(fmt::format("It replaces all data of cluster {} at {}: {}, {}.",
                  old.configuration.cluster.to_string(), fmt::join(servers, ", "),
                  counted(old.keys, "key"), size_text(old.size_bytes)));
  if (old.is_paxos) say("The history ends: 'rkv undo' and --at cannot go back behind the restore.");
  say(file.is_snapshot && file.leases > 0 && !renumbers_leases()
          ? "Watches end. Leases keep their ids, so an old holder of a lock may work beside a new "
            "one without end. Give --new-leases, unless the clients move here with this file."
          : "Locks and watches end. An old holder may work beside a new one for the TTL of its "
            "lock.");
  say(options_.no_backup
          ? "The present data is not saved."
          : "The present data is saved in this folder first. Writes after that are in no file.");
  result_ = {{"restored", false},
             {"keys", file.keys},
             {"leases", file.leases},
             {"size_bytes", file.size_bytes()},
             {"file_revision", file.revision == 0 ? Json() : Json(file.revision)},
             {"old_cluster", old.configuration.cluster.to_string()},
             {"old_keys", old.keys}};
}

Status RestoreCommand::prepare() {
  Status status = check_file();
  if (status.ok()) status = calls_.find_members(client_);
  if (status.ok()) status = make_draft();
  if (status.ok()) status = check_versions();
  if (!status.ok()) return status;
  status = posix::first_revision(draft_.revision, options_.revision).status();
  if (!status.ok()) return status;
  if (!options_.no_backup && ::access(".", W_OK) != 0) {
    return Status::invalid(
        "the present data cannot be saved in this folder: go to another, or give --no-backup");
  }
  describe();
  if (options_.yes || options_.dry_run) return {};
  // The answer may take long, and is meant for the cluster that was shown.
  const ClusterId shown = draft_.old.cluster;
  status = ask_for_yes("replace all data");
  if (status.ok()) status = make_draft();
  if (!status.ok() || draft_.old.cluster == shown) return status;
  return Status::unavailable("another cluster serves there by now");
}

Status RestoreCommand::save_old_data() {
  const std::string name = name_for_old_data();
  Status of_members;
  const Result<std::uint64_t> keys =
      save_all_keys(client_, options_, name, [&] { return of_members = run_.keep_alive(); });
  if (!of_members.ok()) {
    return of_members.with_reason(
        of_members.reason() + " (rkv was saving the present data, which --no-backup would skip)");
  }
  if (!keys.ok()) {
    return Status::unavailable("the present data cannot be saved, which --no-backup would skip: " +
                               keys.status().reason());
  }
  say(fmt::format("Saved {} in {}.", counted(keys.value(), "key"), name));
  result_["backup"] = name;
  return {};
}

Status RestoreCommand::replace_data() {
  const StopSignals signals;
  say("Sending the data. The cluster serves meanwhile.");
  Status status = run_.stage(draft_, options_.revision, *file_);
  if (status.ok()) say("All members have the new data ready.");
  if (status.ok() && !options_.no_backup) status = save_old_data();
  if (status.ok()) status = run_.commit();
  if (!status.ok()) {
    run_.drop();
    return status;
  }
  const Result<std::vector<ReplicaId>> missing = run_.await_service();
  if (!missing.ok()) return missing.status();
  const restore::Plan& plan = run_.plan();
  say(fmt::format("Restored {}: cluster {} serves, from revision {} on.",
                  counted(plan.contents.keys, "key"), plan.id.to_string(), plan.revision));
  result_.update({{"restored", true},
                  {"cluster", plan.id.to_string()},
                  {"revision", plan.revision},
                  {"missing", Json::array()}});
  for (const ReplicaId id : missing.value()) {
    write_error("restore: warning: " + name_of(id) + " is missing; it follows when it is back");
    result_["missing"].push_back(id.value);
  }
  return {};
}

ExitStatus RestoreCommand::run() {
  Status status = prepare();
  if (status.ok() && !options_.dry_run) status = replace_data();
  if (status.ok()) {
    if (options_.dry_run) say("All fits. Nothing was changed.");
    if (options_.format == OutputFormat::kJson) write_unchecked(to_text(result_));
    return kExitOk;
  }
  write_error("restore: " + status.reason());
  write_error(status.code() != StatusCode::kUnknown
                  ? "restore: nothing was changed"
                  : "restore: the members go on by themselves when all are up. It is done if "
                    "'rkv -w json status' shows cluster " +
                        run_.plan().id.to_string());
  return exit_status_of(status.code());
}

}  // namespace

ExitStatus run_restore(const Options& options, Session& session) {
  if (options.transport == net::Transport::kUdp) {
    return report("restore", Status::invalid("goes over TCP only, without -t udp"));
  }
  if (options.new_leases && options.keep_leases) {
    return report("restore", Status::invalid("--new-leases and --keep-leases exclude each other"));
  }
  const Result<client::Client*> client = session.client();
  if (!client.ok()) return report("restore", client.status());
  return RestoreCommand(options, *client.value()).run();
}

}  // namespace rkv::cli
