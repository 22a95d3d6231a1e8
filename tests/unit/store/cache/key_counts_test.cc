#include "store/cache/key_counts.h"

#include <cppunit/extensions/HelperMacros.h>

#include <string>
#include <vector>

namespace rkv::kv {
namespace {

class KeyCountsTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(KeyCountsTest);
  CPPUNIT_TEST(a_count_reads_its_edges_and_ends_before_a_large_stretch);
  CPPUNIT_TEST(emptied_stretches_merge_and_a_late_split_of_them_is_ignored);
  CPPUNIT_TEST(saved_counts_with_another_sum_are_ignored);
  CPPUNIT_TEST_SUITE_END();

  static constexpr Tally kUsual{2000, 1'000'000};
  static constexpr Tally kAll{1'000'000, 500'000'000};
  static std::string behind(const char* key) { return Range::of_key(key).end; }

  void split_off_three() {
    counts_.split({"", behind("b")}, kUsual);
    counts_.split({behind("b"), behind("d")}, kUsual);
    counts_.split({behind("d"), behind("f")}, kUsual);
  }
  CountPlan plan(const Range& range) const { return counts_.plan(range).value_or(CountPlan()); }

  void a_count_reads_its_edges_and_ends_before_a_large_stretch() {
    split_off_three();
    CPPUNIT_ASSERT(plan({"a", "e"}).inner == kUsual);
    const std::vector<Range> edges = {{"a", behind("b")}, {behind("d"), "e"}};
    CPPUNIT_ASSERT(plan({"a", "e"}).edges == edges);
    CPPUNIT_ASSERT(plan({}).inner == kAll && plan({}).edges.empty());
    CPPUNIT_ASSERT_EQUAL(behind("f"), plan({"a", "x"}).range.end);
    CPPUNIT_ASSERT(!counts_.plan({"g", "x"}));
    CPPUNIT_ASSERT_EQUAL(behind("f"), counts_.next_split().value_or(Scan()).first);
  }

  void emptied_stretches_merge_and_a_late_split_of_them_is_ignored() {
    split_off_three();
    counts_.take_changes();
    counts_.add("a", Tally() - kUsual);
    counts_.split({behind("b"), behind("c")}, {1, 1});
    const CountChanges changes = counts_.take_changes();
    CPPUNIT_ASSERT(changes.size() == 2 && changes[0].tally == kUsual && !changes[1].tally);
    CPPUNIT_ASSERT_EQUAL(std::size_t{3}, counts_.size());
  }

  void saved_counts_with_another_sum_are_ignored() {
    counts_.adopt({{"", kUsual}, {behind("b"), kAll}});
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, counts_.size());
    counts_.adopt({{"", kUsual}, {behind("b"), kAll - kUsual}});
    CPPUNIT_ASSERT_EQUAL(std::size_t{2}, counts_.size());
  }

 private:
  KeyCounts counts_{kAll};
};
CPPUNIT_TEST_SUITE_REGISTRATION(KeyCountsTest);

}  // namespace
}  // namespace rkv::kv
