#include "store/cache/table.h"

#include <cppunit/extensions/HelperMacros.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "base/random.h"
#include "model/kv/row_memory.h"
#include "model/kv/scan.h"

namespace rkv::kv {
namespace {

Change plain_put(const std::string& key, const std::string& value) {
  return {key, Entry{value, 1, 0, 1}};
}

EntryInRange entry_of(std::string_view key, std::string_view value) {
  return {key, value, 1, 1, 1};
}

// The value of a key; "none" if there is no such key.
std::string value_of(const Table& table, std::string_view key) {
  const std::optional<EntryInRange> entry = table.find(key);
  return std::string(entry ? entry->value : "none");
}

void change(Table& table, const std::vector<Change>& changes) {
  for (const Change& each : changes) table.change(each, [](const EntryInRange*) {});
}

// All keys and values, in the order of the table.
std::vector<std::pair<std::string, std::string>> content_of(const Table& table) {
  std::vector<std::pair<std::string, std::string>> content;
  const Scan all;
  const ScanPage page = table.page(Overlay(all, 1, 1)).value_or(ScanPage());
  content.reserve(page.entries.size());
  for (const ScannedEntry& each : page.entries) {
    content.emplace_back(each.key, each.value);
  }
  return content;
}

class TableTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(TableTest);
  CPPUNIT_TEST(what_was_changed_last_is_found);
  CPPUNIT_TEST(entries_are_in_the_order_of_the_keys);
  CPPUNIT_TEST(what_is_moved_to_finds_everything);
  CPPUNIT_TEST(numbers_and_sizes_of_any_length_are_kept);
  CPPUNIT_TEST(is_what_a_map_is_under_many_changes);
  CPPUNIT_TEST(a_sweep_spares_a_row_that_was_used_since_the_last_one);
  CPPUNIT_TEST_SUITE_END();

 public:
  void what_was_changed_last_is_found() {
    Table table;
    change(table,
           {plain_put("a", "1"), plain_put("b", "2"), plain_put("a", "3"), {"b", std::nullopt}});
    CPPUNIT_ASSERT_EQUAL(std::string("3"), value_of(table, "a"));
    CPPUNIT_ASSERT_EQUAL(std::string("none"), value_of(table, "b"));
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, table.size());
  }

  void entries_are_in_the_order_of_the_keys() {
    Table table(7);
    table.append(entry_of("a", "1"));
    table.append(entry_of("c", "3"));
    change(table, {plain_put("b", "2"), plain_put(std::string("a\0", 2), "0")});
    std::string keys;
    for (const auto& [key, value] : content_of(table)) keys += value;
    CPPUNIT_ASSERT_EQUAL(std::string("1023"), keys);
    CPPUNIT_ASSERT_EQUAL(std::string("3"), value_of(table, "c"));
  }

  void what_is_moved_to_finds_everything() {
    Table table;
    change(table, {plain_put("a", "1"), plain_put("b", "2")});
    const Table moved(std::move(table));
    CPPUNIT_ASSERT_EQUAL(std::string("1"), value_of(moved, "a"));
    CPPUNIT_ASSERT_EQUAL(std::string("2"), value_of(moved, "b"));
  }

  // A row has more or fewer bytes than the one before it, in the same memory or in other memory.
  void numbers_and_sizes_of_any_length_are_kept() {
    constexpr std::uint64_t kLargest = ~std::uint64_t{0};
    const std::vector<std::uint64_t> numbers = {0, 1, 127, 128, 1U << 21U, kLargest / 2, kLargest};
    const std::vector<std::size_t> sizes = {0, 1, 127, 128, 129, 150, 16383, 16384, kValueSizeMax};
    const std::vector<std::string> keys = {"k", std::string(127, 'k'), std::string(128, 'k'),
                                           std::string(kKeySizeMax, 'k')};
    Random random(5);
    const auto number = [&] { return numbers[random.below(numbers.size())]; };
    Table table;
    std::map<std::string, Entry> expected;
    for (int i = 0; i < 2000; ++i) {
      const std::string& key = keys[random.below(keys.size())];
      const std::string value(sizes[random.below(sizes.size())], static_cast<char>('a' + i % 26));
      const Entry entry{value, number(), number(), number()};
      change(table, {{key, entry}});
      CPPUNIT_ASSERT(table.find(key) && copy_of(*table.find(key)) == entry);
      expected[key] = entry;
    }
    CPPUNIT_ASSERT_EQUAL(expected.size(), table.size());
    for (const auto& [key, entry] : expected) {
      CPPUNIT_ASSERT(table.find(key) && copy_of(*table.find(key)) == entry);
    }
  }

  void is_what_a_map_is_under_many_changes() {
    constexpr int kChanges = 20000;
    constexpr std::uint64_t kKeys = 300;
    Random random(1);
    Table table(random.next());
    std::map<std::string, std::string> expected;
    for (int i = 0; i < kChanges; ++i) {
      const std::string key = "key " + std::to_string(random.below(kKeys));
      if (random.below(3) == 0) {
        change(table, {{key, std::nullopt}});
        expected.erase(key);
      } else {
        const std::string value(random.below(100), static_cast<char>('a' + i % 26));
        change(table, {plain_put(key, value)});
        expected[key] = value;
      }
      CPPUNIT_ASSERT_EQUAL(expected.contains(key), table.find(key).has_value());
      CPPUNIT_ASSERT_EQUAL(expected.size(), table.size());
    }
    std::size_t bytes = 0;
    for (const auto& [key, value] : expected) bytes += key.size() + value.size();
    const std::size_t least = memory_of_rows(expected.size(), bytes);
    CPPUNIT_ASSERT(table.memory() >= least && table.memory() <= least + bytes / 8);
    const auto content = content_of(table);
    CPPUNIT_ASSERT(std::equal(
        expected.begin(), expected.end(), content.begin(), content.end(),
        [](const auto& a, const auto& b) { return a.first == b.first && a.second == b.second; }));
    for (const auto& [key, value] : expected) CPPUNIT_ASSERT_EQUAL(value, value_of(table, key));
  }

  void a_sweep_spares_a_row_that_was_used_since_the_last_one() {
    Table table;
    const std::string value(100, 'v');
    change(table, {plain_put("a", value), plain_put("b", value), plain_put("c", value)});
    const auto drop_value = [](const EntryInRange&) { return Table::Verdict::kDropValue; };
    table.sweep(3, 0, drop_value);
    CPPUNIT_ASSERT_EQUAL(value, value_of(table, "b"));
    table.sweep(3, 0, drop_value);
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, (table.memory() - table.memory_of_heads()) / value.size());
    CPPUNIT_ASSERT(table.find("a")->missing_bytes == 100 && table.find("b")->value == value);
    table.sweep(9, 0, [](const EntryInRange&) { return Table::Verdict::kDropRow; });
    CPPUNIT_ASSERT(table.size() == 0 && table.memory() == 0);
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(TableTest);

}  // namespace
}  // namespace rkv::kv
