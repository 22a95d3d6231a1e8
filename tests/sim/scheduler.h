#pragma once

#include <fmt/core.h>

#include <cstdint>
#include <utility>
#include <vector>

#include "base/time.h"

namespace rkv::sim {

// The kinds of events in a simulation. Each kind belongs to one handler, which defines its
// argument.
enum class EventKind : std::uint32_t {
  kStep,            // the schedule's next step
  kPhase,           // the next phase of the run
  kTurn,            // a replica processes its input
  kWake,            // a replica's timer
  kRestart,         // a crashed replica starts again
  kResume,          // a paused replica continues
  kFatal,           // a replica ends because of its disk
  kStartRole,       // a stopped role of a replica starts again
  kStateComplete,   // the whole state of another replica has arrived
  kDeliver,         // a packet arrives
  kLateCalls,       // calls over a link have timed out
  kCallEnded,       // a failed call is reported
  kHint,            // a replica checks again whether it can reach another one
  kSynced,          // a batch is on disk
  kSyncTold,        // the replica learns that a batch is on disk
  kStoreWritten,    // the image of the state is complete
  kStoreRead,       // the store answers a read late
  kClientCall,      // a client's call arrives at a replica
  kClientReply,     // a reply arrives at a client
  kAttemptTimeout,  // a client stops waiting for a reply
  kRetry,           // a client asks another replica
  kGiveUp,          // a client gives its operation up
  kTask,            // a callback of another part
};

// Handles events.
class EventHandler {
 public:
  virtual void handle(EventKind kind, std::uint64_t argument) = 0;

 protected:
  ~EventHandler() = default;
};

// Simulated time, and all future events, one after another: by time, and at the same time in the
// order of scheduling. An event is only a few words, so that a simulation can run millions in a
// second; the object that schedules it keeps all other data. Handlers must outlive their events.
// Two runs that did the same have equal hashes.
class Scheduler {
 public:
  // True time, which no replica knows. Starts at zero.
  TimePoint now() const { return now_; }

  void at(TimePoint time, EventHandler& handler, EventKind kind, std::uint64_t argument = 0);
  void after(Duration delay, EventHandler& handler, EventKind kind, std::uint64_t argument = 0) {
    at(now_ + delay, handler, kind, argument);
  }

  // Runs the next event; false if there is none.
  bool run_next();
  // The time of the next event; kNever if there is none.
  TimePoint next_time() const { return heap_.empty() ? kNever : heap_.front().time; }

  std::uint64_t events() const { return events_; }  // number of events so far

  // Adds something to the hash that events do not contain, such as a random number or data.
  void note(std::uint64_t what) {
    constexpr std::uint64_t kOddMultiplier = 0x9E3779B97F4A7C15U;
    hash_ = (hash_ ^ what) * kOddMultiplier;
    hash_ ^= hash_ >> 29;
  }
  std::uint64_t trace_hash() const { return hash_; }

  // Prints a line to stdout, if a transcript is wanted.
  template <typename... Args>
  void trace(fmt::format_string<Args...> format, Args&&... args) const {
    if (!transcript_) [[likely]]
      return;
    fmt::print("{:>10} {:>12.6f} {}\n", events_, static_cast<double>(now_.ns) / 1e9,
               fmt::format(format, std::forward<Args>(args)...));
  }
  bool has_transcript() const { return transcript_; }
  void set_transcript(bool wanted) { transcript_ = wanted; }

 private:
  struct Event {
    TimePoint time;
    std::uint64_t sequence;
    EventHandler* handler;
    std::uint64_t argument;
    EventKind kind;
  };
  struct Later {
    bool operator()(const Event& a, const Event& b) const {
      return a.time != b.time ? a.time > b.time : a.sequence > b.sequence;
    }
  };

  TimePoint now_;
  std::vector<Event> heap_;
  std::uint64_t next_sequence_ = 0;
  std::uint64_t events_ = 0;
  std::uint64_t hash_ = 0;
  bool transcript_ = false;
};

}  // namespace rkv::sim
