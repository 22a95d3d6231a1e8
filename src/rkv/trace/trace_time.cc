#include "rkv/trace/trace_time.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <utility>

#include "base/bytes.h"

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

// A failure at the replica of a call, at the moment when the client stopped waiting for it.
OrderedStep missing_reply(Steps earlier, ReplicaId replica, Duration time) {
  OrderedStep reply{{time, StepKind::kReply, StepCategory::kFailure}, replica};
  for (std::size_t i = 0; i < earlier.size(); ++i) {
    if (earlier[i].replica == replica && !earlier[i].is_side_step()) reply.previous = i;
  }
  return reply;
}

class ShareSums {
 public:
  void add(const std::string& where, Duration time) {
    if (time > Duration()) sums_[where] = sums_[where] + time;
  }

  // `began_at` must not lie before the first of the earlier steps.
  void add_critical_path(const OrderedStep& reply, Steps earlier, Duration began_at) {
    for (const OrderedStep* step = &reply; step->time > began_at;) {
      const Wait wait = wait_of(*step, earlier);
      const OrderedStep& cause = earlier[wait.since];
      add(wait.where, step->time - std::max(cause.time, began_at));
      step = &cause;
      earlier = earlier.first(wait.since);
    }
  }

  std::vector<TimeShare> longest_first() const {
    std::vector<TimeShare> shares;
    shares.reserve(sums_.size());
    for (const auto& [where, time] : sums_) shares.push_back({where, time});
    std::ranges::stable_sort(shares, std::greater(), &TimeShare::time);
    return shares;
  }

 private:
  std::map<std::string, Duration> sums_;
};

// A time in which the client has waited for one try.
struct Stretch {
  const TracedTry* awaited = nullptr;
  Duration from;
  Duration to;
};

// In the order of time. A try does not count if an older one has brought the result after all.
std::vector<Stretch> stretches_of(const std::vector<TracedTry>& tries) {
  std::vector<Stretch> stretches;
  std::vector<const TracedTry*> open;  // the youngest last
  Duration now = tries.front().opened;
  const auto wait_until = [&](Duration end) {
    for (; !open.empty() && now < end; open.pop_back()) {
      const Duration to = std::min(open.back()->ended, end);
      if (to > now) stretches.push_back({open.back(), std::exchange(now, to), to});
      if (open.back()->ended > end) break;
    }
    now = end;
  };
  Duration served_at = now;
  Duration last_end = now;
  for (const TracedTry& it : tries) {
    if (it.opened < served_at) continue;
    wait_until(it.opened);
    open.push_back(&it);
    if (it.is_served()) served_at = it.ended;
    last_end = std::max(last_end, it.ended);
  }
  wait_until(last_end);
  return stretches;
}

// For a try without steps, or at a server that hangs.
std::string wait_for_server(const TracedTry& it) {
  const std::string server = it.replica == ReplicaId()
                                 ? printable(it.server)
                                 : fmt::format("replica {}", it.replica.value);
  const bool has_session = it.asks_for_session() && it.status.ok() && !it.was_silent;
  return (has_session ? "getting a session from " : "waiting for ") + server;
}

// A replica that hangs may be within a sync. Its steps would then blame its disk.
void add_stretch(const Stretch& stretch, Steps steps, ShareSums& sums) {
  auto [awaited, from, to] = stretch;
  if (to == awaited->ended) {
    const Duration held = std::min(awaited->held, to - from);
    sums.add("asking the other servers for their cluster", held);
    from = from + held;
  }
  if (!awaited->call || awaited->was_silent) return sums.add(wait_for_server(*awaited), to - from);
  const OrderedStep& call = steps[*awaited->call];
  const std::string way_there = fmt::format("on the way to replica {}", call.replica.value);
  if (awaited->reply && awaited->is_answered && to == awaited->ended) {
    const OrderedStep& reply = steps[*awaited->reply];
    const Duration within = std::min(reply.time - call.time, to - from);
    const Duration before = std::clamp(call.time - from, Duration(), to - from - within);
    sums.add(way_there, before);
    sums.add_critical_path(reply, steps.first(*awaited->reply), reply.time - within);
    sums.add("on the way to the client", to - from - before - within);
    return;
  }
  const Duration arrived_at = std::clamp(call.time, from, to);
  const Steps earlier(steps.begin(), std::ranges::upper_bound(steps, to, {}, &OrderedStep::time));
  sums.add(way_there, arrived_at - from);
  sums.add_critical_path(missing_reply(earlier, call.replica, to), earlier, arrived_at);
}

// The time after a try, while none is open. `last` may be null.
const char* pause_after(const TracedTry* last) {
  return last == nullptr || last->is_served() ? "in the client" : "before retries";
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

TimeSummary summarize_command(const std::vector<TracedTry>& tries,
                              const std::vector<OrderedStep>& steps, Duration ended_at) {
  if (tries.empty()) return {{}, {}, "no times: the client has called no server"};
  ShareSums sums;
  Duration now = tries.front().opened;
  const TracedTry* last = nullptr;
  for (const Stretch& each : stretches_of(tries)) {
    sums.add(pause_after(last), each.from - now);
    add_stretch(each, steps, sums);
    now = each.to;
    // An overtaken try ends a moment after the one that has brought the result.
    if (last == nullptr || !last->is_served() || each.awaited->opened >= last->ended)
      last = each.awaited;
  }
  const bool is_cut = tries.size() == client::TryLog::kTriesMax;
  sums.add(is_cut ? "in later calls" : pause_after(last), ended_at - now);
  TimeSummary summary{std::max(ended_at, now) - tries.front().opened, sums.longest_first()};
  const bool is_answered = last == nullptr || last->is_answered;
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
