#include "rkv/trace/trace_order.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

namespace rkv::cli {
namespace {

using StepKind = TraceStep::Kind;

// Names a step for others that refer to it: its replica, its kind, its peer and its link.
using StepKey = std::tuple<ReplicaId, StepKind, ReplicaId, std::uint64_t>;

StepKey key_of_step(const TraceStep& step, ReplicaId self) {
  return {self, step.kind, step.peer, step.link};
}

std::optional<StepKey> key_of_sending(const TraceStep& step, ReplicaId self) {
  if (step.kind == StepKind::kRequestReceived)
    return {{step.peer, StepKind::kRequestSent, self, step.link}};
  if (step.kind == StepKind::kAnswerReceived)
    return {{step.peer, StepKind::kAnswerSent, self, step.link}};
  return std::nullopt;
}

std::optional<StepKey> key_of_beginning(const TraceStep& step, ReplicaId self) {
  switch (step.kind) {
    case StepKind::kReply:
      return {{self, StepKind::kCall, step.peer, step.link}};
    case StepKind::kSync:
      return {{self, StepKind::kWrite, step.peer, step.link}};
    case StepKind::kAnswerReceived:
    case StepKind::kNoAnswer:
      return {{self, StepKind::kRequestSent, step.peer, step.link}};
    default:
      return std::nullopt;
  }
}

template <typename Value>
std::optional<Value> look_up(const std::map<StepKey, Value>& table,
                             const std::optional<StepKey>& key) {
  const auto found = key ? table.find(*key) : table.end();
  return found == table.end() ? std::nullopt : std::optional(found->second);
}

class TraceMerger {
 public:
  explicit TraceMerger(std::vector<TracePart> parts)
      : parts_(std::move(parts)), cursors_(parts_.size()) {
    for (std::size_t part = 0; part < parts_.size(); ++part) {
      for (const TraceStep& step : parts_[part].steps) {
        if (step.kind != StepKind::kRequestSent && step.kind != StepKind::kAnswerSent) continue;
        sendings_.try_emplace(key_of_step(step, parts_[part].replica), Sending{part, step.time});
      }
    }
  }

  std::vector<OrderedStep> merge() && {
    correct_clocks();
    while (const std::optional<std::size_t> part = next_part()) append_from(*part);
    return std::move(ordered_);
  }

 private:
  struct Sending {
    std::size_t part = 0;
    Duration time;
  };
  struct Cursor {
    std::size_t next = 0;                 // among the steps of its part
    std::optional<std::size_t> previous;  // among the ordered steps
  };

  // Moves each part forward until no message arrives before it was sent (Bellman-Ford). Clocks
  // with different speeds may leave a rest, which append_from() evens out.
  void correct_clocks() {
    std::map<std::pair<std::size_t, std::size_t>, Duration> leads;  // by sender and recipient
    for (std::size_t part = 0; part < parts_.size(); ++part) {
      for (const TraceStep& step : parts_[part].steps) {
        const auto sent = look_up(sendings_, key_of_sending(step, parts_[part].replica));
        if (!sent) continue;
        const Duration lead = sent->time - step.time;
        Duration& longest = leads.try_emplace({sent->part, part}, lead).first->second;
        longest = std::max(longest, lead);
      }
    }
    for (std::size_t round = 1; round < parts_.size(); ++round) {
      for (const auto& [ends, lead] : leads) {
        Duration& began_at = parts_[ends.second].began_at;
        began_at = std::max(began_at, parts_[ends.first].began_at + lead);
      }
    }
  }

  // The part with the earliest next step. A step that waits for its sender comes last.
  std::optional<std::size_t> next_part() const {
    std::optional<std::tuple<bool, Duration, std::size_t>> best;
    for (std::size_t part = 0; part < parts_.size(); ++part) {
      const auto& [replica, began_at, steps] = parts_[part];
      if (cursors_[part].next == steps.size()) continue;
      const TraceStep& step = steps[cursors_[part].next];
      const std::optional<StepKey> sending = key_of_sending(step, replica);
      const bool waits = look_up(sendings_, sending) && !look_up(indexes_, sending);
      const std::tuple rank(waits, began_at + step.time, part);
      if (!best || rank < *best) best = rank;
    }
    return best ? std::optional(std::get<2>(*best)) : std::nullopt;
  }

  void append_from(std::size_t part) {
    auto& [replica, began_at, steps] = parts_[part];
    Cursor& cursor = cursors_[part];
    OrderedStep step{std::move(steps[cursor.next++]), replica, cursor.previous};
    step.time = began_at + step.time;
    if (!ordered_.empty()) step.time = std::max(step.time, ordered_.back().time);
    step.sent = look_up(indexes_, key_of_sending(step, replica));
    step.begun = look_up(indexes_, key_of_beginning(step, replica));
    indexes_[key_of_step(step, replica)] = ordered_.size();
    if (!step.is_side_step()) cursor.previous = ordered_.size();
    ordered_.push_back(std::move(step));
  }

  std::vector<TracePart> parts_;
  std::vector<Cursor> cursors_;  // one for each part
  std::map<StepKey, Sending> sendings_;
  std::map<StepKey, std::size_t> indexes_;  // of the steps that are ordered already
  std::vector<OrderedStep> ordered_;
};

}  // namespace

std::vector<OrderedStep> in_causal_order(std::vector<TracePart> parts) {
  return TraceMerger(std::move(parts)).merge();
}

}  // namespace rkv::cli
