#include "etcd/transport/stall_timer.h"

#include <cppunit/extensions/HelperMacros.h>

namespace rkv::etcd {
namespace {

class StallTimerTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(StallTimerTest);
  CPPUNIT_TEST(only_an_unbroken_wait_counts);
  CPPUNIT_TEST_SUITE_END();

  void only_an_unbroken_wait_counts() {
    constexpr Duration kLimit = StallTimer::kStallMax;
    StallTimer timer;
    const auto at = [&timer](Duration time, bool is_waiting = true) {
      return timer.has_stalled(is_waiting, TimePoint() + time);
    };
    CPPUNIT_ASSERT(!at({}) && !at(kLimit - Duration{1}) && at(kLimit));
    timer.on_read();
    CPPUNIT_ASSERT(!at(kLimit * 2) && !at(kLimit * 3, false) && !at(kLimit * 4) && at(kLimit * 5));
  }
};
CPPUNIT_TEST_SUITE_REGISTRATION(StallTimerTest);

}  // namespace
}  // namespace rkv::etcd
