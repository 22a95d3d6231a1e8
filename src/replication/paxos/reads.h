#pragma once

#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/time.h"
#include "replication/paxos/paxos_context.h"
#include "replication/protocol/event.h"

namespace rkv::paxos {

// The reads that clients of this replica wait for. A read may be answered from this replica's own
// state once that includes every write that was acknowledged before the read began. The last such
// write is at the read index. Only a leader that is certain to lead still knows the read index. One
// request to the leader serves all reads that have come until then.
class Reads {
 public:
  explicit Reads(Context& context) : context_(context) {}

  void add(protocol::ReadId read) { fresh_.emplace_back(read, context_.now); }

  // Asks this leader for the read index of all reads that have none yet.
  void ask(ReplicaId leader);
  void answered(const Outgoing& outgoing, const ReadIndexAnswerFields& answer);
  void ask_failed(const Outgoing& outgoing);
  // The next leader is asked at once, also for the reads that wait for an earlier one.
  void leader_has_changed();

  // Takes all reads that have no index: this replica leads, and finds the index itself.
  using Waiting = std::pair<protocol::ReadId, TimePoint>;  // and when it came
  std::deque<Waiting> take_fresh() { return std::exchange(fresh_, {}); }
  void give_back(const Waiting& read) { fresh_.push_back(read); }
  // The read may be answered when this slot is applied.
  void set_index(const Waiting& read, Slot index) { indexed_.emplace(index, read); }

  // Allows the reads that may be answered now.
  void allow(Slot applied);
  void refuse(const Waiting& read, const std::string& reason);
  // Refuses the reads for which no leader was asked.
  void refuse_fresh(const std::string& reason);
  // Ends the reads that are too old. `reason` tells why they had to wait.
  void expire(const std::string& reason);
  TimePoint next_tick() const;

 private:
  Context& context_;
  std::deque<Waiting> fresh_;
  std::multimap<Slot, Waiting> indexed_;
  std::map<protocol::CallId, std::vector<Waiting>> asked_;  // by their request to the leader
  TimePoint ask_again_at_;  // not before this time: the last request failed
};

}  // namespace rkv::paxos
