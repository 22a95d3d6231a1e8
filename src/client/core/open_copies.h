#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>

#include "base/env/timer.h"
#include "base/time.h"
#include "client/core/operation.h"
#include "client/core/server_pool.h"
#include "rpc/call_channel.h"

namespace rkv::client {

// Watches the copies of operations that have no answer yet, and tells a silent server from a slow
// one. It looks at an operation four times within its patience. While no long call or reply is on
// its way, a look also sends the server a probe: procedure 0, which every release answers.
//
// A copy is silent when no byte has moved for three looks. It is late when its patience has passed
// without a reason: a long transfer on its connection, or answers to other writes or earlier reads.
// For the loop's thread.
class OpenCopies {
 public:
  using Copy = Operation::OpenCopy;

  // `looked` runs after each look at an operation, and may end it. The pool must be destroyed
  // first, which ends the probes.
  OpenCopies(env::Timers& timers, ServerPool& pool, std::function<void(Operation&)> looked);

  // The result is the last of the operation's copies.
  std::shared_ptr<Copy> open(Operation& operation, ServerPool::Index server, Duration patience);
  // Removes a copy from its operation. Its answer counts no more.
  void close(Copy& copy);
  // The server has executed this copy.
  void served(const Copy& copy);

 private:
  struct Served {
    TimePoint opened_at = kNever;
    TimePoint at = kLongAgo;
  };
  // The signs of life of one server.
  struct Pulse {
    rpc::Flow flow;
    TimePoint taken_at = kLongAgo;
    TimePoint heard_at = kLongAgo;
    TimePoint flowed_at = kLongAgo;  // a long transfer has advanced
    std::array<Served, 2> served;    // the latest read and write
    TimePoint late_since = kLongAgo;
    std::size_t late_bytes = 0;  // of the copies that have become late since then
    bool is_probing = false;
  };

  Pulse& pulse_of(ServerPool::Index server);
  const Pulse& take_pulse(ServerPool::Index server, TimePoint now);
  bool may_become_late(const Copy& copy, TimePoint now);
  void look_at(Copy& copy, TimePoint now);
  void plan_look(Operation& operation, TimePoint when);
  void set_timer();
  void look_at_due();

  env::Timers& timers_;
  ServerPool& pool_;
  const std::function<void(Operation&)> looked_;
  std::deque<Pulse> pulses_;  // by the index of the server
  // Each operation with an open copy. One timer serves them all, since most end before their look.
  Operation::Looks looks_;
  env::Timer timer_{timers_};
  TimePoint timer_at_ = kNever;
};

}  // namespace rkv::client
