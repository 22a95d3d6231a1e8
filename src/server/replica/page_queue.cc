#include "server/replica/page_queue.h"

#include <memory>
#include <string>
#include <utility>

#include "server/replica/watches.h"

namespace rkv::replica {

PageQueue::PageQueue(kv::StateMachine& state_machine, kv::Store& store, SyncGate& gate,
                     TurnQueue& queue, const Limits& limits, bool waits_for_disk)
    : state_machine_(state_machine),
      store_(store),
      gate_(gate),
      queue_(queue),
      at_once_(limits.pages_at_once),
      waits_for_disk_(waits_for_disk),
      listings_(store, limits.listings) {}

void PageQueue::add(Page page) {
  queue_.want_turn();
  Lane& lane = lanes_[store_.lane_of(page.scan)];
  std::deque<Page>& of_caller = lane.pages[Listings::with_caller(0, page.scan.listing)];
  of_caller.push_back(std::move(page));
  ++size_;
}

PageQueue::Page PageQueue::take_next(Lane& lane) {
  auto next = lane.pages.upper_bound(lane.last_caller);
  if (next == lane.pages.end()) next = lane.pages.begin();
  lane.last_caller = next->first;
  Page page = std::move(next->second.front());
  next->second.pop_front();
  if (next->second.empty()) lane.pages.erase(next);
  --size_;
  return page;
}

void PageQueue::end_turn(TimePoint now) {
  now_ = now;
  for (Lane& lane : lanes_) begin_pages(lane);
  listings_.tick(now);
}

void PageQueue::begin_pages(Lane& lane) {
  for (std::size_t begun = 0; begun < at_once_ && has_work(lane);) {
    Page page = take_next(lane);
    if (page.is_wanted && !page.is_wanted()) {
      page.done(Status::unavailable("nobody waits for this page any more"), {});
      continue;
    }
    // A page at a revision may read the whole history, so it is the last one of its turn.
    begun = page.scan.as_of != 0 ? at_once_ : begun + 1;
    read(std::move(page), lane);
  }
}

void PageQueue::read(Page&& page, Lane& lane) {
  ++lane.under_way;
  const kv::Scan scan = std::move(page.scan);
  const bool pins = page.pins;
  state_machine_.scan(
      scan, pins,
      [this, &lane, scan, pins, done = std::move(page.done)](kv::ScanPage&& read) mutable {
        Status status = pins ? was_read(scan, read) : Status();
        if (read.gone && scan.as_of > read.present) {
          status = Status::invalid("revision " + std::to_string(scan.as_of) +
                                   " is in the future: the cluster is at " +
                                   std::to_string(read.present));
        } else if (read.gone && scan.as_of != 0) {
          status = history_is_gone(scan.as_of, store_.coordination(), scan.reads_compacted);
        } else if (read.gone) {
          status = {StatusCode::kRevisionGone,
                    "the state of revision " + std::to_string(scan.at) +
                        " is not kept at this replica any more; list again from the beginning"};
        }
        // Any write may have removed a key that is missing from the page.
        gate_.run_after(waits_for_disk_ ? read.position : 0,
                        [this, &lane, done = std::move(done), status = std::move(status),
                         read = std::move(read)]() mutable {
                          if (!lane.pages.empty()) queue_.want_turn();
                          --lane.under_way;
                          done(status, std::move(read));
                        });
      });
}

// If a page is gone, the listing ends by its time.
Status PageQueue::was_read(const kv::Scan& scan, kv::ScanPage& page) {
  page.listing = scan.listing;
  if (page.gone) return {};
  if (scan.at != 0) {
    listings_.went_on(scan.at, now_, scan.listing);
  } else if (page.more) {
    page.listing = listings_.began(page.position, now_, scan.listing);
    if (!listings_.holds(page.position, page.listing)) {
      return {StatusCode::kBusy, "too many callers have listings under way at this replica"};
    }
  }
  return {};
}

void PageQueue::last_page_sent(const kv::Scan& scan) {
  listings_.ended(scan.at, scan.listing, now_);
}

}  // namespace rkv::replica
