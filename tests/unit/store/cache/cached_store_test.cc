#include "store/cache/cached_store.h"

#include <cppunit/extensions/HelperMacros.h>

#include <algorithm>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "base/thresholds.h"
#include "sim/memory_store.h"

namespace rkv::kv {
namespace {

// A store whose reads of the disk take their steps when the test says so.
class SlowStore final : public MemoryStore {
 public:
  using MemoryStore::MemoryStore;
  std::size_t steps() const { return steps_.size(); }
  void step(std::size_t index) {
    const std::function<void()> task = std::move(steps_.at(index));
    steps_.erase(steps_.begin() + static_cast<std::ptrdiff_t>(index));
    task();
  }

 private:
  void later(std::function<void()> task) override { steps_.push_back(std::move(task)); }
  std::vector<std::function<void()>> steps_;
};

// The cache and the history of a store, beside a model that keeps every state and every event.
class CachedStoreTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(CachedStoreTest);
  CPPUNIT_TEST(events_and_states_are_those_of_the_model);
  CPPUNIT_TEST(a_cache_of_any_size_and_a_history_on_disk_give_the_same_answers);
  CPPUNIT_TEST(counts_are_exact_while_they_are_built_and_after_a_restart);
  CPPUNIT_TEST(the_load_of_a_write_waits_for_no_long_read);
  CPPUNIT_TEST(a_late_read_brings_no_key_back);
  CPPUNIT_TEST(a_load_brings_the_values_that_fit_at_its_end);
  CPPUNIT_TEST(the_scan_of_a_write_waits_for_no_other_page);
  CPPUNIT_TEST(a_watch_of_an_unchanged_key_needs_neither_cache_nor_history);
  CPPUNIT_TEST(a_row_stays_until_it_is_saved);
  CPPUNIT_TEST(after_a_fruitless_sweep_the_next_waits_for_twice_the_excess);
  CPPUNIT_TEST(values_leave_the_memory_before_keys);
  CPPUNIT_TEST(a_start_fills_the_cache);
  CPPUNIT_TEST(a_store_that_evicts_nothing_refuses_puts_at_its_limit);
  CPPUNIT_TEST(what_was_dropped_is_reported_as_gone);
  CPPUNIT_TEST(a_position_above_the_limit_is_dropped_whole);
  CPPUNIT_TEST(a_page_splits_a_position_only_if_it_has_no_other);
  CPPUNIT_TEST(without_memory_nothing_is_kept);
  CPPUNIT_TEST_SUITE_END();

  void events_and_states_are_those_of_the_model() {
    constexpr std::size_t kBytesMax = 16'384;
    store_->keep_history(kBytesMax);
    for (int round = 0; round < 3000; ++round) {
      change_and_read();
      CPPUNIT_ASSERT(store_->coordination().history_bytes() <= kBytesMax);
    }
    CPPUNIT_ASSERT(store_->coordination().oldest() > 2000);
  }

  void a_cache_of_any_size_and_a_history_on_disk_give_the_same_answers() {
    disk_->history_bytes_max = 20'000;
    for (int round = 0; round < 30; ++round) {
      store_->write();
      restart(
          {.bytes_max = std::size_t{600} * static_cast<std::size_t>(round % 5), .evicts = true});
      store_->keep_history(2048);
      store_->warm_up();
      CPPUNIT_ASSERT(round == 0 || store_->coordination().oldest() + 20 < store_->applied());
      for (int i = 0; i < 100; ++i) change_and_read();
    }
  }

  void counts_are_exact_while_they_are_built_and_after_a_restart() {
    const ScaledThresholds small(16'384);
    disk_->history_bytes_max = 1'000'000;
    for (int round = 0; round < 40; ++round) {
      store_->write();
      if (round % 3 == 0) disk_->counts = {};
      restart({.bytes_max = round % 2 == 0 ? 0 : SIZE_MAX, .evicts = true});
      store_->keep_history(2048);
      store_->warm_up();
      for (int i = 0; i < 50; ++i) {
        apply(random_changes());
        if (random_() % 8 == 0) store_->write();
        const Position back = random_() % std::min<Position>(store_->applied(), 40);
        expect_count(store_->applied() - back, random_range());
      }
      run_until([this] { return store_->steps() == 0; });
      CPPUNIT_ASSERT_EQUAL(1, expect_count(store_->applied(), {"a", "z"}));
    }
  }

  void the_load_of_a_write_waits_for_no_long_read() {
    const std::string value(thresholds().short_read_bytes, 'v');
    apply({{"a", value}, {"b", value}, {"c", value}, {"d", value}});
    store_->write();
    restart({.bytes_max = 0, .evicts = true});
    store_->load({.keys = {"a", "b"}, .values = 2}, [] {});
    run_until([this] { return store_->memory_use().reads > 2; });  // it has its turn
    const std::size_t of_read = store_->steps();
    bool is_loaded = false;
    store_->load({.keys = {"c", "d"}, .values = 2, .is_for_write = true},
                 [&] { is_loaded = true; });
    while (store_->steps() > of_read) store_->step(of_read);
    CPPUNIT_ASSERT(is_loaded);
  }

  void a_late_read_brings_no_key_back() {
    apply({{"a", "1"}});
    store_->write();
    restart({.bytes_max = 0, .evicts = true});
    std::optional<bool> exists;
    store_->load({.keys = {"b", "a"}, .values = 2},
                 [&] { exists = store_->find("a").entry.has_value(); });
    store_->step(1);  // the disk has been read for "a"; the answer is on its way
    store_->apply(2, {{"a", std::nullopt}}, {});
    store_->write();
    run_until([&exists] { return exists.has_value(); });
    CPPUNIT_ASSERT(!*exists);
  }

  void a_load_brings_the_values_that_fit_at_its_end() {
    const std::string value(100, 'v');
    apply({{"a", value}, {"m", std::string(Store::kLoadedBytesMax - 100, 'v')}, {"z", value}});
    store_->write();
    restart({.bytes_max = 0, .evicts = true});
    std::optional<bool> has_last;
    store_->load({.keys = {"a", "m", "z"}, .values = 3},
                 [&] { has_last = store_->find("z").is_whole(); });
    run_until([this] { return store_->memory_use().reads > 3; });  // it has chosen "a" and "m"
    store_->apply(2, {{"m", std::nullopt}}, {});
    store_->write();
    CPPUNIT_ASSERT(!store_->find("z").is_whole());
    run_until([&has_last] { return has_last.has_value(); });
    CPPUNIT_ASSERT(*has_last);
  }

  void the_scan_of_a_write_waits_for_no_other_page() {
    restart({.bytes_max = 0, .evicts = true});
    Scan scan;
    for (int i = 0; i < 5; ++i) store_->scan(scan, [](ScanPage&&) {});
    scan.is_for_write = true;
    bool is_read = false;
    store_->scan(scan, [&is_read](ScanPage&&) { is_read = true; });
    store_->step(kDiskPagesAtOnce);
    store_->step(kDiskPagesAtOnce);
    CPPUNIT_ASSERT(is_read);
  }

  void a_watch_of_an_unchanged_key_needs_neither_cache_nor_history() {
    apply({{"a", "1"}});
    apply({{"b", "2"}});
    store_->write();
    restart({.bytes_max = 0, .evicts = true});
    store_->keep_history(2048);
    EventQuery query;
    query.range = Range::of_key("a");
    query.from = 2;
    CPPUNIT_ASSERT(store_->events(query).is_on_disk);
    std::optional<EventPage> page;
    store_->read_events(query, [&page](EventPage&& read) { page = std::move(read); });
    run_until([&page] { return page.has_value(); });
    CPPUNIT_ASSERT(page->oldest == 0 && page->next == 3);
  }

  void a_row_stays_until_it_is_saved() {
    restart({.bytes_max = 0, .evicts = true});
    apply({{"a", std::string(100, 'v')}});
    CPPUNIT_ASSERT(store_->find("a").is_whole());
    store_->write();
    CPPUNIT_ASSERT(!store_->find("a").is_known);
  }

  void after_a_fruitless_sweep_the_next_waits_for_twice_the_excess() {
    restart({.bytes_max = 0, .evicts = true});
    apply({{"first", std::string(9000, 'v')}, {"second", std::string(2000, 'v')}});
    store_->write();
    apply({{"unsaved", std::string(10'000, 'v')}});
    const auto load = [this](const char* key) {
      store_->load({{key}, 1}, [] {});
      run_until([this] { return store_->steps() == 0; });
    };
    load("first");
    CPPUNIT_ASSERT(store_->find("first").is_whole());
    load("second");
    CPPUNIT_ASSERT(!store_->find("first").is_known && !store_->find("second").is_known);
  }

  void values_leave_the_memory_before_keys() {
    constexpr std::size_t kBytesMax = 4000;
    restart({.bytes_max = kBytesMax, .evicts = true});
    store_->keep_history(0);
    store_->warm_up();
    run_until([this] { return store_->steps() == 0; });
    for (char key = 'a'; key < 'k'; ++key) apply({{{key}, std::string(1000, key)}});
    store_->write();
    CPPUNIT_ASSERT(store_->memory_use().bytes <= kBytesMax);
    CPPUNIT_ASSERT_EQUAL(std::uint64_t{10}, store_->memory_use().keys);
    CPPUNIT_ASSERT(store_->find("absent").is_known);
    expect_state(store_->applied(), {}, false);
  }

  void a_start_fills_the_cache() {
    apply({{"a", "1"}, {"b", "2"}});
    store_->write();
    restart({.bytes_max = 10'000, .evicts = true});
    store_->keep_history(0);
    CPPUNIT_ASSERT_EQUAL(std::size_t{0}, store_->steps());  // the replay of the log goes first
    store_->warm_up();
    CPPUNIT_ASSERT(!store_->find("b").is_known);
    run_until([this] { return store_->steps() == 0; });
    CPPUNIT_ASSERT(store_->find("b").is_whole() && store_->find("absent").is_known);
  }

  void a_store_that_evicts_nothing_refuses_puts_at_its_limit() {
    restart({.bytes_max = 1000, .evicts = false});
    apply({{"a", std::string(1000, 'v')}});
    CPPUNIT_ASSERT(!store_->memory_use().has_room_for_keys);
    apply({{"a", std::nullopt}});
    CPPUNIT_ASSERT(store_->memory_use().has_room_for_keys);
  }

  void what_was_dropped_is_reported_as_gone() {
    store_->keep_history(4096);
    apply({{"old", "1"}});
    for (int i = 0; i < 200; ++i) apply({{"new", "2"}});
    const Position oldest = store_->coordination().oldest();
    const EventPage page = store_->events({.range = {}, .from = oldest - 1});
    CPPUNIT_ASSERT(page.oldest == oldest && page.events.empty());
    CPPUNIT_ASSERT(read({.first = {}, .end = {}, .as_of = oldest - 2}).gone);
    CPPUNIT_ASSERT(!read({.first = {}, .end = {}, .as_of = oldest - 1}).gone);
    // A key that has not changed since needs no history.
    const EventPage unchanged = store_->events({Range::of_key("old"), 2});
    CPPUNIT_ASSERT(unchanged.oldest == 0 && unchanged.next == 202);
    CPPUNIT_ASSERT_EQUAL(oldest, store_->events({Range::of_key("old"), 1}).oldest);
    CPPUNIT_ASSERT_EQUAL(oldest, store_->events({Range::of_key("absent"), 2}).oldest);
  }

  void a_position_above_the_limit_is_dropped_whole() {
    store_->keep_history(4096);
    apply({{"a", std::string(5000, 'v')}, {"b", "1"}});
    apply({{"a", "small"}, {"b", "2"}});
    CPPUNIT_ASSERT_EQUAL(Position{3}, store_->coordination().oldest());
    apply({{"b", "3"}});
    expect_events({.range = {}, .from = 3, .wants_previous = true});
  }

  void a_page_splits_a_position_only_if_it_has_no_other() {
    store_->keep_history(1 << 20);
    apply({{"a", "1"}});
    apply({{"a", "2"}, {"b", "2"}, {"c", "2"}});
    const EventPage first = store_->events({.range = {}, .from = 1, .size_max = 5});
    CPPUNIT_ASSERT(first.events.size() == 1 && first.next == 2 && first.next_skip == 0);
    const EventPage second = store_->events({.range = {}, .from = 2, .size_max = 5});
    CPPUNIT_ASSERT(second.events.size() == 2 && second.next == 2 && second.next_skip == 2);
  }

  void without_memory_nothing_is_kept() {
    apply({{"a", "1"}});
    CPPUNIT_ASSERT_EQUAL(Position{2}, store_->events({.range = {}, .from = 1}).oldest);
    CPPUNIT_ASSERT_EQUAL(std::size_t{0}, store_->coordination().history_bytes());
  }

 private:
  using Values = std::map<std::string, std::optional<std::string>>;  // nothing: remove the key

  void restart(const CachedStore::Memory& memory) {
    store_ = std::make_unique<SlowStore>(disk_, memory);
  }
  void run_until(const std::function<bool()>& is_done) {
    while (!is_done()) {
      CPPUNIT_ASSERT(store_->steps() > 0);
      store_->step(random_() % store_->steps());
    }
  }

  void change_and_read() {
    apply(random_changes());
    if (random_() % 8 == 0) store_->write();
    const Position oldest = store_->coordination().oldest();
    const Position from = oldest + random_() % (store_->applied() + 2 - oldest);
    expect_events(random_query(from));
    if (from > 1) expect_state(from - 1, random_range(), random_() % 2 == 0);
  }

  void apply(const Values& values) {
    const Position position = store_->applied() + 1;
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
    Store::Wanted wanted{.keys = {}, .values = changes.size(), .is_for_write = true};
    for (const Change& change : changes) wanted.keys.push_back(change.key);
    store_->load(std::move(wanted), [&] { store_->apply(position, std::move(changes), {}); });
    run_until([&] { return store_->applied() == position; });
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
    while (query.from <= store_->applied()) {
      EventPage page = store_->events(query);
      if (page.is_on_disk) store_->read_events(query, [&page](EventPage&& it) { page = it; });
      run_until([&page] { return !page.is_on_disk; });
      CPPUNIT_ASSERT(page.oldest == 0 && (page.next > query.from || page.next_skip > query.skip));
      got.insert(got.end(), page.events.begin(), page.events.end());
      query.from = page.next;
      query.skip = page.next_skip;
    }
    CPPUNIT_ASSERT(got == wanted);
  }

  ScanPage read(const Scan& scan) {
    std::optional<ScanPage> result;
    store_->scan(scan, [&result](ScanPage&& page) { result = std::move(page); });
    run_until([&result] { return result.has_value(); });
    return result.value_or(ScanPage());
  }
  // Returns the number of pages.
  int expect_count(Position position, const Range& range) {
    Tally left;
    for (const auto& [key, it] : states_[position]) {
      if (range.contains(key)) left += {1, key.size() + it.value.size()};
    }
    Scan scan{range.first, range.end, false, RangeWhat::kCount, 1};
    scan.as_of = position;
    scan.counts_all = true;
    int pages = 0;
    for (bool more = true; more; ++pages) {
      const ScanPage page = read(scan);
      CPPUNIT_ASSERT(!page.gone);
      left -= {page.count, page.bytes};
      more = page.more;
      scan = rest_of(scan, page);
    }
    CPPUNIT_ASSERT(left == Tally());
    return pages;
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
  const std::shared_ptr<SavedState> disk_ = std::make_shared<SavedState>();
  std::unique_ptr<SlowStore> store_ = std::make_unique<SlowStore>(disk_, CachedStore::Memory());
  std::vector<EntryMap> states_{1};  // by position
  std::vector<Event> events_;
};
CPPUNIT_TEST_SUITE_REGISTRATION(CachedStoreTest);

}  // namespace
}  // namespace rkv::kv
