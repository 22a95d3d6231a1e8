#include "model/cluster/trace_step.h"

#include <fmt/format.h>

namespace rkv {

std::string StepEnds::to_string() const {
  const auto name = [](ReplicaId id) {
    return id.value == 0 ? "client" : std::to_string(id.value);
  };
  return from == to ? name(from) : name(from) + " -> " + name(to);
}

StepEnds ends_of(const TraceStep& step, ReplicaId self) {
  using enum TraceStep::Kind;
  switch (step.kind) {
    case kCall:
    case kRequestReceived:
    case kAnswerReceived:
      return {step.peer, self};
    case kReply:
    case kRequestSent:
    case kAnswerSent:
      return {self, step.peer};
    default:
      return {self, self};
  }
}

std::string step_line(const TraceStep& step, ReplicaId self) {
  const std::string ends = ends_of(step, self).to_string();
  if (step.text.empty()) return fmt::format("{:<12} {}", ends, step.name);
  return fmt::format("{:<12} {:<10} {}", ends, step.name, step.text);
}

std::string milliseconds_text(Duration time) {
  const double ms = static_cast<double>(time.ns) / 1e6;
  if (ms < 10) return fmt::format("{:.2f} ms", ms);
  return fmt::format("{:.{}f} ms", ms, ms < 100 ? 1 : 0);
}

bool StepQuota::reserve(TraceStep::Category category) {
  std::size_t& kept = kept_.at(static_cast<std::size_t>(category));
  if (kept == each_max_) {
    ++dropped_;
    return false;
  }
  ++kept;
  return true;
}

}  // namespace rkv
