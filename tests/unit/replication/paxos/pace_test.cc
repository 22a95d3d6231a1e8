#include "replication/paxos/pace.h"

#include <cppunit/extensions/HelperMacros.h>

namespace rkv::paxos {

class PaceTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(PaceTest);
  CPPUNIT_TEST(grows_while_values_are_chosen_quickly_and_shrinks_when_not);
  CPPUNIT_TEST_SUITE_END();

 public:
  void grows_while_values_are_chosen_quickly_and_shrinks_when_not() {
    const Options options;
    Pace pace(options);
    for (Slot slot = 1; slot <= 5; ++slot) choose(pace, slot, milliseconds(1));
    CPPUNIT_ASSERT_EQUAL(options.window_bytes_max, pace.bytes());
    choose(pace, 6, Pace::kTarget + milliseconds(1));
    CPPUNIT_ASSERT_EQUAL(options.window_bytes_max / 2, pace.bytes());
    choose(pace, 7, Pace::kTarget);
    CPPUNIT_ASSERT_EQUAL(options.window_bytes_max / 2, pace.bytes());
    for (Slot slot = 8; slot <= 20; ++slot) choose(pace, slot, seconds(1));
    CPPUNIT_ASSERT_EQUAL(Pace::kBytesMin, pace.bytes());
    pace.saw_round_trip(seconds(1));
    choose(pace, 21, seconds(1));
    CPPUNIT_ASSERT_EQUAL(2 * Pace::kBytesMin, pace.bytes());
  }

 private:
  void choose(Pace& pace, Slot slot, Duration took) {
    pace.proposed(slot, 1, now_);
    pace.chosen(slot - 1, now_);
    now_ = now_ + took;
    pace.chosen(slot, now_);
  }

  TimePoint now_{1};
};

CPPUNIT_TEST_SUITE_REGISTRATION(PaceTest);

}  // namespace rkv::paxos
