#include "server/replica/timeline.h"

#include <cppunit/extensions/HelperMacros.h>

#include <cstdint>

namespace rkv::replica {
namespace {

class TimelineTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(TimelineTest);
  CPPUNIT_TEST(a_time_is_never_early_and_late_by_a_small_part_of_its_age);
  CPPUNIT_TEST(the_first_time_of_a_position_counts);
  CPPUNIT_TEST_SUITE_END();

  void a_time_is_never_early_and_late_by_a_small_part_of_its_age() {
    constexpr std::int64_t kLast = 20'000;
    Timeline written;
    for (std::int64_t time = 1; time <= kLast; ++time)
      written.add(static_cast<Position>(time), time);
    Timeline timeline;
    CPPUNIT_ASSERT(xdr::decode(xdr::encode(written), timeline).ok());
    for (std::int64_t time = 1; time <= kLast; ++time) {
      const std::int64_t late = timeline.time_of(static_cast<Position>(time), -1) - time;
      CPPUNIT_ASSERT(late >= 0 && late <= (kLast - time) / 10);
    }
    CPPUNIT_ASSERT_EQUAL(std::int64_t{-1}, timeline.time_of(kLast + 1, -1));
  }

  void the_first_time_of_a_position_counts() {
    Timeline timeline;
    timeline.add(5, 100);
    timeline.add(5, 200);
    CPPUNIT_ASSERT_EQUAL(std::int64_t{100}, timeline.time_of(3, -1));
  }
};
CPPUNIT_TEST_SUITE_REGISTRATION(TimelineTest);

}  // namespace
}  // namespace rkv::replica
