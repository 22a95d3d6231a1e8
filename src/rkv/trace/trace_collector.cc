#include "rkv/trace/trace_collector.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/counted.h"

namespace rkv::cli {
namespace {

// A replica that is killed takes its unread steps with it, so they are read often.
constexpr Duration kTracePollInterval = milliseconds(20);
// How long the end of a trace waits for slow replicas.
constexpr Duration kTraceRestMax = seconds(2);

}  // namespace

// One replica, with at most one call under way.
struct TraceCollector::Source {
  ReplicaId id;
  Status problem;  // the latest reason why it did not record; it stays when the replica is back
  bool is_up = false;
  bool is_asked = false;
  bool is_busy = false;
  bool has_ended = false;
  bool is_absent = false;
  std::optional<Duration> heard_at;
  std::vector<Absence> absences;  // those that have ended; at most kPartsMax
  std::vector<TracePart> parts;
  Duration round_trip;               // the shortest one for the last part
  std::uint64_t dropped = 0;         // by the replica
  std::uint64_t dropped_before = 0;  // of those, in earlier parts
  StepQuota quota{kStepsMax};
  std::size_t applied = 0;
  std::unique_ptr<rpc::CallChannel> channel;  // last, because its callbacks use the other members
};

TraceCollector::TraceCollector(client::Target target, client::Trace request)
    : target_(std::move(target)), request_(std::move(request)) {}

TraceCollector::~TraceCollector() = default;

void TraceCollector::add_replica(ReplicaId id, const client::Server& server, Status reached) {
  Source& source = *sources_.emplace_back(std::make_unique<Source>());
  source.id = id;
  source.is_up = reached.ok();
  source.is_absent = !reached.ok();
  source.problem = std::move(reached);
  source.channel = target_.open_channel(server, {kTraceRestMax}, loop_, resolver_, logger_);
}

// The call waits as long as a trace can last, because the steps in a late answer would be lost.
void TraceCollector::ask(Source& source) {
  if (source.is_asked || source.has_ended) return;
  source.is_asked = true;
  client::Call<client::Trace>::send(
      *source.channel, request_, {}, net::EventLoop::read_clock() + kTraceTimeMax,
      [this, &source, asked_at = now()](const rpc::CallOutcome& outcome, Result<TracePage> page) {
        on_outcome(source, outcome);
        source.is_up = page.ok();
        if (page.ok()) return on_page(source, std::move(page).value(), asked_at);
        source.problem = page.status();
        // Asking again would not help, and would fill the replica's log or counters.
        const StatusCode code = source.problem.code();
        source.has_ended = code == StatusCode::kInvalid || code == StatusCode::kDenied;
      });
}

void TraceCollector::on_outcome(Source& source, const rpc::CallOutcome& outcome) {
  source.is_asked = false;
  const bool is_heard = outcome.answered() || outcome.kind == rpc::CallOutcome::Kind::kRefused;
  const bool was_absent = std::exchange(source.is_absent, !is_heard);
  if (!is_heard) return;
  if (was_absent && source.absences.size() < kPartsMax)
    source.absences.push_back({source.heard_at, now()});
  source.heard_at = now();
}

void TraceCollector::on_page(Source& source, TracePage page, Duration asked_at) {
  const Duration round_trip = now() - asked_at;
  if (page.is_first || source.parts.empty()) {
    if (!source.parts.empty() && source.problem.ok()) {
      source.problem = Status::unavailable("its trace had ended");
    }
    source.parts.push_back({source.id, {}});
    source.round_trip = round_trip;
    source.dropped_before = source.dropped;
  }
  TracePart& part = source.parts.back();
  // The replica has read its clock in the middle of the round trip, about (Cristian's algorithm).
  if (round_trip <= source.round_trip) {
    source.round_trip = round_trip;
    part.began_at = asked_at + round_trip / 2 - page.now;
  }
  for (TraceStep& step : page.steps) {
    if (step.kind == TraceStep::Kind::kApply) ++source.applied;
    if (source.quota.reserve(step.category)) part.steps.push_back(std::move(step));
  }
  source.dropped = source.dropped_before + page.dropped;
  source.is_busy = page.is_busy;
  source.has_ended = page.is_last || source.parts.size() == kPartsMax;
  if (page.steps.size() == kTracePageMax) ask(source);
}

// Waits for the answers of the replicas that are up.
void TraceCollector::ask_sources(Duration patience) {
  for (const auto& source : sources_) ask(*source);
  const auto is_awaited = [](const auto& source) { return source->is_up && source->is_asked; };
  loop_.run_until([&] { return std::ranges::none_of(sources_, is_awaited); },
                  net::EventLoop::read_clock() + patience);
}

void TraceCollector::pause(Duration time) {
  loop_.run_until([] { return false; }, net::EventLoop::read_clock() + time);
}

Status TraceCollector::begin(Duration timeout) {
  ask_sources(timeout);
  Status failure = Status::unavailable("no replica has answered in time");
  bool has_trace = false;
  for (const auto& source : sources_) {
    const Status& problem = source->problem;
    if (problem.code() == StatusCode::kDenied) return problem;
    // A refusal says more than a replica that is down.
    if (!problem.ok() && failure.code() == StatusCode::kUnavailable) failure = problem;
    has_trace |= !source->parts.empty();
  }
  if (!has_trace) return failure;
  ask_sources(kTraceRestMax);  // for the clocks: the first round trip had to connect
  return {};
}

void TraceCollector::collect(Duration period, const std::function<bool()>& is_stopped) {
  for (const Duration end = now() + period; now() < end && !is_stopped();) {
    ask_sources({});
    pause(std::min(kTracePollInterval, end - now()));
  }
  ask_sources(kTraceRestMax);
}

// Whether another replica has applied more of the traced writes.
bool TraceCollector::lags(const Source& source) const {
  return source.is_up && source.problem.ok() && request_.client != 0 &&
         std::ranges::any_of(sources_,
                             [&source](const auto& it) { return it->applied > source.applied; });
}

// The replicas answer at different moments. So one more round follows when all are done.
void TraceCollector::collect_rest() {
  const auto has_work = [this](const auto& it) {
    return it->is_up && (it->is_asked || it->is_busy || lags(*it));
  };
  for (const Duration end = now() + kTraceRestMax; now() < end; pause(kTracePollInterval)) {
    ask_sources(kTracePollInterval);
    if (std::ranges::none_of(sources_, has_work)) return ask_sources(kTraceRestMax);
  }
}

std::vector<TracedReplica> TraceCollector::replicas() const {
  std::vector<TracedReplica> replicas;
  for (const auto& source : sources_) {
    TracedReplica it{source->id, !source->parts.empty(), source->dropped + source->quota.dropped()};
    const auto note = [&it](const std::string& text) {
      it.notes.push_back(fmt::format("replica {} {}", it.id.value, text));
    };
    if (!source->problem.ok() || source->is_asked) {
      note(fmt::format("is {} in the trace: {}", it.is_traced ? "only partly" : "not",
                       source->problem.ok() ? "it does not answer" : source->problem.reason()));
    } else if (lags(*source)) {
      note("has not applied the write yet");
    }
    if (it.dropped > 0)
      note(fmt::format("was too busy for a whole trace: {} dropped", counted(it.dropped, "step")));
    it.absences = source->absences;
    if (source->is_absent || source->is_asked) it.absences.push_back({source->heard_at, {}});
    replicas.push_back(std::move(it));
  }
  return replicas;
}

std::vector<TracePart> TraceCollector::take_parts() {
  std::vector<TracePart> parts;
  for (const auto& source : sources_) std::ranges::move(source->parts, std::back_inserter(parts));
  return parts;
}

}  // namespace rkv::cli
