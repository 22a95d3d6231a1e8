// compare_states(): which replicas have a wrong state.

#include <cppunit/extensions/HelperMacros.h>

#include <cstdint>
#include <string>
#include <vector>

#include "store/machine/state_comparison.h"

namespace rkv::kv {
namespace {

class StateComparisonTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(StateComparisonTest);
  CPPUNIT_TEST(equal_states);
  CPPUNIT_TEST(one_differs_from_a_majority);
  CPPUNIT_TEST(no_majority_is_equal);
  CPPUNIT_TEST(who_does_not_answer_is_not_counted_as_equal);
  CPPUNIT_TEST(members_without_a_vote_make_no_majority);
  CPPUNIT_TEST(nobody_answers);
  CPPUNIT_TEST_SUITE_END();

  // The states of replicas 1, 2, ... as letters; '-': no answer. Replicas 1 to `voters` vote.
  static StateComparison compare(std::uint32_t voters, const std::string& states) {
    std::vector<ReplicaId> ids;
    for (std::uint32_t id = 1; id <= voters; ++id) ids.push_back({id});
    HashesByReplica hashes;
    std::uint32_t id = 0;
    for (const char state : states) {
      ++id;
      if (state != '-') hashes[{id}][0] = static_cast<std::uint8_t>(state);
    }
    return compare_states(ids, hashes);
  }
  static std::string text(const std::vector<ReplicaId>& replicas) {
    std::string text;
    for (const ReplicaId each : replicas) text += std::to_string(each.value);
    return text;
  }
  static void expect(const StateComparison& comparison, const std::string& equal,
                     const std::string& different) {
    CPPUNIT_ASSERT_EQUAL(equal, text(comparison.equal));
    CPPUNIT_ASSERT_EQUAL(different, text(comparison.different));
  }

  void equal_states() {
    expect(compare(3, "aaa"), "123", "");
    expect(compare(1, "a"), "1", "");
  }

  void one_differs_from_a_majority() {
    const StateComparison comparison = compare(3, "aba");
    expect(comparison, "13", "2");
    CPPUNIT_ASSERT(comparison.is_wrong({2}));
    CPPUNIT_ASSERT(!comparison.is_wrong({1}));
    expect(compare(5, "abaca"), "135", "24");
  }

  void no_majority_is_equal() {
    const StateComparison comparison = compare(3, "abc");
    expect(comparison, "", "123");
    for (std::uint32_t id = 1; id <= 3; ++id) CPPUNIT_ASSERT(!comparison.is_wrong({id}));
    expect(compare(4, "aabb"), "", "1234");
    expect(compare(2, "ab"), "", "12");
  }

  void who_does_not_answer_is_not_counted_as_equal() {
    expect(compare(3, "ab-"), "", "12");
    expect(compare(5, "aab--"), "", "123");
    expect(compare(3, "a-a"), "13", "");
    // Too few for a majority, but nothing differs.
    expect(compare(5, "aa---"), "", "");
  }

  void members_without_a_vote_make_no_majority() {
    expect(compare(3, "abcaa"), "", "12345");
    expect(compare(3, "aaab"), "123", "4");
  }

  void nobody_answers() { expect(compare(3, "---"), "", ""); }
};

CPPUNIT_TEST_SUITE_REGISTRATION(StateComparisonTest);

}  // namespace
}  // namespace rkv::kv
