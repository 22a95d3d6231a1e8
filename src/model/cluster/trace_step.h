#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/time.h"

namespace rkv {

constexpr Duration kTraceTimeMax = seconds(600);
constexpr std::size_t kTracePageMax = 4096;  // steps in one answer to TRACE
// The text of a reply to a transaction whose compares do not all hold.
constexpr const char* kConditionFailed = "the condition has failed, so the else branch has run";

// One thing that a replica has done or seen: kv_trace_step in kv.x, which explains the kinds and
// their links. It names keys and sizes, and never a value.
struct TraceStep {
  enum class Kind : std::uint32_t {
    kLocal = 0,
    kCall = 1,
    kReply = 2,
    kRequestSent = 3,
    kRequestReceived = 4,
    kAnswerSent = 5,
    kAnswerReceived = 6,
    kNoAnswer = 7,
    kWrite = 8,
    kSync = 9,
    kApply = 10,
  };
  enum class Category : std::uint32_t {
    kOrdinary = 0,
    kFailure = 1,
    kElection = 2,
    kIdle = 3,
    kEvent = 4
  };

  Duration time;  // since the trace began at this replica, by its clock
  Kind kind = Kind::kLocal;
  Category category = Category::kOrdinary;
  ReplicaId peer = {};  // the other end of a message
  std::uint64_t link = 0;
  std::string name = {};  // one word: "accept"
  std::string text = {};  // one line; it names the next three too
  std::string ballot = {};
  Position slot = 0;
  std::string transaction = {};
};

// An answer to TRACE: kv_trace_ok in kv.x.
struct TracePage {
  bool is_first = false;
  bool is_last = false;
  bool is_busy = false;
  Duration now;
  std::uint64_t dropped = 0;
  std::vector<TraceStep> steps;
};

// The two ends of a step, which are equal unless it is a message. Id 0 stands for the client.
struct StepEnds {
  ReplicaId from;
  ReplicaId to;
  // "client -> 1", "1 -> 2", or "1".
  std::string to_string() const;
};
// `self`: the replica that has recorded the step.
StepEnds ends_of(const TraceStep& step, ReplicaId self);

// Its ends, its name and its text, in columns.
std::string step_line(const TraceStep& step, ReplicaId self);

// "0.81 ms", "12.5 ms" or "2003 ms".
std::string milliseconds_text(Duration time);

// Bounds the steps that a trace keeps. Each category has its own room, so that a flood of writes
// does not push out an abort or an election.
class StepQuota {
 public:
  explicit StepQuota(std::size_t each_max) : each_max_(each_max) {}

  // False if the step must be dropped.
  bool reserve(TraceStep::Category category);
  void release(TraceStep::Category category) { --kept_.at(static_cast<std::size_t>(category)); }
  std::uint64_t dropped() const { return dropped_; }

 private:
  std::size_t each_max_;
  std::array<std::size_t, static_cast<std::size_t>(TraceStep::Category::kEvent) + 1> kept_{};
  std::uint64_t dropped_ = 0;
};

}  // namespace rkv
