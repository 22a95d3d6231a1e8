#include "rkv/admin/largest_groups.h"

#include <cppunit/extensions/HelperMacros.h>

#include <algorithm>
#include <map>
#include <string>

#include "base/random.h"

namespace rkv::cli {
namespace {

class SizesInMemory final : public KeySpace {
 public:
  Result<kv::Tally> count(const kv::Range& range) override {
    ++calls;
    kv::Tally tally;
    for (auto it = sizes.lower_bound(range.first), end = end_of(range); it != end; ++it) {
      tally += {1, it->second};
    }
    return tally;
  }
  Result<std::string> edge(const kv::Range& range, bool is_last) override {
    ++calls;
    const auto first = sizes.lower_bound(range.first);
    if (first == end_of(range)) return std::string();
    return (is_last ? std::prev(end_of(range)) : first)->first;
  }

  std::map<std::string, std::uint64_t> sizes;
  std::size_t calls = 0;

 private:
  decltype(sizes)::iterator end_of(const kv::Range& range) {
    return range.end.empty() ? sizes.end() : sizes.lower_bound(range.end);
  }
};

class LargestGroupsTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(LargestGroupsTest);
  CPPUNIT_TEST(a_level_ends_at_a_slash_behind_another_byte);
  CPPUNIT_TEST(it_finds_what_a_listing_of_all_keys_would);
  CPPUNIT_TEST(one_large_group_among_very_many_takes_few_calls);
  CPPUNIT_TEST_SUITE_END();

  void a_level_ends_at_a_slash_behind_another_byte() {
    CPPUNIT_ASSERT((Grouping{"", 1}.group_of("/a/b/c") == kv::Range::of_prefix("/a/")));
    CPPUNIT_ASSERT((Grouping{"/a", 1}.group_of("/a/b/c") == kv::Range::of_prefix("/a/b/")));
    CPPUNIT_ASSERT((Grouping{"", 2}.group_of("a//b/c") == kv::Range::of_prefix("a//b/")));
    CPPUNIT_ASSERT((Grouping{"", 2}.group_of("a/") == kv::Range::of_key("a/")));
  }

  void it_finds_what_a_listing_of_all_keys_would() {
    const std::string bytes("//.0a\0\xff", 7);
    for (std::uint64_t seed = 1; seed <= 300; ++seed) {
      Random random(seed);
      const Grouping grouping{bytes.substr(random.below(7), random.below(2)), 1 + random.below(2)};
      SizesInMemory keys;
      std::map<std::string, kv::Tally> groups;
      for (int i = 0; i < 150; ++i) {
        std::string key(1 + random.below(6), '\0');
        for (char& byte : key) byte = bytes[random.below(bytes.size())];
        if (keys.sizes.emplace(key, random.below(1000)).second &&
            key.starts_with(grouping.prefix)) {
          groups[grouping.group_of(key).first] += {1, keys.sizes[key]};
        }
      }
      const LargestGroups found = find_largest_groups(keys, grouping, 20).value();
      CPPUNIT_ASSERT_EQUAL(std::min<std::size_t>(groups.size(), 20), found.groups.size());
      for (const auto& [range, tally] : found.groups) {
        CPPUNIT_ASSERT(groups.at(range.first) == tally && groups.erase(range.first) == 1);
      }
      const auto bound = size_of(found.largest_other.value_or(LargestGroups::Group()).tally);
      CPPUNIT_ASSERT(bound <= size_of(found.groups.back().tally));
      for (const auto& [name, tally] : groups) CPPUNIT_ASSERT(size_of(tally) <= bound);
    }
  }

  void one_large_group_among_very_many_takes_few_calls() {
    SizesInMemory keys;
    for (int i = 0; i < 100'000; ++i) keys.sizes["user" + std::to_string(i) + "/name"] = 10;
    keys.sizes["user54321/photo"] = 150'000;
    const LargestGroups found = find_largest_groups(keys, {}, 20).value();
    CPPUNIT_ASSERT_EQUAL(std::string("user54321/"), found.groups.at(0).range.first);
    CPPUNIT_ASSERT(found.largest_other &&
                   keys.calls < 3 * (kGroupSplitsMin + 20 * kSplitsPerGroup));
  }
};
CPPUNIT_TEST_SUITE_REGISTRATION(LargestGroupsTest);

}  // namespace
}  // namespace rkv::cli
