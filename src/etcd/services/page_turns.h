#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>

#include "base/env/timer.h"
#include "etcd/proto/memory_budget.h"

namespace rkv::etcd {

// Lets the streamed lists of a gateway read their pages in turns, in the order in which they ask.
// The pages under way have a sixteenth of the memory. No turn begins while unread replies take over
// half of theirs. For the loop's thread.
class PageTurns {
 public:
  using Ticket = std::uint64_t;  // never 0

  PageTurns(const MemoryBudget& memory, env::Timers& timers) : memory_(memory), timer_(timers) {}

  // `on_turn` runs later. It returns whether it has begun a read; end_read() must then follow.
  Ticket ask(std::function<bool()> on_turn);
  // Does nothing if the ticket has had its turn.
  void withdraw(Ticket ticket) { waiting_.erase(ticket); }
  void end_read();

 private:
  void grant_after(Duration delay);
  void grant();

  const MemoryBudget& memory_;
  env::Timer timer_;
  std::map<Ticket, std::function<bool()>> waiting_;  // at most one for each stream
  Ticket last_ticket_ = 0;
  std::size_t reads_ = 0;  // under way
};

}  // namespace rkv::etcd
