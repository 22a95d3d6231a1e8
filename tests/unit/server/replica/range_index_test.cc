#include "server/replica/range_index.h"

#include <cppunit/extensions/HelperMacros.h>

#include <algorithm>
#include <map>
#include <random>
#include <string>
#include <vector>

namespace rkv::replica {
namespace {

class RangeIndexTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(RangeIndexTest);
  CPPUNIT_TEST(finds_what_a_search_of_all_ranges_finds);
  CPPUNIT_TEST_SUITE_END();

  void finds_what_a_search_of_all_ranges_finds() {
    RangeIndex index;
    std::map<RangeIndex::Id, kv::Range> ranges;
    for (RangeIndex::Id id = 1; id <= 5000; ++id) {
      index.add(ranges[id] = random_range(), id);
      if (const auto old = ranges.extract(id - 50)) index.remove(old.mapped(), old.key());
      const std::string key = random_key();
      std::vector<RangeIndex::Id> wanted;
      for (const auto& [each, range] : ranges) {
        if (range.contains(key)) wanted.push_back(each);
      }
      std::vector<RangeIndex::Id> found = index.find(key);
      std::ranges::sort(found);
      CPPUNIT_ASSERT(found == wanted);
    }
    for (const auto& [id, range] : ranges) index.remove(range, id);
    CPPUNIT_ASSERT(index.empty());
  }

 private:
  std::string random_key() {
    const std::string bytes("\0\1ab\xfe\xff", 6);
    std::string key(random_() % 4, ' ');
    for (char& byte : key) byte = bytes[random_() % bytes.size()];
    return key;
  }
  kv::Range random_range() {
    const std::vector<kv::Range> ranges = {kv::Range::of_key(random_key()),
                                           kv::Range::of_prefix(random_key()),
                                           {random_key(), random_key()}};
    return ranges[random_() % ranges.size()];
  }

  std::mt19937_64 random_{1};
};
CPPUNIT_TEST_SUITE_REGISTRATION(RangeIndexTest);

}  // namespace
}  // namespace rkv::replica
