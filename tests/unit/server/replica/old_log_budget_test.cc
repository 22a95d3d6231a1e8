#include "server/replica/old_log_budget.h"

#include <cppunit/extensions/HelperMacros.h>

namespace rkv::replica {
namespace {

class OldLogBudgetTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(OldLogBudgetTest);
  CPPUNIT_TEST(it_is_a_quarter_of_the_state_within_limits);
  CPPUNIT_TEST(some_replicas_keep_nothing);
  CPPUNIT_TEST(more_is_kept_until_the_receiver_has_caught_up);
  CPPUNIT_TEST_SUITE_END();

  static constexpr std::uint64_t kGib = std::uint64_t{1} << 30;
  static TimePoint at(std::int64_t second) { return TimePoint{seconds(second).ns}; }

  void it_is_a_quarter_of_the_state_within_limits() {
    CPPUNIT_ASSERT_EQUAL(kGib, budget_.limits(at(1), 0, false).bytes);
    CPPUNIT_ASSERT_EQUAL(2 * kGib, budget_.limits(at(1), 8 * kGib, false).bytes);
    CPPUNIT_ASSERT_EQUAL(8 * kGib, budget_.limits(at(1), 100 * kGib, false).bytes);
    CPPUNIT_ASSERT_EQUAL(kGib, budget_.limits(at(1), 8 * kGib, false).free_bytes);
  }

  void some_replicas_keep_nothing() {
    CPPUNIT_ASSERT_EQUAL(std::uint64_t{0}, budget_.limits(at(1), kGib, true).bytes);
    CPPUNIT_ASSERT_EQUAL(std::uint64_t{0}, OldLogBudget(0).limits(at(1), kGib, false).bytes);
  }

  void more_is_kept_until_the_receiver_has_caught_up() {
    budget_.keep_more(at(100));
    budget_.note_read();
    CPPUNIT_ASSERT_EQUAL(10 * kGib, budget_.limits(at(99), 8 * kGib, false).bytes);
    CPPUNIT_ASSERT_EQUAL(10 * kGib, budget_.limits(at(200), 8 * kGib, false).bytes);
    budget_.note_read();
    CPPUNIT_ASSERT_EQUAL(2 * kGib, budget_.limits(at(300), 8 * kGib, false).bytes);
  }

  OldLogBudget budget_{kGib};
};

CPPUNIT_TEST_SUITE_REGISTRATION(OldLogBudgetTest);

}  // namespace
}  // namespace rkv::replica
