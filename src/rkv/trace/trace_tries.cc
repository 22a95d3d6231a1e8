#include "rkv/trace/trace_tries.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <span>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "base/limits.h"

namespace rkv::cli {
namespace {

// If a call arrives later than this, the trace also shows when the client has sent it.
constexpr Duration kLateCallAfter = milliseconds(100);

Duration distance_from(const TracedTry& it, Duration time) {
  return std::max({it.opened - time, time - it.ended, Duration()});
}

// The calls of one replica have the order of the tries there. Times are estimates, so they decide
// only which tries have no call, if there are more of them.
void pair_in_order(std::span<TracedTry* const> tries, std::span<const std::size_t> calls,
                   const std::vector<OrderedStep>& steps) {
  for (; !calls.empty() && !tries.empty(); calls = calls.subspan(1), tries = tries.subspan(1)) {
    const Duration time = steps[calls.front()].time;
    while (tries.size() > calls.size() &&
           distance_from(*tries[1], time) <= distance_from(*tries[0], time)) {
      tries = tries.subspan(1);
    }
    tries.front()->call = calls.front();
  }
}

// A server whose name is not in the member list may be any replica, as behind a load balancer. So
// its tries get the calls of the replicas that no other try has gone to.
void find_calls(std::vector<TracedTry>& tries, const std::vector<OrderedStep>& steps) {
  std::map<ReplicaId, std::vector<TracedTry*>> candidates;
  for (TracedTry& it : tries) {
    const bool is_lost = it.was_silent && !it.is_answered && it.replica == ReplicaId();
    if (it.may_have_arrived && it.is_for_state() && !is_lost) candidates[it.replica].push_back(&it);
  }
  std::map<ReplicaId, std::vector<std::size_t>> calls;
  for (std::size_t i = 0; i < steps.size(); ++i) {
    const ReplicaId replica = steps[i].replica;
    if (steps[i].kind == TraceStep::Kind::kCall)
      calls[candidates.contains(replica) ? replica : ReplicaId()].push_back(i);
  }
  for (const auto& [replica, there] : candidates) pair_in_order(there, calls[replica], steps);
}

void find_replicas_of_aliases(std::vector<TracedTry>& tries,
                              const std::vector<OrderedStep>& steps) {
  std::map<std::string, ReplicaId> replicas;  // by the name of the server
  for (TracedTry& it : tries) {
    if (it.call) replicas[it.server] = it.replica = steps[*it.call].replica;
  }
  for (TracedTry& it : tries) {
    if (it.replica == ReplicaId()) it.replica = replicas[it.server];
  }
}

// The least move after which no call is too early, and if possible no reply too late.
Duration move_into(const std::vector<TracedTry>& tries, const std::vector<OrderedStep>& steps) {
  Duration move;
  for (const TracedTry& it : tries) {
    if (it.reply && it.is_answered) move = std::min(move, it.ended - steps[*it.reply].time);
  }
  for (const TracedTry& it : tries) {
    if (it.call) move = std::max(move, it.opened - steps[*it.call].time);
  }
  return move;
}

OrderedStep opening_of(const TracedTry& it) {
  return {{.time = it.opened,
           .kind = TraceStep::Kind::kRequestSent,
           .peer = it.replica,
           .name = "try",
           .text = fmt::format("{} at {}", it.name(), printable(it.server, kReasonSizeMax))},
          {}};
}

OrderedStep ending_of(const TracedTry& it) {
  using enum TraceStep::Kind;
  std::string text = it.is_answered ? it.status.to_string() : it.status.reason();
  if (it.status.ok()) text = it.has_failed_condition ? kConditionFailed : "ok";
  const bool is_fine = it.status.ok() || it.status.code() == StatusCode::kNotFound;
  return {{.time = it.ended,
           .kind = it.is_answered ? kAnswerReceived : kNoAnswer,
           .category = is_fine ? TraceStep::Category::kOrdinary : TraceStep::Category::kFailure,
           .peer = it.replica,
           .name = it.is_answered ? "answer" : "no-answer",
           .text = fmt::format("{}: {}", it.name(), printable(text, kReasonSizeMax))},
          {}};
}

}  // namespace

bool TracedTry::is_served() const {
  const StatusCode code = status.code();
  return is_answered && code != StatusCode::kBusy && code != StatusCode::kUnavailable &&
         code != StatusCode::kUnknown;
}

void match_tries(std::vector<TracedTry>& tries, std::vector<OrderedStep>& steps) {
  find_calls(tries, steps);
  find_replicas_of_aliases(tries, steps);
  std::map<std::size_t, std::size_t> replies;  // by their calls
  for (std::size_t i = 0; i < steps.size(); ++i) {
    const OrderedStep& step = steps[i];
    if (step.kind == TraceStep::Kind::kReply && step.begun) replies.emplace(*step.begun, i);
  }
  for (TracedTry& it : tries) {
    const auto reply = it.call ? replies.find(*it.call) : replies.end();
    if (reply == replies.end()) continue;
    it.reply = reply->second;
  }
  const Duration move = move_into(tries, steps);
  for (OrderedStep& step : steps) step.time = step.time + move;
}

std::vector<OrderedStep> with_client_steps(std::vector<OrderedStep> steps,
                                           const std::vector<TracedTry>& tries) {
  std::vector<OrderedStep> own;
  for (const TracedTry& it : tries) {
    if (!it.call || steps[*it.call].time - it.opened > kLateCallAfter)
      own.push_back(opening_of(it));
    if (!it.is_answered || !it.reply) own.push_back(ending_of(it));
  }
  std::ranges::stable_sort(own, {}, &OrderedStep::time);
  std::vector<OrderedStep> all;
  all.reserve(own.size() + steps.size());
  std::merge(std::make_move_iterator(own.begin()), std::make_move_iterator(own.end()),
             std::make_move_iterator(steps.begin()), std::make_move_iterator(steps.end()),
             std::back_inserter(all), [](const auto& a, const auto& b) { return a.time < b.time; });
  return all;
}

}  // namespace rkv::cli
