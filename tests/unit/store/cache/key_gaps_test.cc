#include "store/cache/key_gaps.h"

#include <cppunit/extensions/HelperMacros.h>

#include <string>
#include <vector>

namespace rkv::kv {
namespace {

class KeyGapsTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(KeyGapsTest);
  CPPUNIT_TEST(a_gap_hides_nothing_of_an_earlier_state);
  CPPUNIT_TEST(gaps_that_touch_become_one);
  CPPUNIT_TEST(new_keys_leave_the_two_ends_of_a_gap);
  CPPUNIT_TEST(the_oldest_gap_is_forgotten);
  CPPUNIT_TEST_SUITE_END();

  using Parts = std::vector<Range>;

  void a_gap_hides_nothing_of_an_earlier_state() {
    gaps_.add({"b", "d"}, 5);
    CPPUNIT_ASSERT((gaps_.parts_of({}, 5) == Parts{{"", "b"}, {"d", ""}}));
    CPPUNIT_ASSERT(gaps_.parts_of({"b", "c"}, 5).empty());
    CPPUNIT_ASSERT((gaps_.parts_of({"b", "c"}, 4) == Parts{{"b", "c"}}));
  }

  void gaps_that_touch_become_one() {
    gaps_.add({"b", "c"}, 7);
    gaps_.add({"d", ""}, 5);
    gaps_.add({"c", "d"}, 6);
    CPPUNIT_ASSERT((gaps_.parts_of({"a", "z"}, 7) == Parts{{"a", "b"}}));
    CPPUNIT_ASSERT((gaps_.parts_of({"a", "z"}, 6) == Parts{{"a", "z"}}));
  }

  void new_keys_leave_the_two_ends_of_a_gap() {
    gaps_.add({}, 1);
    for (const char* const key : {"m", "p", "c", "n"}) gaps_.fill(key);
    CPPUNIT_ASSERT((gaps_.parts_of({}, 2) == Parts{{"c", Range::of_key("p").end}}));
  }

  void the_oldest_gap_is_forgotten() {
    for (Position at = 1; at <= KeyGaps::kGapsMax + 1; ++at) {
      gaps_.add(Range::of_key(std::to_string(at)), at);
    }
    CPPUNIT_ASSERT(!gaps_.parts_of(Range::of_key("1"), 1000).empty());
    CPPUNIT_ASSERT(gaps_.parts_of(Range::of_key("2"), 1000).empty());
  }

 private:
  KeyGaps gaps_;
};
CPPUNIT_TEST_SUITE_REGISTRATION(KeyGapsTest);

}  // namespace
}  // namespace rkv::kv
