#include "rkv/trace/trace_time.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <utility>

namespace rkv::cli {
namespace {

using StepKind = TraceStep::Kind;
using StepCategory = TraceStep::Category;
using Steps = std::span<const OrderedStep>;

constexpr std::size_t kNamedSharesMax = 2;
constexpr std::int64_t kNamedPercentMin = 10;

// What a step has waited for since an earlier one.
struct Wait {
  std::size_t since = 0;
  std::string where;
};

std::string on_disk_of(ReplicaId replica) {
  return fmt::format("on the disk of replica {}", replica.value);
}

std::string waiting_for(const std::vector<ReplicaId>& replicas) {
  return fmt::format("waiting for replica{} {}", replicas.size() == 1 ? "" : "s",
                     list_of(replicas));
}

// What a replica still waits for after these steps; empty: nothing that the trace shows.
std::string open_wait(Steps steps, ReplicaId self) {
  std::set<ReplicaId> silent;
  bool is_syncing = false;
  for (const OrderedStep& step : steps) {
    if (step.replica != self || step.is_side_step() || step.category == StepCategory::kElection)
      continue;
    if (step.kind == StepKind::kRequestSent) silent.insert(step.peer);
    if (step.kind == StepKind::kAnswerReceived && step.name != "wait") silent.erase(step.peer);
    if (step.kind == StepKind::kRequestReceived) silent.erase(step.peer);
    if (step.kind == StepKind::kWrite) is_syncing = true;
    if (step.kind == StepKind::kSync) is_syncing = false;
  }
  if (is_syncing) return on_disk_of(self);
  return silent.empty() ? "" : waiting_for({silent.begin(), silent.end()});
}

// The time between two steps of one replica. `earlier`: all steps before the second one.
std::string gap_before(const OrderedStep& step, const OrderedStep& previous, Steps earlier) {
  if (step.category == StepCategory::kElection || previous.category == StepCategory::kElection) {
    return "waiting for a leader";
  }
  if (step.category == StepCategory::kFailure) {
    if (std::string open = open_wait(earlier, step.replica); !open.empty()) return open;
  }
  if (step.kind == StepKind::kRequestSent && previous.category == StepCategory::kFailure) {
    return "before retries";
  }
  return fmt::format("in replica {}", step.replica.value);
}

std::optional<std::size_t> last_of_client(Steps steps) {
  for (std::size_t end = steps.size(); end > 0; --end) {
    const StepKind kind = steps[end - 1].kind;
    if (kind == StepKind::kCall || kind == StepKind::kReply) return end - 1;
  }
  return std::nullopt;
}

// Mostly the step before. But a learner applies a chosen slot without waiting for its own vote.
std::size_t local_cause_of(const OrderedStep& step, Steps earlier) {
  const auto is_of_vote = [](StepKind kind) {
    return kind == StepKind::kWrite || kind == StepKind::kSync || kind == StepKind::kAnswerSent;
  };
  std::size_t cause = step.previous.value_or(0);
  if (step.kind != StepKind::kApply || step.slot == 0) return cause;
  while (cause > 0 && is_of_vote(earlier[cause].kind)) cause = earlier[cause].previous.value_or(0);
  return cause;
}

// `earlier`: all steps before this one.
Wait wait_of(const OrderedStep& step, Steps earlier) {
  if (step.sent) return {*step.sent, fmt::format("on the way to replica {}", step.replica.value)};
  if (step.begun && step.kind == StepKind::kSync) return {*step.begun, on_disk_of(step.replica)};
  if (step.begun && step.kind != StepKind::kReply) return {*step.begun, waiting_for({step.peer})};
  if (step.kind == StepKind::kCall) {
    const std::size_t last = last_of_client(earlier).value_or(0);
    const bool was_answered = earlier[last].kind == StepKind::kReply;
    return {last, was_answered ? "in the client" : waiting_for({earlier[last].replica})};
  }
  const std::size_t since = local_cause_of(step, earlier);
  if (step.kind == StepKind::kRequestReceived) return {since, waiting_for({step.peer})};
  return {since, gap_before(step, step.previous ? earlier[since] : step, earlier)};
}

// A failure at the replica of the last call, at the moment when the client gave up.
OrderedStep missing_reply(Steps earlier, ReplicaId replica, Duration time) {
  OrderedStep reply{{time, StepKind::kReply, StepCategory::kFailure}, replica};
  for (std::size_t i = 0; i < earlier.size(); ++i) {
    if (earlier[i].replica == replica && !earlier[i].is_side_step()) reply.previous = i;
  }
  return reply;
}

std::vector<TimeShare> critical_path(const OrderedStep& reply, Steps earlier, Duration began_at) {
  std::map<std::string, Duration> sums;
  for (const OrderedStep* step = &reply; step->time > began_at;) {
    const Wait wait = wait_of(*step, earlier);
    const OrderedStep& cause = earlier[wait.since];
    sums[wait.where] = sums[wait.where] + (step->time - std::max(cause.time, began_at));
    step = &cause;
    earlier = earlier.first(wait.since);
  }
  std::vector<TimeShare> shares;
  shares.reserve(sums.size());
  for (const auto& [where, time] : sums) shares.push_back({where, time});
  std::ranges::stable_sort(shares, std::greater(), &TimeShare::time);
  return shares;
}

std::string shares_text(const TimeSummary& summary) {
  std::string text;
  for (std::size_t i = 0; i < std::min(summary.shares.size(), kNamedSharesMax); ++i) {
    const auto& [where, time] = summary.shares[i];
    if (i > 0 && time * 100 < summary.total * kNamedPercentMin) break;
    text += fmt::format("{} {} {}", i == 0 ? ", of which" : " and", milliseconds_text(time), where);
  }
  return text;
}

// "; slowest sync: 3.10 ms at replica 2". `end`: the kind of step that ends such a thing.
std::string slowest_text(Steps steps, StepKind end, std::string_view name) {
  std::optional<std::pair<Duration, ReplicaId>> slowest;
  for (const OrderedStep& step : steps) {
    if (step.kind != end || !step.begun) continue;
    const std::pair each(step.time - steps[*step.begun].time, step.replica);
    if (!slowest || each > *slowest) slowest = each;
  }
  if (!slowest) return fmt::format("; no {}", name);
  return fmt::format("; slowest {}: {} at replica {}", name, milliseconds_text(slowest->first),
                     slowest->second.value);
}

}  // namespace

TimeSummary summarize_command(const std::vector<OrderedStep>& steps, Duration ended_at) {
  const auto call = std::ranges::find(steps, StepKind::kCall, &OrderedStep::kind);
  if (call == steps.end()) {
    return {
        {},
        {},
        "no times: the call was refused before replication, or its replica is not in the trace"};
  }
  const std::size_t last = last_of_client(steps).value_or(0);
  ended_at = std::max(ended_at, call->time);
  const bool is_answered = steps[last].kind == StepKind::kReply;
  const auto end = std::ranges::upper_bound(steps, ended_at, {}, &OrderedStep::time);
  const Steps earlier = is_answered ? Steps(steps).first(last) : Steps(steps.begin(), end);
  const OrderedStep reply =
      is_answered ? steps[last] : missing_reply(earlier, steps[last].replica, ended_at);
  TimeSummary summary{reply.time - call->time, critical_path(reply, earlier, call->time)};
  summary.line = fmt::format("{} {}{}", is_answered ? "took" : "no reply after",
                             milliseconds_text(summary.total), shares_text(summary));
  return summary;
}

TimeSummary summarize_period(const std::vector<OrderedStep>& steps, Duration period) {
  return {period,
          {},
          fmt::format("traced for {:.1f} s{}{}", static_cast<double>(period.ms()) / 1000,
                      slowest_text(steps, StepKind::kReply, "call"),
                      slowest_text(steps, StepKind::kSync, "sync"))};
}

}  // namespace rkv::cli
