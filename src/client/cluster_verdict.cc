#include "client/cluster_verdict.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/limits.h"
#include "base/write_counters.h"

namespace rkv::client {
namespace {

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

std::string why_not_leader(const Answers& answers) {
  for (const ReplicaStatus* status : answers) {
    if (!status->paxos || status->leader != status->replica) continue;
    if (!status->problem.empty() && !has_write_trouble(*status)) return problem_with_name(*status);
    const std::size_t all = status->peers.size() + 1;
    const auto down = static_cast<std::size_t>(
        std::ranges::count_if(status->peers, [](const PeerStatus& peer) { return !peer.up; }));
    // It may still read for a moment.
    if (2 * down >= all) {
      return fmt::format("replica {} leads, but {} of {} replicas are down", status->replica.value,
                         down, all);
    }
  }
  return {};
}

// All gateways use the same Redis, so the report of one is enough.
std::string why_not_redis(const Answers& answers) {
  for (const ReplicaStatus* status : answers) {
    if (status->problem.find(kRedisTakesNoPuts) != std::string::npos) {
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
    return {Verdict::Writes::kWorkAtSome,
            fmt::format("reads work, and writes at replica {}, but not at {}",
                        working->replica.value, problem_with_name(*failing))};
  }
  if (failing != nullptr) return writes_fail(problem_with_name(*failing));
  if (working != nullptr) return {Verdict::Writes::kWork, "reads and writes work"};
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

// Under paxos a majority with room is enough.
std::string why_no_room(const std::vector<StatusRow>& rows) {
  std::size_t full = 0;
  for (const ReplicaStatus* status : answers_in(rows)) {
    if (status->problem.find(kDiskIsNearlyFull) == std::string::npos) continue;
    ++full;
    if (write_needs_all(*status) || 2 * full >= status->peers.size() + 1) {
      return fmt::format("replica {}: {}", status->replica.value, kDiskIsNearlyFull);
    }
  }
  return {};
}

Verdict judge_cluster(const std::vector<StatusRow>& rows, const Status& read) {
  if (!read.ok()) return {Verdict::Writes::kFail, "no replica answers reads now: " + read.reason()};
  const Answers answers = answers_in(rows);
  std::string why = why_not_all(rows, answers);
  if (why.empty()) why = why_no_room(rows);
  if (why.empty()) why = why_not_leader(answers);
  if (why.empty()) why = why_not_redis(answers);
  return why.empty() ? observed_writes(answers) : writes_fail(why);
}

}  // namespace rkv::client
