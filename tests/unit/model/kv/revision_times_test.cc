#include "model/kv/revision_times.h"

#include <cppunit/extensions/HelperMacros.h>

namespace rkv::kv {
namespace {

class RevisionTimesTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(RevisionTimesTest);
  CPPUNIT_TEST(a_replay_has_bounds_and_later_revisions_have_their_second);
  CPPUNIT_TEST(catching_up_has_bounds);
  CPPUNIT_TEST(a_clock_that_is_behind_gives_no_time);
  CPPUNIT_TEST(too_many_spans_get_wider);
  CPPUNIT_TEST(saved_spans_are_found_until_they_are_too_many);
  CPPUNIT_TEST(a_gap_between_spans_gets_bounds);
  CPPUNIT_TEST_SUITE_END();

  void saved_spans_are_found_until_they_are_too_many() {
    constexpr Position kLast = 11 + RevisionTimes::kSpansMax;
    for (Position each = 10; each <= kLast; ++each) {
      times_.observe(each, 1000 + each, true);
      times_.take(each);
    }
    CPPUNIT_ASSERT(
        (times_.find({}, 13, 9000) == TimeSpans{{0, 12, 0, 1012}, {13, 13, 1013, 1013}}));
    const TimeSpans around = times_.find({0, 2000}, kLast, 9000);
    CPPUNIT_ASSERT(around.size() == TimePage::kSpansMax && around[0].first == 1000);
    CPPUNIT_ASSERT((times_.find({kLast + 1}, kLast + 1, 9000) ==
                    TimeSpans{{kLast + 1, kLast + 1, 1000 + kLast, 9000}}));
  }

  void a_gap_between_spans_gets_bounds() {
    TimeFinder finder({}, 9);
    CPPUNIT_ASSERT(finder.add({1, 2, 10, 10}) && finder.add({0, 2, 0, 15}));
    CPPUNIT_ASSERT(!finder.add({5, 12, 20, 20}));
    CPPUNIT_ASSERT((finder.finish() == TimeSpans{{1, 2, 10, 10}, {3, 9, 10, 20}}));
  }

  void a_replay_has_bounds_and_later_revisions_have_their_second() {
    times_.observe(20, 150, true);
    times_.observe(22, 160, true);
    times_.observe(25, 160, true);
    times_.observe(26, 161, true);
    CPPUNIT_ASSERT((times_.take(23) == TimeSpans{{11, 20, 100, 150}, {21, 23, 160, 160}}));
    CPPUNIT_ASSERT((times_.take(26) == TimeSpans{{24, 25, 160, 160}, {26, 26, 161, 161}}));
  }

  void catching_up_has_bounds() {
    times_.observe(10, 110, true);
    times_.observe(50, 200, false);
    times_.observe(90, 201, true);
    CPPUNIT_ASSERT((times_.take(90) == TimeSpans{{11, 50, 110, 200}, {51, 90, 110, 201}}));
  }

  void a_clock_that_is_behind_gives_no_time() {
    times_.observe(11, 98, true);
    times_.observe(12, 99, true);
    times_.observe(12, 100, true);
    times_.observe(13, 101, true);
    CPPUNIT_ASSERT(
        (times_.take(13) == TimeSpans{{11, 12, 100, TimeSpan::kUnknown}, {13, 13, 101, 101}}));
  }

  void too_many_spans_get_wider() {
    for (Position each = 100; each <= 10'000; ++each) times_.observe(each, each, true);
    const TimeSpans spans = times_.take(10'000);
    const Position first = 99 + RevisionTimes::kSpansMax;
    CPPUNIT_ASSERT((spans.back() == TimeSpan{first, 10'000, first, 10'000}));
  }

  RevisionTimes times_{{10, 10, 100, 100}};
};
CPPUNIT_TEST_SUITE_REGISTRATION(RevisionTimesTest);

}  // namespace
}  // namespace rkv::kv
