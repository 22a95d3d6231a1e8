#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "base/ids.h"
#include "base/random.h"
#include "base/status.h"
#include "model/kv/event.h"
#include "model/kv/range.h"
#include "model/kv/scan.h"
#include "sim/counters.h"
#include "sim/invariants_state.h"
#include "sim/replica_caller.h"
#include "sim/violation.h"

namespace rkv::sim {

// The error in a page of events, by the changes of the model; empty if it is right.
std::string flaw_of(const kv::EventPage& page, const kv::EventQuery& query, const States& states);

// Clients that watch keys, and one that lists ranges at past revisions. Each call goes to any
// replica, and goes on where the last one ended. Every answer is compared with the model.
class HistoryReaders {
 public:
  // The arguments passed by reference must outlive the object.
  HistoryReaders(ReplicaCaller& caller, std::uint64_t seed, States& states, Counters& counters,
                 Violation& violation)
      : caller_(caller),
        random_(seed),
        states_(states),
        counters_(counters),
        violation_(violation) {}

  void start();
  // No further call begins.
  void stop() { is_stopped_ = true; }

 private:
  // A call of WATCH, and what was known when it arrived.
  struct Watch {
    kv::EventQuery query;
    Position seen = 0;       // by any client
    Position compacted = 0;  // at its replica
    bool is_ended_early = false;
  };

  kv::Range draw_range();
  Position draw_revision();
  kv::EventQuery draw_query();
  void watch(const kv::EventQuery& query);
  void serve_watch(const kv::EventQuery& query, Duration wait, Replica& replica,
                   const ReplicaCaller::Reply& reply);
  void check(const Watch& watch, const Status& status, const kv::EventPage& page);
  kv::EventQuery next_query(kv::EventQuery query, const Status& status, const kv::EventPage& page);
  void begin_listing();
  void list(const kv::Scan& scan);
  void check(const kv::Scan& scan, Position seen, const Status& status, const kv::ScanPage& page);

  ReplicaCaller& caller_;
  Random random_;
  States& states_;
  Counters& counters_;
  Violation& violation_;
  std::set<Position> purged_;  // their events may lack the previous entries
  bool is_stopped_ = false;
};

}  // namespace rkv::sim
