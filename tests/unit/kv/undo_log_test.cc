#include "kv/undo_log.h"

#include <cppunit/extensions/HelperMacros.h>

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "sim/memory_store.h"

namespace rkv::kv {
namespace {

// The history of a store, beside a model that keeps every state and every event.
class UndoLogTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(UndoLogTest);
  CPPUNIT_TEST(events_and_states_are_those_of_the_model);
  CPPUNIT_TEST(what_was_dropped_is_reported_as_gone);
  CPPUNIT_TEST(a_position_above_the_limit_is_dropped_whole);
  CPPUNIT_TEST(the_limit_holds_within_a_position);
  CPPUNIT_TEST(a_page_splits_a_position_only_if_it_has_no_other);
  CPPUNIT_TEST(without_memory_nothing_is_kept);
  CPPUNIT_TEST_SUITE_END();

  void events_and_states_are_those_of_the_model() {
    constexpr std::size_t kBytesMax = 16'384;
    store_.keep_history(kBytesMax);
    for (int round = 0; round < 3000; ++round) {
      apply(random_changes());
      CPPUNIT_ASSERT(store_.coordination().history_bytes() <= kBytesMax);
      const Position oldest = store_.coordination().oldest();
      const Position from = oldest + random_() % (store_.applied() + 2 - oldest);
      expect_events(random_query(from));
      if (from > 1) expect_state(from - 1, random_range(), random_() % 2 == 0);
    }
    CPPUNIT_ASSERT(store_.coordination().oldest() > 2000);
  }

  void what_was_dropped_is_reported_as_gone() {
    store_.keep_history(4096);
    apply({{"old", "1"}});
    for (int i = 0; i < 200; ++i) apply({{"new", "2"}});
    const Position oldest = store_.coordination().oldest();
    const EventPage page = store_.events({.range = {}, .from = oldest - 1});
    CPPUNIT_ASSERT(page.oldest == oldest && page.events.empty());
    CPPUNIT_ASSERT(read({.first = {}, .end = {}, .as_of = oldest - 2}).gone);
    CPPUNIT_ASSERT(!read({.first = {}, .end = {}, .as_of = oldest - 1}).gone);
    // A key that has not changed since needs no history.
    const EventPage unchanged = store_.events({Range::of_key("old"), 2});
    CPPUNIT_ASSERT(unchanged.oldest == 0 && unchanged.next == 202);
    CPPUNIT_ASSERT_EQUAL(oldest, store_.events({Range::of_key("old"), 1}).oldest);
    CPPUNIT_ASSERT_EQUAL(oldest, store_.events({Range::of_key("absent"), 2}).oldest);
  }

  void a_position_above_the_limit_is_dropped_whole() {
    store_.keep_history(4096);
    apply({{"a", std::string(5000, 'v')}, {"b", "1"}});
    apply({{"a", "small"}, {"b", "2"}});
    CPPUNIT_ASSERT_EQUAL(Position{3}, store_.coordination().oldest());
    apply({{"b", "3"}});
    expect_events({.range = {}, .from = 3, .wants_previous = true});
  }

  void the_limit_holds_within_a_position() {
    constexpr std::size_t kBytesMax = 16'384;
    UndoLog log(1);
    log.set_limit(kBytesMax);
    const Entry entry{std::string(1000, 'v'), 1, 1, 1};
    log.begin(2);
    for (int number = 100; number < 200; ++number) {
      const std::string key = std::to_string(number);
      const EntryInRange before = view_of(key, entry);
      log.add(key, &before, false);
      CPPUNIT_ASSERT(log.bytes() <= kBytesMax);
    }
    log.end();
    CPPUNIT_ASSERT_EQUAL(Position{3}, log.first());
  }

  void a_page_splits_a_position_only_if_it_has_no_other() {
    store_.keep_history(1 << 20);
    apply({{"a", "1"}});
    apply({{"a", "2"}, {"b", "2"}, {"c", "2"}});
    const EventPage first = store_.events({.range = {}, .from = 1, .size_max = 5});
    CPPUNIT_ASSERT(first.events.size() == 1 && first.next == 2 && first.next_skip == 0);
    const EventPage second = store_.events({.range = {}, .from = 2, .size_max = 5});
    CPPUNIT_ASSERT(second.events.size() == 2 && second.next == 2 && second.next_skip == 2);
  }

  void without_memory_nothing_is_kept() {
    apply({{"a", "1"}});
    CPPUNIT_ASSERT_EQUAL(Position{2}, store_.events({.range = {}, .from = 1}).oldest);
    CPPUNIT_ASSERT_EQUAL(std::size_t{0}, store_.coordination().history_bytes());
  }

 private:
  using Values = std::map<std::string, std::optional<std::string>>;  // nothing: remove the key

  void apply(const Values& values) {
    const Position position = store_.applied() + 1;
    EntryMap state = states_.back();
    std::vector<Change> changes;
    for (const auto& [key, value] : values) {
      Event event{position, key, {}, {}};
      if (const auto old = state.extract(key)) event.previous = old.mapped();
      if (value) {
        const Entry before = event.previous.value_or(Entry{{}, 0, position, 0});
        event.entry = state[key] = {*value, before.version + 1, before.created, position};
      }
      changes.push_back({key, event.entry});
      if (event.entry || event.previous) events_.push_back(std::move(event));
    }
    states_.push_back(std::move(state));
    store_.apply(position, std::move(changes), {});
  }

  std::string random_key() {
    return {static_cast<char>('a' + random_() % 3), static_cast<char>('a' + random_() % 4)};
  }
  Values random_changes() {
    Values values;
    for (auto count = random_() % 5; count > 0; --count) {
      std::optional<std::string>& value = values[random_key()];
      if (random_() % 3 != 0) value = std::to_string(random_()) + std::string(random_() % 90, 'v');
    }
    return values;
  }
  Range random_range() {
    const std::string key = random_key();
    const std::vector<Range> ranges = {
        {}, Range::of_key(key), Range::of_prefix(key.substr(0, 1)), {key, random_key()}};
    return ranges[random_() % ranges.size()];
  }
  EventQuery random_query(Position from) {
    return {random_range(),    from, 0, random_() % 600, random_() % 2 == 0, random_() % 5 != 0,
            random_() % 5 != 0};
  }

  void expect_events(EventQuery query) {
    std::vector<Event> wanted;
    for (auto each = std::ranges::lower_bound(events_, query.from, {}, &Event::position);
         each != events_.end(); ++each) {
      if (!query.range.contains(each->key)) continue;
      if (!(each->entry ? query.wants_puts : query.wants_dels)) continue;
      wanted.push_back(*each);
      if (!query.wants_previous) wanted.back().previous.reset();
    }
    std::vector<Event> got;
    while (query.from <= store_.applied()) {
      const EventPage page = store_.events(query);
      CPPUNIT_ASSERT(page.oldest == 0 && (page.next > query.from || page.next_skip > query.skip));
      got.insert(got.end(), page.events.begin(), page.events.end());
      query.from = page.next;
      query.skip = page.next_skip;
    }
    CPPUNIT_ASSERT(got == wanted);
  }

  ScanPage read(const Scan& scan) {
    ScanPage result;
    store_.scan(scan, [&result](ScanPage&& page) { result = std::move(page); });
    return result;
  }
  void expect_state(Position position, const Range& range, bool reverse) {
    std::vector<ScannedEntry> wanted;
    for (const auto& [key, it] : states_[position]) {
      if (range.contains(key))
        wanted.push_back({key, it.value, it.version, it.created, it.modified});
    }
    if (reverse) std::ranges::reverse(wanted);
    Scan scan{range.first, range.end, reverse, RangeWhat::kEntries, 1 + random_() % 4};
    scan.as_of = position;
    std::vector<ScannedEntry> got;
    for (bool more = true; more;) {
      const ScanPage page = read(scan);
      CPPUNIT_ASSERT(!page.gone);
      got.insert(got.end(), page.entries.begin(), page.entries.end());
      more = page.more;
      if (more) scan = rest_of(scan, page);
    }
    CPPUNIT_ASSERT(got == wanted);
  }

  std::mt19937_64 random_{1};
  MemoryStore store_;
  std::vector<EntryMap> states_{1};  // by position
  std::vector<Event> events_;
};
CPPUNIT_TEST_SUITE_REGISTRATION(UndoLogTest);

}  // namespace
}  // namespace rkv::kv
