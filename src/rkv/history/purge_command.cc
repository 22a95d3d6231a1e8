// rkv purge.

#include <fmt/format.h>

#include <chrono>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/counted.h"
#include "base/json.h"
#include "base/parse_number.h"
#include "model/cluster/cluster.h"
#include "rkv/handlers.h"
#include "rkv/history/cluster_history.h"
#include "rkv/io/output.h"
#include "rkv/io/progress.h"
#include "rkv/io/question.h"

namespace rkv::cli {
namespace {

constexpr std::chrono::milliseconds kPurgePollInterval{100};

// Returns the first failure, when every replica is done or has failed. An election or a restart may
// keep a replica from answering for the time of `patience`.
Status purge_at_all(ClusterHistory& history, Position revision, Duration patience) {
  std::vector<std::pair<client::AtReplica, TimePoint>> unfinished;  // with their last answers
  for (const client::AtReplica& each : history.times().replicas()) {
    unfinished.emplace_back(each, net::EventLoop::read_clock());
  }
  Status failure;
  for (Progress progress;; std::this_thread::sleep_for(kPurgePollInterval)) {
    for (const auto& [replica, answered] : std::exchange(unfinished, {})) {
      const client::PurgeOutcome outcome =
          history.client().call(client::Purge{replica, {kv::Purge::Scope::kAll, revision}});
      const Status& status = outcome.status;
      const TimePoint now = net::EventLoop::read_clock();
      if (status.ok() && !outcome.is_done) {
        unfinished.push_back({{replica.id, outcome.server}, now});
      } else if (status.code() == StatusCode::kUnavailable && now < answered + patience) {
        unfinished.emplace_back(replica, answered);
      } else if (!status.ok() && failure.ok()) {
        failure = status.with_reason(name_of(replica.id) + ": " + status.reason());
      }
    }
    if (unfinished.empty()) return failure;
    progress.show(0, 0, "waits for " + counted(unfinished.size(), "replica"));
  }
}

// Nothing happens unless the caller is an admin, and every replica can purge.
Status prepare_purge(const Options& options, ClusterHistory& history, Position revision) {
  Status status = history.check_is_past(revision);
  if (status.ok()) status = purge_at_all(history, 0, {});
  if (!status.ok() || options.yes) return status;
  write_error(fmt::format("purge: nothing can read or undo the history up to {} afterwards",
                          history.describe(revision)));
  status = ask_for_yes("remove its old values for good");
  if (status.ok()) status = history.check_is_same_cluster();
  return status.ok() ? purge_at_all(history, 0, {}) : status;
}

}  // namespace

ExitStatus run_purge(const Options& options, Session& session) {
  const std::optional<Position> named =
      options.arguments.empty() ? 0 : parse_number<Position>(options.arguments[0], 1);
  if (!named) {
    return report_not_tried("purge", Status::invalid(fmt::format("'{}' is no revision",
                                                                 printable(options.arguments[0]))));
  }
  Result<ClusterHistory> opened = ClusterHistory::open(options, session);
  if (!opened.ok()) return report_not_tried("purge", opened.status());
  ClusterHistory& history = opened.value();
  const Position revision = *named != 0 ? *named : history.present();
  Status status = prepare_purge(options, history, revision);
  if (!status.ok()) return report_not_tried("purge", status);
  status = history.client().call(client::Compact{revision}).status;
  if (!status.ok()) return report("purge", status);
  status = purge_at_all(history, revision, options.timeout);
  if (!status.ok()) {
    return report("purge", {StatusCode::kPartlyApplied,
                            fmt::format("{}; repeat 'rkv purge {}'", status.reason(), revision)});
  }
  const std::size_t replicas = history.times().replicas().size();
  write_done(options.format == OutputFormat::kJson
                 ? to_text(Json{{"revision", revision}, {"replicas", replicas}})
                 : fmt::format("ok, purged up to revision {} at {}\n", revision,
                               counted(replicas, "replica")));
  write_error(
      "purge: logs, kept replies and backups may still have a value: see docs/security.txt");
  return kExitOk;
}

}  // namespace rkv::cli
