#include "client/core/cluster_verdict.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "base/byte_size.h"
#include "base/limits.h"
#include "client/core/witness.h"
#include "model/cluster/counter_names.h"
#include "model/cluster/reasons.h"
#include "model/cluster/remedies.h"
#include "model/cluster/roles.h"
#include "model/cluster/write_counters.h"

namespace rkv::client {
namespace {

constexpr const char* kUnknownRole = "unknown";

using Answers = std::vector<const ReplicaStatus*>;

Answers answers_in(const std::vector<StatusRow>& rows) {
  Answers answers;
  for (const StatusRow& row : rows) {
    if (row.status.ok()) answers.push_back(&row.status.value());
  }
  return answers;
}

bool write_needs_all(const ReplicaStatus& status) {
  return status.replication == "2pc" || status.replication == "forward";
}

std::string problem_with_name(const ReplicaStatus& status) {
  return fmt::format("replica {}: {}", status.replica.value, status.problem);
}

Duration age_in(const ReplicaStatus& status, const char* counter) {
  return milliseconds(static_cast<std::int64_t>(counter_of(status, counter).value_or(0)));
}

bool has_write_trouble(const ReplicaStatus& status) {
  return age_in(status, kWriteTroubleAgeCounter).ns > 0;
}

// A replica that does not answer counts only if another one names it as its peer: the replicas file
// may still have a former member.
std::string why_not_all(const std::vector<StatusRow>& rows, const Answers& answers) {
  for (const StatusRow& row : rows) {
    if (row.status.ok()) continue;
    const auto is_it = [&row](const PeerStatus& peer) { return peer.id == row.replica.id; };
    for (const ReplicaStatus* status : answers) {
      if (write_needs_all(*status) && std::ranges::any_of(status->peers, is_it)) {
        return fmt::format("replica {} is down, and a write needs all", row.replica.id.value);
      }
    }
  }
  return {};
}

const ReplicaStatus* leader_in(const Answers& answers) {
  const auto leader = std::ranges::find_if(answers, [](const ReplicaStatus* status) {
    return status->paxos && status->leader == status->replica;
  });
  return leader == answers.end() ? nullptr : *leader;
}

// A leader without a majority may still read for a moment.
std::string why_no_majority(const ReplicaStatus* leader) {
  if (leader == nullptr) return {};
  const std::size_t all = leader->peers.size() + 1;
  const auto down =
      static_cast<std::size_t>(std::ranges::count(leader->peers, false, &PeerStatus::up));
  if (2 * down < all) return {};
  return fmt::format("replica {} leads, but {} of {} replicas are down", leader->replica.value,
                     down, all);
}

// A write needs every participant, and a majority of the acceptors.
std::string why_too_few_roles(const Answers& answers) {
  std::size_t acceptors_stopped = 0;
  for (const ReplicaStatus* status : answers) {
    const std::vector<std::string> stopped = stopped_roles_of(*status);
    if (std::ranges::contains(stopped, "participant")) return describe_stopped_roles(*status);
    if (!std::ranges::contains(stopped, "acceptor")) continue;
    if (2 * ++acceptors_stopped > status->peers.size())
      return "--fail has stopped too many acceptors";
  }
  return {};
}

// The rows as they would be without these members.
std::vector<StatusRow> without(std::vector<StatusRow> rows, const std::vector<ReplicaId>& members) {
  const auto is_left_out = [&members](ReplicaId id) { return std::ranges::contains(members, id); };
  std::erase_if(rows, [&](const StatusRow& row) { return is_left_out(row.replica.id); });
  for (StatusRow& row : rows) {
    if (!row.status.ok()) continue;
    std::erase_if(row.status.value().peers,
                  [&](const PeerStatus& peer) { return is_left_out(peer.id); });
  }
  return rows;
}

// Each replica that reports trouble with writes, and the first other one that works, if any does.
std::vector<ReplicaId> replicas_to_try(const Answers& answers) {
  const auto works = [](const ReplicaStatus* status) {
    return !has_write_trouble(*status) && Witness::of(*status).works();
  };
  const bool takes_any = std::ranges::none_of(answers, works);
  std::vector<ReplicaId> replicas;
  bool has_other = false;
  for (const ReplicaStatus* status : answers) {
    if (has_write_trouble(*status) ||
        ((takes_any || works(status)) && !std::exchange(has_other, true)))
      replicas.push_back(status->replica);
  }
  return replicas;
}

// All servers use the same Redis, so the report of one is enough.
std::string why_not_redis(const Answers& answers) {
  for (const ReplicaStatus* status : answers) {
    if (status->problem_cause == Cause::kRedisTakesNoPuts) {
      return problem_with_name(*status);
    }
  }
  return {};
}

// The time since the last write that worked at this replica; nothing if that says nothing about the
// present. Where a write needs all replicas, the loss of a peer outdates it.
std::optional<Duration> last_success(const ReplicaStatus& status, const Answers& answers) {
  const Duration age = age_in(status, kWriteWorkedAgeCounter);
  if (counter_of(status, kWritesWorkedCounter).value_or(0) == 0 || age >= kWriteAgeMax) return {};
  const auto is_lost_since = [age](const PeerStatus& peer) { return !peer.up && peer.since < age; };
  for (const ReplicaStatus* each : answers) {
    if (write_needs_all(*each) && std::ranges::any_of(each->peers, is_lost_since)) return {};
  }
  return age;
}

Verdict writes_fail(const std::string& why) {
  return {Verdict::Writes::kFail, "reads work, writes do not: " + why};
}

Verdict writes_work() { return {Verdict::Writes::kWork, "reads and writes work"}; }

Verdict writes_work_at(ReplicaId working, const std::string& failing) {
  return {
      Verdict::Writes::kWorkAtSome,
      fmt::format("reads work, and writes at replica {}, but not at {}", working.value, failing)};
}

// What the replicas have seen of the writes of their clients.
Verdict observed_writes(const Answers& answers) {
  const ReplicaStatus* failing = nullptr;  // the one whose trouble began last
  const ReplicaStatus* working = nullptr;  // the one whose success is the latest
  Duration trouble_age;
  Duration success_age;
  for (const ReplicaStatus* status : answers) {
    if (has_write_trouble(*status)) {
      const Duration age = age_in(*status, kWriteTroubleAgeCounter);
      if (failing != nullptr && age >= trouble_age) continue;
      failing = status;
      trouble_age = age;
    } else if (const std::optional<Duration> age = last_success(*status, answers)) {
      if (working != nullptr && *age >= success_age) continue;
      working = status;
      success_age = *age;
    }
  }
  if (failing != nullptr && working != nullptr && success_age < trouble_age) {
    return writes_work_at(working->replica, problem_with_name(*failing));
  }
  if (failing != nullptr) return writes_fail(problem_with_name(*failing));
  if (working != nullptr) return writes_work();
  const bool all_report = std::ranges::all_of(answers, [](const ReplicaStatus* status) {
    return counter_of(*status, kWritesWorkedCounter).has_value();
  });
  return {Verdict::Writes::kNotSeen,
          fmt::format("reads work; {}: 'rkv health --write' tries one",
                      all_report && !answers.empty() ? "no write was seen lately"
                                                     : "no write is reported")};
}

}  // namespace

std::optional<std::uint64_t> counter_of(const ReplicaStatus& status, std::string_view name) {
  for (const auto& [each, value] : status.counters) {
    if (each == name) return value;
  }
  return std::nullopt;
}

bool is_seen_down(const PeerStatus& peer) {
  return !peer.up && !peer.reason.starts_with("this replica does not serve");
}

std::vector<std::string> stopped_roles_of(const ReplicaStatus& status) {
  const std::uint64_t bits = counter_of(status, kStoppedRolesCounter).value_or(0);
  std::vector<std::string> roles;
  for (std::size_t bit = 0; bit < kRoleNames.size(); ++bit) {
    if ((bits >> bit & 1U) != 0) roles.emplace_back(kRoleNames.at(bit));
  }
  if (roles.empty() && counter_of(status, "roles_stopped").value_or(0) > 0) roles = {kUnknownRole};
  return roles;
}

std::string describe_stopped_roles(const ReplicaStatus& status) {
  std::string roles;
  for (const std::string& role : stopped_roles_of(status)) {
    if (!roles.empty()) roles += " and ";
    roles += role == kUnknownRole ? "a role" : "the " + role;
  }
  if (roles.empty()) return {};
  return fmt::format("--fail has stopped {} of replica {}", roles, status.replica.value);
}

std::string advice_without_quorum(const ReplicaStatus& status, ReplicaId also_down) {
  const auto is_down = [also_down](const auto& peer) { return !peer.up || peer.id == also_down; };
  const auto down = static_cast<std::size_t>(std::ranges::count_if(status.peers, is_down));
  const bool is_lost = status.paxos ? status.leader == ReplicaId() && 2 * down > status.peers.size()
                                    : write_needs_all(status) && down > 1;
  if (!is_lost || !Witness::of(status).serves) return {};
  return fmt::format(
      "{} of {} members are down, so none can be removed or replaced. If they never come back, {}",
      down, status.peers.size() + 1, kRecoverAloneAdvice);
}

std::string advice_without_quorum(const std::vector<StatusRow>& rows) {
  std::string shown;
  for (const ReplicaStatus* status : answers_in(rows)) {
    if (!Witness::of(*status).serves) continue;
    std::string advice = advice_without_quorum(*status);
    if (advice.empty()) return {};
    if (status->keys > 0) shown = std::move(advice);
  }
  return shown;
}

std::string why_two_clusters(const std::vector<StatusRow>& rows) {
  Witnesses all;
  for (const ReplicaStatus* status : answers_in(rows)) all.push_back(Witness::of(*status));
  Witnesses earlier;
  for (const Witness& each : all) {
    if (each.cluster == ClusterId() || successor_of(each, all) != nullptr) continue;
    for (const Witness& other : earlier) {
      if (!are_of_one_cluster(other, each)) return two_clusters_text(other, each);
    }
    earlier.push_back(each);
  }
  return {};
}

// Under paxos a majority with room is enough.
std::string why_no_room(const std::vector<StatusRow>& rows) {
  std::size_t full = 0;
  for (const ReplicaStatus* status : answers_in(rows)) {
    if (status->problem_cause == Cause::kMemoryFull) return full_memory_of(status->replica);
    if (status->problem_cause != Cause::kDiskFull) continue;
    ++full;
    if (write_needs_all(*status) || 2 * full >= status->peers.size() + 1) {
      return fmt::format("replica {}: {}", status->replica.value, full_disk_problem());
    }
  }
  return {};
}

std::string SizeReport::warning() const {
  if (limit_bytes == 0 || bytes * 100 / limit_bytes < kSizeWarningPercent) return {};
  return fmt::format(
      "the data has {}, and new keys are refused at the limit: delete keys, or raise it with 'rkv "
      "limit'; 'rkv du' shows what fills it",
      size_of_limit_text(bytes, limit_bytes));
}

std::optional<SizeReport> size_report_of(const std::vector<StatusRow>& rows) {
  const ReplicaStatus* newest = nullptr;
  for (const ReplicaStatus* status : answers_in(rows)) {
    const bool is_newer = newest == nullptr || status->applied > newest->applied;
    if (is_newer && counter_of(*status, kSizeCounter)) newest = status;
  }
  if (newest == nullptr) return std::nullopt;
  return SizeReport{counter_of(*newest, kSizeCounter).value_or(0),
                    counter_of(*newest, kSizeLimitCounter).value_or(0)};
}

Verdict judge_cluster(const std::vector<StatusRow>& rows, const Status& read,
                      const std::vector<ReplicaId>& without_vote) {
  if (std::string two = why_two_clusters(rows); !two.empty()) {
    return {Verdict::Writes::kFail, std::move(two)};
  }
  if (!read.ok()) return {Verdict::Writes::kFail, "no replica answers reads now: " + read.reason()};
  const std::vector<StatusRow> voters = without(rows, without_vote);
  const Answers answers = answers_in(voters);
  const ReplicaStatus* const leader = leader_in(answers);
  std::string why = why_not_all(voters, answers);
  if (why.empty()) why = why_no_room(voters);
  if (why.empty()) why = why_no_majority(leader);
  if (why.empty()) why = why_too_few_roles(answers);
  if (why.empty()) why = why_not_redis(answers);
  if (!why.empty()) return writes_fail(why);
  const bool has_problem = leader != nullptr && !leader->problem.empty() &&
                           !has_write_trouble(*leader) &&
                           !leader->problem.starts_with(kFileWasRemoved);
  Verdict verdict =
      has_problem ? writes_fail(problem_with_name(*leader)) : observed_writes(answers);
  if (verdict.writes != Verdict::Writes::kWork) verdict.try_at = replicas_to_try(answers);
  return verdict;
}

Verdict judge_trials(const Verdict& before, const std::vector<WriteTrial>& trials) {
  std::optional<ReplicaId> working;
  std::string failing;
  for (const auto& [replica, result] : trials) {
    const Status status = result.status();
    if (status.code() == StatusCode::kDenied) return before;
    if (status.ok() && !working) working = replica;
    if (!status.ok() && failing.empty())
      failing = fmt::format("replica {}: {}", replica.value, status.reason());
  }
  if (working) return failing.empty() ? writes_work() : writes_work_at(*working, failing);
  // A report says more than a trial whose time has run out.
  return failing.empty() || before.writes == Verdict::Writes::kFail ? before : writes_fail(failing);
}

}  // namespace rkv::client
