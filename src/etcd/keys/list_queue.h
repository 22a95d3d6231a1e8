#pragma once

#include <cstddef>
#include <deque>
#include <memory>

#include "base/env/timer.h"
#include "etcd/proto/errors.h"
#include "etcd/proto/memory_budget.h"

namespace rkv::etcd {

// Makes the lists of several pages wait for memory. For the loop's thread.
//
// The size of a list is known only at its end. If all lists waited with their pages, none might
// ever get enough. So one list at a time has the turn, and may take three quarters of the memory.
// All others share one quarter. Beyond it they drop their pages, and begin again in their turn.
// MemoryBudget::requests bounds their number.
class ListQueue {
 public:
  // For this long in all, the list with the turn waits for memory that others hold.
  static constexpr Duration kWaitMax = seconds(10);

  class List {
   public:
    virtual ~List() = default;
    virtual std::size_t bytes() const = 0;
    virtual bool is_wanted() const = 0;
    // Frees its pages. Its next page is then the first one.
    virtual void drop_pages() = 0;
    virtual void read_page() = 0;
    virtual void end(const Error& error) = 0;
  };
  using ListPointer = std::shared_ptr<List>;

  ListQueue(const MemoryBudget& memory, env::Timers& timers) : memory_(memory), timer_(timers) {}

  // The list needs another page. Its read_page() or end() runs now or later.
  void go_on(const ListPointer& list);
  // The same, but the list begins again, and only in its turn.
  void restart(const ListPointer& list);
  // Each list must call this when it ends.
  void leave(const List& list);

 private:
  bool has_shared_room() const;
  void pass_turn();
  void pace_current();

  const MemoryBudget& memory_;
  env::Timer timer_;
  ListPointer current_;  // has the turn
  Duration waited_;      // by that list
  std::deque<ListPointer> waiting_;
};

}  // namespace rkv::etcd
