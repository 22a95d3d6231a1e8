#include "store/files/history_files.h"

#include <cppunit/extensions/HelperMacros.h>
#include <xxhash.h>

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/random.h"
#include "base/thresholds.h"
#include "sim/memory_folder.h"
#include "store/history/event_finder.h"
#include "store/history/journal.h"
#include "store/history/past_entries.h"

namespace rkv::storage {
namespace {

// The files beside a model that has every event.
class HistoryFilesTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(HistoryFilesTest);
  CPPUNIT_TEST(each_position_is_read_across_blocks_files_and_starts);
  CPPUNIT_TEST(a_power_cut_in_a_save_leaves_the_history_before_it);
  CPPUNIT_TEST(a_state_of_an_older_program_ends_the_history);
  CPPUNIT_TEST(a_file_of_format_1_stays_readable);
  CPPUNIT_TEST(old_files_go_by_size_by_compaction_and_by_age);
  CPPUNIT_TEST(no_damaged_byte_gives_a_wrong_event);
  CPPUNIT_TEST(a_removed_file_is_named_once_whoever_meets_the_loss);
  CPPUNIT_TEST(a_nearly_full_disk_ends_the_history);
  CPPUNIT_TEST(a_history_that_is_small_beside_the_missing_room_stays);
  CPPUNIT_TEST(overdue_files_go_with_a_warning);
  CPPUNIT_TEST(a_file_of_a_clock_that_was_ahead_expires);
  CPPUNIT_TEST(a_save_above_the_limit_ends_the_history);
  CPPUNIT_TEST(a_long_value_is_written_once_and_compressed);
  CPPUNIT_TEST(a_quiet_range_between_busy_ones_reads_no_records);
  CPPUNIT_TEST(an_index_covers_each_of_its_keys);
  CPPUNIT_TEST(times_outlive_a_start);
  CPPUNIT_TEST(a_time_is_found_in_any_file_and_just_before_the_first);
  CPPUNIT_TEST(a_purge_at_any_position_removes_the_old_values_and_keeps_the_rest);
  CPPUNIT_TEST(a_purge_without_room_drops_the_file);
  CPPUNIT_TEST(a_listing_outlasts_the_move_of_its_values);
  CPPUNIT_TEST_SUITE_END();

 public:
  void setUp() override { start(); }

 private:
  static constexpr std::size_t kLong = kv::SavedHistory::kLongValue;

  void start(std::uint64_t bytes_max = 10'000'000) {
    files_ = std::make_unique<HistoryFiles>(
        folder_,
        HistoryFiles::Options{bytes_max, std::chrono::hours(1), [this] { return now_s_; },
                              [this](const std::string&) { ++warnings_; }, keeps_compacted_});
    files_->open(model_.last, true);
    journal_ = kv::Journal(model_.last);
    journal_.keep_history(1 << 20, 1);
  }
  std::string noise(std::size_t size) {
    std::string bytes(size, '\0');
    for (char& byte : bytes) byte = static_cast<char>(random_.next());
    return bytes;
  }
  void put(const std::string& key, const std::string& value) {
    const kv::Entry entry{value, 1, 1, ++model_.last};
    const kv::Entry old = std::exchange(model_.entries[key], entry);
    const kv::EntryInRange before = kv::view_of(key, old);
    model_.events.push_back({model_.last, key, entry, {}});
    if (old.version != 0) model_.events.back().previous = old;
    journal_.begin(model_.last);
    journal_.add({key, entry}, old.version != 0 ? &before : nullptr);
    journal_.end();
  }
  void save(const kv::TimeSpans& times = {}, std::uint64_t free_wanted = 0) {
    const auto read_entry = [this](std::string_view key) {
      return Result<std::optional<kv::Entry>>(model_.saved.at(std::string(key)));
    };
    files_->append({model_.last, journal_.take(), times, read_entry}, free_wanted);
    journal_.saved(model_.last, 1);
    model_.saved = model_.entries;
  }
  void put_some() {
    for (const std::size_t size : {std::size_t{0}, std::size_t{30}, kLong - 1, kLong}) {
      put(std::to_string(random_.below(5)), noise(size));
    }
  }
  void put_and_save(int saves) {
    for (; saves > 0; --saves) {
      put_some();
      save();
    }
  }
  // Each event that it reads must be right.
  bool is_whole_from(Position from) {
    auto expected = std::ranges::lower_bound(model_.events, from, {}, &kv::Event::position);
    while (from <= model_.last) {
      const auto page = kv::read_events({.range = {}, .from = from, .wants_previous = true},
                                        model_.last, *files_);
      if (!page || page->oldest != 0) return false;
      for (const kv::Event& event : page->events) CPPUNIT_ASSERT(event == *expected++);
      from = page->next;
    }
    CPPUNIT_ASSERT(expected == model_.events.end());
    return true;
  }

  // At the small thresholds, the journal lacks the longer ones of the replaced values.
  void each_position_is_read_across_blocks_files_and_starts() {
    for (const std::size_t divisor : {1U, 16'384U}) {
      const ScaledThresholds scaled(divisor);
      start();
      put_and_save(20);
      CPPUNIT_ASSERT_EQUAL(divisor > 1, journal_.lacks_values_at() != 0);
      for (Position from = 1; from <= model_.last; ++from) CPPUNIT_ASSERT(is_whole_from(from));
    }
  }

  void a_power_cut_in_a_save_leaves_the_history_before_it() {
    const ScaledThresholds scaled(4096);
    for (int round = 0; round < 100; ++round) {
      put_and_save(round % 3);
      folder_.settle();
      const Model before = model_;
      put_and_save(1);
      folder_.cut_power(random_);
      model_ = before;
      start();
      CPPUNIT_ASSERT(is_whole_from(1) && warnings_ == 0);
    }
  }

  bool is_in_files(const std::string& value) {
    return std::ranges::any_of(folder_.files(),
                               [&value](const auto& file) { return file.second.contains(value); });
  }
  void expect_purge(Position position) {
    CPPUNIT_ASSERT(files_->purge(position, 0).ok());
    CPPUNIT_ASSERT(files_->first() == position && is_whole_from(position + 1) && warnings_ == 0);
    const auto own = kv::read_events({.range = {}, .from = position}, position, *files_);
    CPPUNIT_ASSERT(own && own->events.at(0).entry == model_.events.at(position - 1).entry);
    for (const kv::Event& event : model_.events) {
      const std::string old = event.previous.value_or(kv::Entry()).value;
      CPPUNIT_ASSERT(event.position > position || old.empty() || !is_in_files(old));
    }
  }

  void a_purge_at_any_position_removes_the_old_values_and_keeps_the_rest() {
    for (const std::size_t divisor : {1U, 4096U}) {
      const ScaledThresholds scaled(divisor);
      put_and_save(12);
      CPPUNIT_ASSERT(is_in_files(model_.events.back().entry.value_or(kv::Entry()).value));
      for (Position position = files_->first(); position <= model_.last; ++position) {
        expect_purge(position);
        if (position % 9 == 0) put_and_save(1);
        if (position % 5 != 0) continue;
        folder_.settle();
        folder_.cut_power(random_);
        start();
        expect_purge(position);
      }
    }
  }

  void a_purge_without_room_drops_the_file() {
    put_and_save(3);
    CPPUNIT_ASSERT(files_->purge(5, UINT64_MAX).ok());
    CPPUNIT_ASSERT(folder_.files().empty() && warnings_ == 1);
    put_and_save(1);
    CPPUNIT_ASSERT(is_whole_from(13));
  }

  void a_listing_outlasts_the_move_of_its_values() {
    for (const char* key : {"a", "a", "a", "b", "a"}) put(key, noise(kLong));
    save();
    const kv::Scan scan;
    kv::PastEntries past(scan, 4, 1 << 20);
    CPPUNIT_ASSERT(past.extend(*files_, scan, 5));
    expect_purge(3);
    CPPUNIT_ASSERT(past.extend(*files_, scan, 5));
    kv::Overlay overlay(scan, 4, 5);
    past.fill(scan, overlay);
    const std::map<std::string, kv::Entry, std::less<>> none;
    kv::SortedCursor cursor(none, [](const auto& it) { return kv::view_of(it.first, it.second); });
    const auto page = overlay.page(cursor, SIZE_MAX, files_.get());
    CPPUNIT_ASSERT(page && kv::copy_of(page->entries.at(0).view()) == model_.events[2].entry);
  }

  // Position N is written at N * 100 s. A file covers 225 s, and goes after an hour.
  void a_time_is_found_in_any_file_and_just_before_the_first() {
    keeps_compacted_ = true;
    start();
    for (; model_.last < 50; now_s_ += 100) {
      put("key", "value");
      save({{model_.last, model_.last, now_s_, now_s_}});
      files_->trim(model_.last, 0);
    }
    start();
    CPPUNIT_ASSERT_EQUAL(Position{13}, files_->first());
    for (Position position = 12; position <= 50; ++position) {
      const kv::TimeSpans spans = files_->find_times({0, position * 100 + 50});
      CPPUNIT_ASSERT(spans.size() == 51 - position && spans[0].last == position);
      CPPUNIT_ASSERT_EQUAL(position * 100, spans[0].latest_s);
    }
    CPPUNIT_ASSERT((files_->find_times({50}) == kv::TimeSpans{{50, 50, 5000, 5000}}));
  }

  void a_state_of_an_older_program_ends_the_history() {
    put_and_save(10);
    put_some();
    start();
    CPPUNIT_ASSERT(files_->first() == 45 && files_->bytes() == 0 && warnings_ == 1);
    put_and_save(1);
    CPPUNIT_ASSERT(is_whole_from(45) && !is_whole_from(44));
  }

  void a_file_of_format_1_stays_readable() {
    std::string& file = folder_.files()[numbered_name(1, kHistoryEnding)];
    for (int saves = 0; saves < 3; ++saves) {
      put_some();
      for (const auto& [owner, bytes, last] : journal_.take()) {
        file += BlockHead{last, bytes.size(), XXH3_64bits(bytes.data(), bytes.size())}.encode(1);
        file += bytes;
      }
      file += BlockHead{model_.last}.encode(1);
    }
    start();
    put_and_save(3);
    for (Position from = 1; from <= model_.last; ++from) CPPUNIT_ASSERT(is_whole_from(from));
    CPPUNIT_ASSERT(!BlockHead::decode(kHistoryMark, 13));
    expect_purge(6);
  }

  void old_files_go_by_size_by_compaction_and_by_age() {
    constexpr std::uint64_t kBytesMax = 100'000;
    start(kBytesMax);
    put_and_save(100);
    CPPUNIT_ASSERT(files_->bytes() <= kBytesMax && files_->bytes() > kBytesMax * 3 / 4);
    CPPUNIT_ASSERT(is_whole_from(files_->first()) && !is_whole_from(files_->first() - 1));
    now_s_ += 3599;
    files_->trim(380, 0);
    CPPUNIT_ASSERT(files_->first() > 360 && is_whole_from(380));
    ++now_s_;
    files_->trim(380, 0);
    CPPUNIT_ASSERT(folder_.files().empty() && warnings_ == 0);
  }

  void no_damaged_byte_gives_a_wrong_event() {
    put_and_save(2);
    start();
    put_and_save(1);
    const auto whole = folder_.files();
    for (std::size_t at = 0; at < whole.begin()->second.size(); ++at) {
      folder_.files() = whole;
      std::string& file = folder_.files().begin()->second;
      at % 3 == 0 ? file.resize(at) : void(file[at] ^= 4);
      start();
      warnings_ = 0;
      CPPUNIT_ASSERT(!is_whole_from(1));
      CPPUNIT_ASSERT(warnings_ == 1 && files_->first() == 9 && is_whole_from(9));
    }
  }

  void a_removed_file_is_named_once_whoever_meets_the_loss() {
    for (const std::string_view first_to_meet : {"look", "read", "save"}) {
      start();
      put_and_save(1);
      CPPUNIT_ASSERT(files_->drop_removed_files().empty());
      const std::string name = folder_.files().rbegin()->first;
      folder_.files().erase(name);
      if (first_to_meet == "read") CPPUNIT_ASSERT(!is_whole_from(model_.last));
      if (first_to_meet == "save") put_and_save(1);
      CPPUNIT_ASSERT_EQUAL(name, files_->drop_removed_files());
      CPPUNIT_ASSERT(files_->drop_removed_files().empty() && std::exchange(warnings_, 0) == 1);
      const Position next = model_.last + 1;
      put_and_save(1);
      CPPUNIT_ASSERT(files_->first() == next && is_whole_from(next));
    }
  }

  void a_nearly_full_disk_ends_the_history() {
    put_and_save(10);
    folder_.set_free_bytes(50'000);
    for (int i = 0; i < 2; ++i) {
      put_some();
      save({}, 110'000);
    }
    CPPUNIT_ASSERT(files_->first() == 49 && folder_.files().empty() && warnings_ == 1);
    put_and_save(1);
    CPPUNIT_ASSERT(is_whole_from(49));
  }

  void a_history_that_is_small_beside_the_missing_room_stays() {
    for (const auto& [free, wanted] : {std::pair(0U, 64U), std::pair(8U, 16U)}) {
      put_and_save(10);
      const std::uint64_t bytes = files_->bytes();
      folder_.set_free_bytes(free * bytes);
      warnings_ = 0;
      files_->trim(0, wanted * bytes);
      CPPUNIT_ASSERT(files_->bytes() == bytes && warnings_ == 0);
      files_->trim(0, wanted * bytes - 1);
      CPPUNIT_ASSERT(files_->bytes() == 0 && warnings_ == 1);
      folder_.set_free_bytes(UINT32_MAX);
      now_s_ += 60;
    }
  }

  void overdue_files_go_with_a_warning() {
    put_and_save(1);
    now_s_ += 86'400;
    files_->trim(0, 0);
    CPPUNIT_ASSERT(folder_.files().empty() && warnings_ == 1);
  }

  void a_file_of_a_clock_that_was_ahead_expires() {
    now_s_ += 86'400;
    put_and_save(1);
    now_s_ -= 86'400;
    put_and_save(1);
    files_->expire(7);
    files_->trim(0, 0);
    CPPUNIT_ASSERT_EQUAL(Position{5}, files_->first());
  }

  void a_save_above_the_limit_ends_the_history() {
    start(100'000);
    put("fits", noise(99'000));
    save();
    CPPUNIT_ASSERT(is_whole_from(1));
    put("does not", noise(100'000));
    save();
    CPPUNIT_ASSERT(files_->first() == 3 && folder_.files().empty() && warnings_ == 1);
  }

  void a_long_value_is_written_once_and_compressed() {
    for (int i = 0; i < 100; ++i) {
      put(std::to_string(i % 5), noise(4000) + std::string(4000, ' '));
      if (i % 10 == 9) save();
    }
    CPPUNIT_ASSERT(files_->bytes() < 460'000 && is_whole_from(1));
  }

  void a_quiet_range_between_busy_ones_reads_no_records() {
    for (int i = 0; i < 20'000; ++i)
      put((i % 2 == 0 ? "r/leases/" : "r/pods/") + noise(8), noise(50));
    save();
    const auto page = kv::read_events({kv::Range::of_prefix("r/nodes/"), 1}, model_.last, *files_);
    CPPUNIT_ASSERT(page && page->events.empty() && page->next == model_.last + 1);
    CPPUNIT_ASSERT(folder_.read_bytes() < files_->bytes() / 100);
  }

  void an_index_covers_each_of_its_keys() {
    for (int round = 0; round < 200; ++round) {
      std::vector<std::string> keys(1 + random_.below(100));
      for (std::string& key : keys) {
        const std::size_t size = random_.below(2) * (BlockIndex::kBoundSizeMax - 2);
        key = std::string(size + random_.below(4), "\xff\0a"[random_.below(3)]) + noise(1);
      }
      BlockIndex written;
      written.cover({keys.begin(), keys.end()});
      BlockIndex index;
      CPPUNIT_ASSERT(xdr::decode(xdr::encode(written), index).ok());
      for (const std::string& key : keys) CPPUNIT_ASSERT(index.may_hold(kv::Range::of_key(key)));
    }
  }

  void times_outlive_a_start() {
    put_some();
    save({{1, 2, 50, 70}, {3, 3, 71, 71}, {4, 4, 71, kv::TimeSpan::kUnknown}});
    start();
    put_some();
    save({{5, 8, 80, 80}});
    CPPUNIT_ASSERT((files_->time_of(2) == kv::TimeSpan{2, 2, 50, 70}));
    CPPUNIT_ASSERT((files_->time_of(3) == kv::TimeSpan{3, 3, 71, 71}));
    CPPUNIT_ASSERT((files_->time_of(4) == kv::TimeSpan{4, 4, 71, 80}));
    CPPUNIT_ASSERT((files_->time_of(9) == kv::TimeSpan{9, 9}));
    files_->trim(3, 0);
    CPPUNIT_ASSERT_EQUAL(std::uint64_t{71}, files_->written_by_s(files_->first() + 1));
  }

  struct Model {
    Position last = 0;
    std::map<std::string, kv::Entry> entries;
    std::map<std::string, kv::Entry> saved;
    std::vector<kv::Event> events;
  };
  Model model_;
  Random random_{1};
  sim::MemoryFolder folder_;
  kv::Journal journal_{0};
  std::unique_ptr<HistoryFiles> files_;
  std::uint64_t now_s_ = 100;
  int warnings_ = 0;
  bool keeps_compacted_ = false;
};
CPPUNIT_TEST_SUITE_REGISTRATION(HistoryFilesTest);

}  // namespace
}  // namespace rkv::storage
