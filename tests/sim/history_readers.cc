#include "sim/history_readers.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <optional>
#include <utility>
#include <vector>

#include "sim/draw.h"
#include "sim/model.h"

namespace rkv::sim {
namespace {

constexpr int kWatchers = 3;
constexpr Duration kReaderPatience = seconds(1);  // beyond the time that a call is to wait

std::optional<kv::Entry> entry_of_state(const KeyState& state) {
  if (!state.present) return std::nullopt;
  return kv::Entry{state.value, state.version, state.created, state.modified, state.lease};
}

// Returns its size.
std::uint32_t drop_value(std::optional<kv::Entry>& entry) {
  return entry ? static_cast<std::uint32_t>(std::exchange(entry->value, {}).size()) : 0;
}

// The events of a position that a query asks for, with those that it skips.
std::vector<kv::Event> events_at(Position position, const kv::EventQuery& query,
                                 const States& states) {
  std::vector<kv::Event> events;
  if (position > states.position() || (query.review && position > query.review->last))
    return events;
  for (const auto& [key, state] : states.changes_at(position)) {
    const bool is_wanted = state.present ? query.wants_puts : query.wants_dels;
    if (!is_wanted || !query.range.contains(key)) continue;
    const KeyState previous =
        query.wants_previous ? states.state_at(key, position - 1) : KeyState();
    events.push_back({position, key, entry_of_state(state), entry_of_state(previous)});
    if (!query.review) continue;
    kv::Event& event = events.back();
    event.missing_bytes = drop_value(event.entry);
    if (previous.modified >= query.review->values_below) {
      event.previous_missing_bytes = drop_value(event.previous);
    }
  }
  return events;
}

std::string name_of_event(const kv::Event& event) {
  return fmt::format("{} at {}", event.key, event.position);
}

}  // namespace

std::string flaw_of(const kv::EventPage& page, const kv::EventQuery& query, const States& states) {
  if (std::pair(page.next, page.next_skip) < std::pair(query.from, query.skip)) return "goes back";
  if (page.position > states.position() || page.next > std::max(query.from, page.position + 1)) {
    return "covers revisions that are not there yet";
  }
  if (query.from == 0) return page.events.empty() ? "" : "has events, but was to have none";
  std::vector<kv::Event> expected;
  for (Position position = query.from; position <= page.next; ++position) {
    const std::vector<kv::Event> events = events_at(position, query, states);
    const std::size_t end = position == page.next ? page.next_skip : events.size();
    if (end > events.size()) return "skips more events than there are";
    for (std::size_t i = position == query.from ? query.skip : 0; i < end; ++i) {
      expected.push_back(events[i]);
    }
  }
  const auto [wanted, got] = std::ranges::mismatch(expected, page.events);
  if (wanted != expected.end()) return "lacks the change of " + name_of_event(*wanted);
  if (got != page.events.end()) return "has an event too many: " + name_of_event(*got);
  std::size_t size = 0;
  for (const kv::Event& event : page.events) size += event.size();
  if (page.events.size() > 1 && size > query.size_max) return "is larger than was asked for";
  const bool is_split = page.next_skip != 0 && !page.events.empty();
  if (is_split && page.events.front().position != page.next) return "splits a revision needlessly";
  return {};
}

void HistoryReaders::start() {
  for (int i = 0; i < kWatchers; ++i) watch(draw_query());
  begin_listing();
}

// All keys, one key, or those between two.
kv::Range HistoryReaders::draw_range() {
  const KeyStates& keys = states_.present();
  if (keys.empty() || draw_chance(random_, 0.4)) return {};
  const auto draw_key = [&] {
    return std::next(keys.begin(), static_cast<std::ptrdiff_t>(random_.below(keys.size())))->first;
  };
  const std::string one = draw_key();
  const std::string other = draw_key();
  if (one == other || draw_chance(random_, 0.5)) return kv::Range::of_key(one);
  return {std::min(one, other), std::max(one, other)};
}

// Mostly a recent one. Some are old, and some are in the future.
Position HistoryReaders::draw_revision() {
  const Position last = states_.position();
  if (draw_chance(random_, 0.1)) return last + draw_between(random_, 1, 5);
  const Position age = random_.below(draw_chance(random_, 0.7) ? 30 : 500);
  return last > age ? last - age : 1;
}

// ---- Watches ----

kv::EventQuery HistoryReaders::draw_query() {
  kv::EventQuery query;
  query.range = draw_range();
  query.from = draw_chance(random_, 0.2) ? 0 : draw_revision();
  if (draw_chance(random_, 0.5)) query.size_max = draw_between(random_, 1, 150);
  query.wants_previous = draw_chance(random_, 0.5);
  query.wants_puts = draw_chance(random_, 0.9);
  query.wants_dels = !query.wants_puts || draw_chance(random_, 0.9);
  if (query.from != 0 && draw_chance(random_, 0.2)) {
    query.review = {query.from + random_.below(100), draw_revision()};
    query.reads_compacted = draw_chance(random_, 0.7);
  }
  return query;
}

void HistoryReaders::watch(const kv::EventQuery& query) {
  if (is_stopped_) return;
  const Duration wait =
      draw_chance(random_, 0.1) ? Duration() : draw_between(random_, milliseconds(1), seconds(2));
  caller_.call(
      wait + kReaderPatience,
      [this, query, wait](Replica& replica, const ReplicaCaller::Reply& reply) {
        serve_watch(query, wait, replica, reply);
      },
      [this, query] { watch(query); });
}

void HistoryReaders::serve_watch(const kv::EventQuery& query, Duration wait, Replica& replica,
                                 const ReplicaCaller::Reply& reply) {
  const Position compacted = replica.store().coordination().marks().compacted;
  if (draw_chance(random_, 0.03)) {
    const kv::Purge purge{kv::Purge::Scope::kHistory, random_.below(compacted + 1)};
    purged_.insert(purge.position);
    RKV_CHECK(replica.manager().store().purge(purge).ok(), "the simulated disk has room");
  }
  const Position purged = replica.store().coordination().journal().purged();
  const Watch call{query, states_.seen(), query.reads_compacted ? purged : compacted,
                   draw_chance(random_, 0.1)};
  const auto id = replica.manager().watch(
      query, wait, [this, call, reply](const Status& status, kv::EventPage&& page) {
        check(call, status, page);
        const kv::EventQuery next = next_query(call.query, status, page);
        // A watcher that rests for long falls behind a short history.
        const Duration mean = draw_chance(random_, 0.02) ? seconds(3)
                              : next.skip != 0           ? milliseconds(10)
                                                         : milliseconds(150);
        reply([this, next, mean] {
          caller_.after(draw_exponential(random_, mean), [this, next] { watch(next); });
        });
      });
  if (!call.is_ended_early) return;
  caller_.after(draw_between(random_, Duration(), wait), replica,
                [&replica, id] { replica.manager().end_watch(id); });
}

void HistoryReaders::check(const Watch& watch, const Status& status, const kv::EventPage& page) {
  const kv::EventQuery& query = watch.query;
  std::string flaw;
  if (status.code() == StatusCode::kRevisionGone) {
    ++counters_.watches_gone;
    if (page.oldest <= query.from) flaw = "is gone, though the history begins before it";
  } else if (status.ok()) {
    counters_.watch_events += page.events.size();
    counters_.split_revisions += page.next_skip != 0 ? 1 : 0;
    flaw = flaw_of(page, query, states_);
    if (!flaw.empty() && !query.review && purged_.contains(query.from) &&
        page.next <= query.from + 1) {
      kv::EventQuery bare = query;
      bare.wants_previous = false;
      flaw = flaw_of(page, bare, states_);
    }
    if (query.from != 0 && query.from < watch.compacted) flaw = "reads what was compacted";
    const bool is_on_its_way = page.next > query.from && page.next <= page.position;
    if (page.events.empty() && !watch.is_ended_early && !is_on_its_way && page.next <= watch.seen) {
      flaw = fmt::format("is empty, and ends before revision {}, which was seen", watch.seen);
    }
  }
  if (flaw.empty()) return;
  violation_.report("a watcher gets every change once",
                    fmt::format("the answer from {}+{} to {}+{} {}", query.from, query.skip,
                                page.next, page.next_skip, flaw));
}

// After kRevisionGone another replica may have the history.
kv::EventQuery HistoryReaders::next_query(kv::EventQuery query, const Status& status,
                                          const kv::EventPage& page) {
  const bool is_gone = status.code() == StatusCode::kRevisionGone;
  if (draw_chance(random_, is_gone ? 0.3 : 0.05)) return draw_query();
  if (status.ok()) {
    query.from = page.next;
    query.skip = page.next_skip;
  } else if (is_gone && draw_chance(random_, 0.5)) {
    query.from = page.oldest;
    query.skip = 0;
  }
  return query.review && query.from > query.review->last ? draw_query() : query;
}

// ---- Reads at a revision ----

void HistoryReaders::begin_listing() {
  caller_.after(draw_exponential(random_, milliseconds(400)), [this] {
    kv::Range range = draw_range();
    kv::Scan scan;
    scan.first = std::move(range.first);
    scan.end = std::move(range.end);
    scan.what = static_cast<kv::RangeWhat>(draw_chance(random_, 0.4) ? 0 : random_.below(3));
    scan.counts_all = scan.what == kv::RangeWhat::kCount && draw_chance(random_, 0.8);
    scan.reverse = !scan.counts_all && draw_chance(random_, 0.5);
    if (draw_chance(random_, 0.5)) scan.entries_max = draw_between(random_, 1, 8);
    if (draw_chance(random_, 0.3)) scan.size_max = draw_between(random_, 1, 200);
    scan.as_of = draw_revision();
    scan.reads_compacted = draw_chance(random_, 0.3);
    list(scan);
  });
}

void HistoryReaders::list(const kv::Scan& scan) {
  if (is_stopped_) return;
  const auto serve = [this, scan](Replica& replica, const ReplicaCaller::Reply& reply) {
    replica.manager().scan(
        scan, true, {},
        [this, scan, reply, seen = states_.seen()](const Status& status, kv::ScanPage&& page) {
          check(scan, seen, status, page);
          if (!status.ok() || !page.more) return reply([this] { begin_listing(); });
          reply([this, rest = kv::rest_of(scan, page)] {
            caller_.after(draw_exponential(random_, milliseconds(30)),
                          [this, rest] { list(rest); });
          });
        });
  };
  caller_.call(kReaderPatience, serve, [this] { begin_listing(); });
}

void HistoryReaders::check(const kv::Scan& scan, Position seen, const Status& status,
                           const kv::ScanPage& page) {
  std::string flaw;
  if (status.ok()) {
    ++counters_.past_pages;
    flaw = page.position != scan.as_of || scan.as_of > states_.position()
               ? "is of another revision"
               : flaw_of(page, scan, states_.states_at(scan.as_of, scan.first, scan.end));
  } else if (status.code() == StatusCode::kRevisionGone) {
    ++counters_.past_pages_gone;
    if (page.oldest <= scan.as_of) flaw = "is gone, though the history begins before it";
  } else if (status.code() == StatusCode::kInvalid && scan.as_of <= seen) {
    flaw = "is said to be in the future, though it was seen";
  }
  if (flaw.empty()) return;
  violation_.report("a read at a revision returns its state",
                    fmt::format("a page at revision {} {}", scan.as_of, flaw));
}

}  // namespace rkv::sim
