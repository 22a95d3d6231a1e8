#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "base/limits.h"
#include "flushed_store_fixture.h"

namespace rkv::storage {
namespace {

using namespace std::string_literals;

// Pinned states of a store without a history, so they are read from disk.
class PinnedStatesTest : public FlushedStoreFixture {
  CPPUNIT_TEST_SUITE(PinnedStatesTest);
  CPPUNIT_TEST(a_state_outlives_its_history);
  CPPUNIT_TEST(scans_wait_for_no_write);
  CPPUNIT_TEST(each_state_is_that_of_its_position);
  CPPUNIT_TEST(pages_from_disk_are_those_from_memory);
  CPPUNIT_TEST(a_short_listing_wants_no_write);
  CPPUNIT_TEST(what_is_unpinned_is_gone);
  CPPUNIT_TEST(a_nearly_full_disk_keeps_no_state);
  CPPUNIT_TEST(a_full_disk_ends_what_it_kept);
  CPPUNIT_TEST_SUITE_END();

 private:
  static constexpr std::size_t kKeys = 6;

  // Gives each key a large value that begins with this character.
  void fill(char character) {
    for (std::size_t i = 0; i < kKeys; ++i) {
      put(*store_, "key " + std::to_string(10 + i), std::string(kValueSizeMax, character));
    }
  }

  std::optional<kv::ScanPage> scan(const kv::Scan& scan) {
    std::optional<kv::ScanPage> result;
    store_->scan(scan, [&result](kv::ScanPage&& page) { result = std::move(page); });
    CPPUNIT_ASSERT(loop_.run_until([&result] { return result.has_value(); }));
    return result;
  }

  // The first character of each value, over all pages, or "gone".
  std::string text_at(Position at) {
    kv::Scan part;
    part.at = at;
    std::string text;
    while (true) {
      const std::optional<kv::ScanPage> page = scan(part);
      if (page->gone) return "gone";
      CPPUNIT_ASSERT_EQUAL(at, page->position);
      for (const kv::ScannedEntry& entry : page->entries) text += entry.value.front();
      if (!page->more) return text;
      part = kv::rest_of(part, *page);
    }
  }

  static std::string all(char character) { return std::string(kKeys, character); }

  void a_state_outlives_its_history() {
    fill('a');
    const Position at = store_->pin();
    for (const char character : "bcd"s) {
      fill(character);
      write_all(*store_);
      CPPUNIT_ASSERT_EQUAL(all('a'), text_at(at));
    }
    CPPUNIT_ASSERT(!store_->wants_write());
  }

  void scans_wait_for_no_write() {
    fill('a');
    write_all(*store_);
    const Position at = store_->pin();
    fill('b');
    CPPUNIT_ASSERT_EQUAL(all('a'), text_at(at));
    const Position unsaved = store_->pin();
    fill('c');
    CPPUNIT_ASSERT_EQUAL(all('b'), text_at(unsaved));
    CPPUNIT_ASSERT_EQUAL(at, store_->durable());
  }

  // All of them become durable with one write() of the caller.
  void each_state_is_that_of_its_position() {
    std::vector<Position> pinned;
    for (const char character : "abc"s) {
      fill(character);
      pinned.push_back(store_->pin());
    }
    fill('d');
    store_->freeze();
    fill('e');
    store_->write_frozen();
    CPPUNIT_ASSERT_EQUAL(all('b'), text_at(pinned[1]));
    CPPUNIT_ASSERT_EQUAL(all('c'), text_at(pinned[2]));
    CPPUNIT_ASSERT_EQUAL(all('a'), text_at(pinned[0]));
    write_all(*store_);
    const std::string last(1, get(*store_, "key 10")->value.front());
    CPPUNIT_ASSERT_EQUAL("e"s, last);
  }

  void pages_from_disk_are_those_from_memory() {
    for (int i = 0; i < 50; ++i) put(*store_, "a" + std::to_string(100 + i), std::to_string(i));
    put(*store_, "\xFF\xFF", "last");
    const Position at = store_->pin();
    std::vector<kv::Scan> scans;
    for (const bool reverse : {false, true}) {
      for (const kv::RangeWhat what :
           {kv::RangeWhat::kEntries, kv::RangeWhat::kKeys, kv::RangeWhat::kCount}) {
        scans.push_back({"", "", reverse, what, 1000, 1000, at, 0});
        scans.push_back({"a110", "a120", reverse, what, 7, 1000, at, 0});
        scans.push_back({"a110", "a13", reverse, what, 1000, 40, at, 0});
        scans.push_back({"a12", "a11", reverse, what, 7, 1000, at, 0});
        scans.push_back({"b", "", reverse, what, 7, 1000, at, 0});
      }
    }
    std::vector<std::optional<kv::ScanPage>> from_memory;
    from_memory.reserve(scans.size());
    for (const kv::Scan& each : scans) from_memory.push_back(scan(each));
    fill('b');
    write_all(*store_);
    for (std::size_t i = 0; i < scans.size(); ++i) {
      const std::optional<kv::ScanPage> page = scan(scans[i]);
      const kv::ScanPage& expected = *from_memory[i];
      CPPUNIT_ASSERT(page->entries == expected.entries);
      CPPUNIT_ASSERT(page->count == expected.count && page->more == expected.more);
      CPPUNIT_ASSERT(page->last == expected.last && page->position == at && !page->gone);
    }
  }

  void a_short_listing_wants_no_write() {
    fill('a');
    write_all(*store_);
    const int syncs = disk_->syncs();
    const Position at = store_->pin();
    put(*store_, "key 10", "b");
    CPPUNIT_ASSERT(!store_->wants_write());
    CPPUNIT_ASSERT_EQUAL(all('a'), text_at(at));
    store_->unpin(at);
    CPPUNIT_ASSERT_EQUAL("gone"s, text_at(at));
    CPPUNIT_ASSERT_EQUAL(syncs, disk_->syncs());
  }

  void what_is_unpinned_is_gone() {
    fill('a');
    const Position at = store_->pin();
    CPPUNIT_ASSERT_EQUAL(at, store_->pin());
    fill('b');
    store_->unpin(at);
    CPPUNIT_ASSERT_EQUAL(all('a'), text_at(at));
    store_->unpin(at);
    write_all(*store_);
    CPPUNIT_ASSERT_EQUAL("gone"s, text_at(at));
  }

  void a_nearly_full_disk_keeps_no_state() {
    fill('a');
    write_all(*store_);
    const Position at = store_->pin();
    put(*store_, "key 10", "b");
    disk_->set_free_bytes(kDiskReserve * 3 / 2);
    CPPUNIT_ASSERT_EQUAL(all('a'), text_at(at));
    write_all(*store_);
    CPPUNIT_ASSERT_EQUAL("gone"s, text_at(at));
    CPPUNIT_ASSERT(!store_->wants_write());
    store_->unpin(at);
  }

  // A write for which there is no room must not keep scans waiting either.
  void a_full_disk_ends_what_it_kept() {
    fill('a');
    const Position kept = store_->pin();
    fill('b');
    write_all(*store_);
    CPPUNIT_ASSERT_EQUAL(all('a'), text_at(kept));
    put(*store_, "key 10", "c");
    const Position pinned = store_->pin();
    fill('d');
    disk_->set_free_bytes(0);
    store_->write();
    CPPUNIT_ASSERT(text_at(pinned) == "gone" || text_at(pinned) == "cbbbbb");
    wait_until([&] { return text_at(kept) == "gone"; });
    disk_->set_free_bytes(std::nullopt);
    write_all(*store_);
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(PinnedStatesTest);

}  // namespace
}  // namespace rkv::storage
