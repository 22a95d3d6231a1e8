#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "base/ids.h"
#include "base/time.h"
#include "model/cluster/trace_step.h"

namespace rkv::cli {

// The steps of one trace at one replica. A replica that is restarted has two such parts.
struct TracePart {
  ReplicaId replica;
  Duration began_at;  // by the clock of rkv; an estimate
  std::vector<TraceStep> steps = {};
};

// A step among those of all replicas. Its time is by the clock of rkv. The indexes are those of
// earlier steps.
struct OrderedStep : TraceStep {
  ReplicaId replica;
  std::optional<std::size_t> previous = {};  // at the same replica; side steps are skipped
  std::optional<std::size_t> sent = {};      // of a received message: the step of its sender
  // The step at the same replica that this one ends: a call, a request that it sent, or a write.
  std::optional<std::size_t> begun = {};

  // Events, heartbeats and the questions of a participant in doubt happen beside the calls.
  bool is_side_step() const {
    return category == Category::kEvent || category == Category::kIdle || name == "query" ||
           name == "outcome";
  }
};

// Merges the parts. Each keeps its order, and each message is sent before it is received, whatever
// the clocks say. The times never go back.
std::vector<OrderedStep> in_causal_order(std::vector<TracePart> parts);

}  // namespace rkv::cli
