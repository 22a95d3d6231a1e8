#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <deque>
#include <functional>
#include <map>

#include "base/status.h"
#include "base/time.h"
#include "model/kv/scan.h"
#include "server/replica/listings.h"
#include "server/replica/manager_limits.h"
#include "server/replica/sync_gate.h"
#include "server/replica/turn_queue.h"
#include "store/cache/store.h"
#include "store/machine/state_machine.h"

namespace rkv::replica {

// The pages of listings whose state has been reached. Those of a kv::PageLane wait for one another
// (Limits::pages_at_once), and their callers take turns. For one thread.
class PageQueue {
 public:
  using Done = std::move_only_function<void(const Status& status, kv::ScanPage&& page)>;
  // Whether the caller still waits. Empty: it does.
  using Wanted = std::move_only_function<bool()>;
  struct Page {
    kv::Scan scan;
    bool pins = false;  // more pages of this listing may follow: keep their state
    Done done;
    Wanted is_wanted;
  };

  // All arguments must outlive the object. `waits_for_disk`: there is no log, so a result must be
  // durable in the store before it is sent.
  PageQueue(kv::StateMachine& state_machine, kv::Store& store, SyncGate& gate, TurnQueue& queue,
            const Limits& limits, bool waits_for_disk);

  void add(Page page);
  // The last page of a listing, with this Scan::at, has gone to the client.
  void last_page_sent(const kv::Scan& scan);

  std::size_t size() const { return size_; }
  bool has_work() const {
    return std::ranges::any_of(lanes_, [this](const Lane& lane) { return has_work(lane); });
  }
  void end_turn(TimePoint now);
  TimePoint next_turn() const { return listings_.next_tick(); }

 private:
  struct Lane {
    std::map<Listings::Number, std::deque<Page>> pages;  // by caller; none is empty
    Listings::Number last_caller = 0;
    std::size_t under_way = 0;  // being read, or waiting for their answer
  };

  bool has_work(const Lane& lane) const { return !lane.pages.empty() && lane.under_way < at_once_; }
  Page take_next(Lane& lane);
  void begin_pages(Lane& lane);
  void read(Page&& page, Lane& lane);
  Status was_read(const kv::Scan& scan, kv::ScanPage& page);

  kv::StateMachine& state_machine_;
  kv::Store& store_;
  SyncGate& gate_;
  TurnQueue& queue_;
  const std::size_t at_once_;
  const bool waits_for_disk_;
  Listings listings_;
  std::array<Lane, kv::kPageLanes> lanes_;
  std::size_t size_ = 0;
  TimePoint now_;  // of the last turn
};

}  // namespace rkv::replica
