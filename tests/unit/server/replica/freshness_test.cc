#include "server/replica/freshness.h"

#include <cppunit/extensions/HelperMacros.h>

namespace rkv::replica {
namespace {

class FreshnessTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(FreshnessTest);
  CPPUNIT_TEST(it_doubts_for_a_second_after_a_start_an_election_and_a_pause);
  CPPUNIT_TEST(it_doubts_after_a_silence_of_the_leader);
  CPPUNIT_TEST(only_a_leader_that_has_not_just_paused_ends_a_doubt_by_a_write);
  CPPUNIT_TEST_SUITE_END();

  static constexpr ReplicaId kSelf{1};
  static constexpr ReplicaId kOther{2};

  bool is_current_after(int passed_ms, ReplicaId leader, TimePoint in_touch_until = kNever) {
    now_ = now_ + milliseconds(passed_ms);
    protocol::Role role;
    role.leader = leader;
    role.in_touch_until = in_touch_until;
    freshness_.begin_turn(now_, role);
    freshness_.end_turn(now_, now_ + milliseconds(500));
    return freshness_.is_current(now_);
  }
  void expect_a_second_of_doubt() {
    CPPUNIT_ASSERT(!is_current_after(999, kOther));
    CPPUNIT_ASSERT(is_current_after(1, kOther));
  }

  void it_doubts_for_a_second_after_a_start_an_election_and_a_pause() {
    CPPUNIT_ASSERT(!is_current_after(10'000, kOther));
    expect_a_second_of_doubt();
    CPPUNIT_ASSERT(!is_current_after(1, {}));
    expect_a_second_of_doubt();
    CPPUNIT_ASSERT(!is_current_after(2000, kOther));
    expect_a_second_of_doubt();
  }

  void it_doubts_after_a_silence_of_the_leader() {
    CPPUNIT_ASSERT(!is_current_after(10'000, kOther));
    const TimePoint in_touch_until = now_ + seconds(1);
    CPPUNIT_ASSERT(is_current_after(1000, kOther, in_touch_until));
    CPPUNIT_ASSERT(!is_current_after(1, kOther, in_touch_until));
    expect_a_second_of_doubt();
  }

  void only_a_leader_that_has_not_just_paused_ends_a_doubt_by_a_write() {
    CPPUNIT_ASSERT(!is_current_after(10'000, kSelf) && !freshness_.confirm());
    CPPUNIT_ASSERT(!is_current_after(1, kOther) && !freshness_.confirm());
    CPPUNIT_ASSERT(!is_current_after(1, kSelf) && freshness_.confirm());
    CPPUNIT_ASSERT(freshness_.is_current(now_));
  }

 private:
  TimePoint now_;
  Freshness freshness_{kSelf};
};
CPPUNIT_TEST_SUITE_REGISTRATION(FreshnessTest);

}  // namespace
}  // namespace rkv::replica
