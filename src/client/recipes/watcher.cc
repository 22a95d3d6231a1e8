#include "client/recipes/watcher.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/limits.h"
#include "client/recipes/listing.h"
#include "os/net/event_loop.h"

namespace rkv::client {

Watcher::Watcher(Range range, const WatchOptions& options)
    : options_(options), must_list_(options.initial) {
  query_.range = std::move(range);
  query_.from = options.from;
  query_.wants_previous = options.wants_previous;
}

ChangesOutcome Watcher::next(Client& client, Duration wait) {
  const TimePoint end = net::EventLoop::read_clock() + wait;
  // Ends with the time. A revision that comes in parts is read to its end, and has a bounded size.
  while (true) {
    const Duration left = end - net::EventLoop::read_clock();
    ChangesOutcome outcome = must_list_ ? list(client) : poll(client, std::min(left, kPollMax));
    const bool is_gone = outcome.status.code() == StatusCode::kRevisionGone;
    if (is_gone && options_.initial && !std::exchange(must_list_, true)) continue;
    if (!outcome.status.ok() || !outcome.events.empty() || outcome.is_listing) return outcome;
    if (held_.empty() && net::EventLoop::read_clock() >= end) return outcome;
  }
}

// A replica answers below `from`, or a call with `from` 0, only after a linearizable read. So such
// an answer is never behind an earlier one of the same cluster.
EventsOutcome Watcher::ask(Client& client, const EventQuery& query, Duration wait) {
  EventsOutcome page =
      client.call(Watch{query, wait}, {.timeout = options_.timeout, .wants_cluster = true});
  const bool is_current = page.status.ok() && (query.from == 0 || page.position < query.from);
  if (page.is_of_other_cluster(cluster_) || (is_current && page.position < highest_)) {
    is_cluster_gone_ = true;
    highest_ = 0;
    for (auto& [key, modified] : known_) modified = 0;
  }
  if (page.cluster != ClusterId()) cluster_ = page.cluster;
  if (page.status.ok()) highest_ = std::max(highest_, page.position);
  return page;
}

ChangesOutcome Watcher::poll(Client& client, Duration wait) {
  EventsOutcome page = is_cluster_gone_ ? EventsOutcome() : ask(client, query_, wait);
  ChangesOutcome outcome;
  static_cast<Outcome&>(outcome) = page;
  if (is_cluster_gone_) {
    outcome.status = {StatusCode::kRevisionGone,
                      "another cluster answers now, and it has revisions of its own",
                      Cause::kOtherCluster};
  }
  if (!outcome.status.ok()) return outcome;
  std::move(page.events.begin(), page.events.end(), std::back_inserter(held_));
  query_.from = page.next;
  query_.skip = page.next_skip;
  const auto rest = std::ranges::find(held_, page.next, &Event::position);
  outcome.events.assign(std::make_move_iterator(held_.begin()), std::make_move_iterator(rest));
  held_.erase(held_.begin(), rest);
  if (!options_.initial) return outcome;
  for (const Event& event : outcome.events) {
    if (event.entry) {
      known_[event.key] = event.position;
    } else {
      known_.erase(event.key);
    }
  }
  return outcome;
}

ChangesOutcome Watcher::list(Client& client) {
  ChangesOutcome outcome;
  // A cluster without watches says so before anything is reported.
  static_cast<Outcome&>(outcome) = ask(client, {query_.range}, {});
  if (!outcome.status.ok()) return outcome;
  ListingOptions options;
  options.call = {.timeout = options_.timeout, .wants_leases = true};
  Listing listing(client, query_.range.shortened(client.bounds().key_size), options);
  std::map<std::string, Position> present;
  while (listing.next()) {
    const auto& [key, entry] = listing.entry();
    present.emplace_hint(present.end(), key, entry.modified);
    const auto known = known_.find(key);
    if (known != known_.end() && known->second == entry.modified) continue;
    outcome.events.push_back({entry.modified, key, entry, {}});
  }
  if (!listing.status().ok()) {
    // Its replica has failed, or has dropped its state. The next call begins again.
    const bool is_passing = listing.status().code() == StatusCode::kRevisionGone;
    return {
        {is_passing ? Status::unavailable(listing.status().reason()) : listing.status(), {}, {}},
        {}};
  }
  for (const auto& [key, modified] : known_) {
    if (!present.contains(key)) outcome.events.push_back({listing.revision(), key, {}, {}});
  }
  std::ranges::sort(outcome.events, {}, &Event::key);
  outcome.is_listing = true;
  outcome.position = listing.revision();
  known_ = std::move(present);
  held_.clear();
  query_.from = listing.revision() + 1;
  query_.skip = 0;
  must_list_ = false;
  is_cluster_gone_ = false;
  highest_ = std::max(highest_, listing.revision());
  return outcome;
}

}  // namespace rkv::client
