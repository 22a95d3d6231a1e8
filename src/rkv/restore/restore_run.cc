#include "rkv/restore/restore_run.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>

#include "base/xdr.h"
#include "client/status/status_query.h"
#include "model/cluster/cluster.h"
#include "model/restore/messages.h"
#include "rkv/io/progress.h"
#include "rkv/io/stop_signals.h"

namespace rkv::cli {
namespace {

constexpr Duration kRestorePollInterval = milliseconds(10);
// For a call to members of which some may be down.
constexpr Duration kRestoreCallTime = seconds(2);
// How long rkv waits for further members when the new cluster serves.
constexpr Duration kLateMemberTime = seconds(3);
// A start may load all keys. A slow machine does so at this rate.
constexpr std::uint64_t kLoadedBytesPerSecond = std::uint64_t{10} << 20;

}  // namespace

Status RestoreRun::stage(const restore::Plan& draft, Position wanted_revision,
                         backup::BackupFile& file) {
  Status status = begin(draft, wanted_revision);
  if (status.ok()) status = send_records(file);
  if (status.ok()) {
    status =
        await_all([](const restore::Report& it) { return it.phase != restore::Phase::kStaging; });
  }
  if (!status.ok()) return status;
  for (const auto& member : calls_.all()) receipts_[member.id] = member.report.value().receipt;
  return {};
}

Status RestoreRun::begin(const restore::Plan& draft, Position wanted_revision) {
  calls_.call_once(calls_.all().first(1), {restore::Step::kPlan, {}, draft, wanted_revision},
                   timeout_);
  const Result<restore::Report>& report = calls_.all().front().report;
  if (!report.ok()) return report.status();
  plan_ = report.value().plan.value_or(draft);
  return calls_.call(calls_.all().subspan(1), {restore::Step::kBegin, plan_.id, plan_});
}

Status RestoreRun::send_records(backup::BackupFile& file) {
  Progress progress;
  std::uint64_t keys = 0;
  restore::Request part{restore::Step::kPart, plan_.id};
  Status status = file.read([&](const restore::Record& record) {
    part.records += xdr::encode(record);
    if (!record.key.empty()) ++keys;
    if (part.records.size() < restore::kPartBytes) return Status();
    progress.show(keys, plan_.contents.keys, keys);
    return send_part(part);
  });
  if (status.ok() && !part.records.empty()) status = send_part(part);
  part.step = restore::Step::kEnd;
  return status.ok() ? calls_.call(calls_.all(), part) : status;
}

// Leaves the next part in `part`, without records.
Status RestoreRun::send_part(restore::Request& part) {
  Status status = await_all(
      [](const restore::Report& it) { return it.queued_bytes < restore::kQueuedBytesMax; });
  if (status.ok()) status = calls_.call(calls_.all(), part);
  ++part.part;
  part.records.clear();
  return status;
}

// The last call of each member must have succeeded. A member whose disk stalls fails by itself.
Status RestoreRun::await_all(bool (*is_ready)(const restore::Report& report)) {
  while (
      !std::ranges::all_of(calls_.all(), [&](auto& it) { return is_ready(it.report.value()); })) {
    calls_.pause(kRestorePollInterval);
    if (Status status = keep_alive(); !status.ok()) return status;
  }
  return {};
}

Status RestoreRun::keep_alive() {
  return calls_.call(calls_.all(), {restore::Step::kPart, plan_.id});
}

void RestoreRun::drop() {
  calls_.call_once(calls_.all(), {restore::Step::kDrop, plan_.id}, kRestoreCallTime);
}

std::optional<Status> RestoreRun::known_outcome() {
  for (const MemberCalls::Member& member : calls_.all()) {
    if (!member.report.ok()) continue;
    const restore::Report& report = member.report.value();
    const restore::Outcome outcome = restore::outcome_of(plan_, report);
    if (outcome == restore::Outcome::kOpen) continue;
    if (outcome == restore::Outcome::kDone) return Status();
    return Status::unavailable(report.why_dropped.empty() ? name_of(member.id) + " was restarted"
                                                          : report.why_dropped);
  }
  return std::nullopt;
}

// The members hang up when they hold, so only later reports tell the outcome.
Status RestoreRun::commit() {
  if (Status status = keep_alive(); !status.ok()) return status;
  const auto now = net::EventLoop::read_clock;
  const Result<restore::Report>& driver = calls_.all().front().report;
  const TimePoint overdue = now() + restore::kHoldTime + kRestoreCallTime;
  while (now() < overdue + timeout_) {
    const bool is_stopped = StopSignals::count() != 0;
    if (!is_stopped && driver.ok() && driver.value().phase == restore::Phase::kStaged) {
      calls_.call_once(calls_.all().first(1),
                       {.step = restore::Step::kCommit, .id = plan_.id, .receipts = receipts_},
                       kRestoreCallTime);
    }
    calls_.pause(kRestorePollInterval);
    // A member that drops the restore ends the doubt, also without the driver.
    const bool gives_up = is_stopped || now() >= overdue;
    calls_.call_once(calls_.all(),
                     {gives_up ? restore::Step::kDrop : restore::Step::kReport, plan_.id},
                     kRestoreCallTime);
    if (const std::optional<Status> outcome = known_outcome()) {
      if (outcome->ok() || driver.ok()) return *outcome;
      return outcome->with_reason(outcome->reason() + "; " + driver.status().reason());
    }
    if (is_stopped) return Status::unknown("it was interrupted while the members hold");
  }
  return Status::unknown(
      fmt::format("the members hold, and wait for {}: {}", name_of(calls_.all().front().id),
                  driver.ok() ? "it has not decided" : driver.status().reason()));
}

Status RestoreRun::check_service(const std::vector<client::Server>& servers) const {
  if (servers.empty()) return Status::unavailable("no member has started again");
  for (const auto& trial : client::ask_each(calls_.target().with_servers(servers),
                                            client::TryHealth{true}, kRestoreCallTime)) {
    // Without paxos, a store whose memory is full refuses the trial, and serves all the same.
    if (!trial.ok() && trial.status().cause() != Cause::kDiskFull) return trial.status();
  }
  return {};
}

Result<std::vector<ReplicaId>> RestoreRun::await_service() {
  const auto now = net::EventLoop::read_clock;
  const auto loading_s =
      static_cast<std::int64_t>(plan_.contents.size_bytes() / kLoadedBytesPerSecond);
  TimePoint end = now() + restore::kHoldTime + timeout_ + seconds(loading_s);
  for (;; calls_.pause(kRestorePollInterval * 5)) {
    calls_.call_once(calls_.all(), {}, kRestoreCallTime);
    std::vector<ReplicaId> missing;
    std::vector<client::Server> started;
    bool have_all_met = true;
    for (const MemberCalls::Member& it : calls_.all()) {
      const bool is_in =
          it.report.ok() && it.report.value().member.configuration.cluster == plan_.id;
      is_in ? started.push_back(it.server) : missing.push_back(it.id);
      have_all_met = have_all_met && is_in && it.report.value().member.problem.empty();
    }
    const Status service = check_service(started);
    if (service.ok()) end = std::min(end, now() + kLateMemberTime);
    const bool is_over = now() >= end || StopSignals::count() != 0;
    if (service.ok() && (have_all_met || is_over)) return missing;
    if (!is_over) continue;
    return Status::unknown("it is decided, but the new cluster does not serve yet: " +
                           service.reason());
  }
}

}  // namespace rkv::cli
