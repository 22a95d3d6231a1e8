#include "store/history/history_clock.h"

#include <cppunit/extensions/HelperMacros.h>

#include <cstdint>
#include <utility>
#include <vector>

#include "base/random.h"
#include "model/cluster/clock_error.h"

namespace rkv::kv {
namespace {

class HistoryClockTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(HistoryClockTest);
  CPPUNIT_TEST(times_before_a_jump_get_bounds_and_later_ones_are_exact);
  CPPUNIT_TEST(a_small_step_is_no_jump);
  CPPUNIT_TEST(a_start_notices_a_clock_that_was_set_back);
  CPPUNIT_TEST(the_bounds_hold_the_true_time_after_any_jumps);
  CPPUNIT_TEST(changes_expire_by_either_clock);
  CPPUNIT_TEST(the_time_of_an_expired_revision_outlives_a_start);
  CPPUNIT_TEST_SUITE_END();

 public:
  void setUp() override { pass(0); }

 private:
  static constexpr std::uint64_t kBegunS = 1'000'000;
  static constexpr std::uint64_t kAgeS = 160'000;

  HistoryClock::Effects pass(std::uint64_t time_s) {
    now_ = {now_.clock_s + time_s, now_.steady_s + time_s};
    return clock_.observe(last_, changed_, now_, true);
  }
  void write_after(std::uint64_t time_s) {
    changed_ = ++last_;
    pass(time_s);
  }
  bool has_bounds(Position revision, std::uint64_t earliest_s, std::uint64_t latest_s) {
    const TimeSpan span = time_of(revision);
    return span.earliest_s == earliest_s && span.latest_s == latest_s;
  }
  TimeSpan time_of(Position revision) {
    return clock_.times().find({revision, 0, clock_.jumps()}, last_, now_.clock_s).at(0);
  }

  void times_before_a_jump_get_bounds_and_later_ones_are_exact() {
    write_after(10);
    now_.clock_s -= 3600;
    const HistoryClock::Effects effects = pass(100);
    CPPUNIT_ASSERT(effects.saves_jumps && !effects.warning.empty());
    write_after(10);
    CPPUNIT_ASSERT(has_bounds(1, kBegunS - 3590, kBegunS - 3490));
    CPPUNIT_ASSERT(has_bounds(2, now_.clock_s, now_.clock_s));
  }

  void a_small_step_is_no_jump() {
    now_.clock_s += kClockSkewMaxS;
    CPPUNIT_ASSERT(!pass(10).saves_jumps);
    now_.clock_s -= kClockSkewMaxS;
    CPPUNIT_ASSERT(!pass(10).saves_jumps);
    now_.clock_s += kClockSkewMaxS + 1;
    CPPUNIT_ASSERT(pass(10).saves_jumps);
  }

  void a_start_notices_a_clock_that_was_set_back() {
    const TimeSpan saved{++last_, 1, kBegunS + 60, kBegunS + 60};
    clock_ = HistoryClock({saved}, now_, kAgeS);
    CPPUNIT_ASSERT(pass(0).saves_jumps);
    CPPUNIT_ASSERT((clock_.jumps().widened(saved) == TimeSpan{1, 1, 0, kBegunS}));
    clock_ = HistoryClock({saved, clock_.jumps()}, now_, kAgeS);
    CPPUNIT_ASSERT(!pass(0).saves_jumps);
  }

  void the_bounds_hold_the_true_time_after_any_jumps() {
    Random random(1);
    std::vector<std::uint64_t> true_s;
    for (std::size_t round = 0; round < 3 * ClockJumps::kCountMax; ++round) {
      now_.clock_s = kBegunS + now_.steady_s + 100 * random.below(21) - 1000;
      write_after(1 + random.below(500));
      true_s.push_back(kBegunS + now_.steady_s);
      if (round % 3 != 0) continue;
      now_.clock_s = kBegunS + now_.steady_s;
      pass(1);
      for (Position each = 1; each <= last_; ++each) {
        const TimeSpan span = time_of(each);
        CPPUNIT_ASSERT(span.earliest_s <= true_s[each - 1] && true_s[each - 1] <= span.latest_s);
      }
    }
  }

  void changes_expire_by_either_clock() {
    write_after(0);
    write_after(kAgeS / HistoryClock::kAgeSteps);
    ++last_;
    now_.clock_s += kAgeS - 1;
    pass(0);
    CPPUNIT_ASSERT_EQUAL(Position{1}, clock_.expired());
    now_.clock_s = 0;
    pass(kAgeS - 1);
    CPPUNIT_ASSERT_EQUAL(Position{1}, clock_.expired());
    pass(1);
    CPPUNIT_ASSERT_EQUAL(Position{2}, clock_.expired());
  }

  void the_time_of_an_expired_revision_outlives_a_start() {
    write_after(10);
    CPPUNIT_ASSERT(pass(3 * kAgeS).saves_jumps && !pass(1).saves_jumps);
    clock_ = HistoryClock({{1, 1}, clock_.jumps()}, now_, kAgeS);
    CPPUNIT_ASSERT(has_bounds(1, 0, kBegunS + 10));
  }

  HistoryClock::Reading now_{kBegunS, 0};
  HistoryClock clock_{{}, now_, kAgeS};
  Position last_ = 0;
  Position changed_ = 0;
};
CPPUNIT_TEST_SUITE_REGISTRATION(HistoryClockTest);

}  // namespace
}  // namespace rkv::kv
