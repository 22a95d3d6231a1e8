#pragma once

#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "replication/protocol/event.h"

namespace rkv::replica {

// The events for the protocol that came since the last turn, and the numbers that this replica
// gives to proposals, reads and calls. Requests a turn when the first event or other work arrives.
// For one thread.
class TurnQueue {
 public:
  TurnQueue(std::uint64_t first_number, std::function<void()> wanted)
      : wanted_(std::move(wanted)), next_number_(first_number) {}

  std::uint64_t next_number() { return next_number_++; }

  void add(protocol::Event event) {
    want_turn();
    events_.push_back(std::move(event));
  }
  // For work that waits elsewhere for a turn. Does nothing within a turn: end() is told whether
  // work is left.
  void want_turn() {
    if (!in_turn_ && !std::exchange(is_wanted_, true)) wanted_();
  }
  bool is_in_turn() const { return in_turn_; }
  bool empty() const { return events_.empty(); }
  // The number of the turn in which the protocol steps through an event that is added now.
  std::uint64_t turn() const { return turn_; }

  void begin() { in_turn_ = true; }
  std::vector<protocol::Event> take() {
    ++turn_;
    return std::exchange(events_, {});
  }
  void end(bool has_work) {
    in_turn_ = is_wanted_ = false;
    if (has_work) want_turn();
  }

 private:
  const std::function<void()> wanted_;
  std::uint64_t next_number_;
  std::vector<protocol::Event> events_;
  std::uint64_t turn_ = 1;
  bool in_turn_ = false;
  bool is_wanted_ = false;
};

}  // namespace rkv::replica
