#include "server/replica/write_pacer.h"

#include <cppunit/extensions/HelperMacros.h>

#include <algorithm>
#include <map>

namespace rkv::replica {
namespace {

class WritePacerTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(WritePacerTest);
  CPPUNIT_TEST(a_short_write_passes_long_ones);
  CPPUNIT_TEST(one_long_write_is_always_sent);
  CPPUNIT_TEST(a_burst_that_can_end_in_time_is_taken);
  CPPUNIT_TEST(an_overload_is_refused_and_the_link_stays_full);
  CPPUNIT_TEST(a_far_cluster_gets_a_wide_window);
  CPPUNIT_TEST(so_does_one_that_was_never_quiet);
  CPPUNIT_TEST(an_idle_lane_forgets_its_window);
  CPPUNIT_TEST(the_waiting_bytes_have_a_limit);
  CPPUNIT_TEST_SUITE_END();

  using Verdict = WritePacer::Verdict;
  static constexpr std::size_t kSize = 100'000;

  void a_short_write_passes_long_ones() {
    CPPUNIT_ASSERT(add(2 * kSize) == Verdict::kSend);
    CPPUNIT_ASSERT(add(kShortCallSizeMax + 1) == Verdict::kWait);
    CPPUNIT_ASSERT(add(kShortCallSizeMax) == Verdict::kSend);
  }

  void one_long_write_is_always_sent() {
    CPPUNIT_ASSERT(add(100 * kSize) == Verdict::kSend && add(kSize) == Verdict::kWait);
    pass(seconds(10));
    CPPUNIT_ASSERT(ended_ == 1 && refused_ == 1);
    CPPUNIT_ASSERT(add(100 * kSize) == Verdict::kSend);
  }

  void a_burst_that_can_end_in_time_is_taken() {
    for (int i = 0; i < 48; ++i) add(kSize);
    pass(seconds(5));
    CPPUNIT_ASSERT_EQUAL(48, ended_);
  }

  void an_overload_is_refused_and_the_link_stays_full() {
    int refused_at_once = 0;
    for (int i = 0; i < 3000; ++i) {
      refused_at_once += add(kSize) == Verdict::kRefuse ? 1 : 0;
      pass(milliseconds(10));
      CPPUNIT_ASSERT(busy_until_ - now_ < seconds(1));
    }
    CPPUNIT_ASSERT(ended_ >= 295 && refused_at_once > 2300);
    pass(seconds(5));
    CPPUNIT_ASSERT(sizes_.empty());
  }

  void a_far_cluster_gets_a_wide_window() {
    time_of_byte_ = {};
    delay_ = milliseconds(700);
    add(1);
    pass(seconds(1));
    for (int i = 0; i < 40; ++i) add(kSize);
    pass(seconds(5));
    CPPUNIT_ASSERT_EQUAL(41, ended_);
  }

  void so_does_one_that_was_never_quiet() {
    time_of_byte_ = {};
    delay_ = milliseconds(600);
    for (int i = 0; i < 40; ++i) add(kSize);
    pass(seconds(5));
    CPPUNIT_ASSERT_EQUAL(40, ended_);
  }

  void an_idle_lane_forgets_its_window() {
    time_of_byte_ = {};
    add(2 * kSize);
    pass(milliseconds(100));
    CPPUNIT_ASSERT(add(2 * kSize) == Verdict::kSend && add(kSize) == Verdict::kSend);
    pass(seconds(2));
    CPPUNIT_ASSERT(pacer_.next_look() == kNever && !pacer_.has_news());
    CPPUNIT_ASSERT(add(2 * kSize) == Verdict::kSend && add(kSize) == Verdict::kWait);
  }

  void the_waiting_bytes_have_a_limit() {
    add(2 * kSize);
    CPPUNIT_ASSERT(add(WritePacer::kWaitingBytesMax - kSize) == Verdict::kWait);
    CPPUNIT_ASSERT(add(kSize) == Verdict::kWait && add(kSize) == Verdict::kRefuse);
  }

  Verdict add(std::size_t size) {
    sizes_[++last_id_] = size;
    const Verdict verdict = pacer_.add(last_id_, size);
    if (verdict != Verdict::kWait) follow({last_id_, verdict});
    return verdict;
  }

  // The writes share one link.
  void follow(const WritePacer::Decision& decision) {
    if (decision.verdict == Verdict::kRefuse) {
      refused_ += static_cast<int>(sizes_.erase(decision.id));
      return;
    }
    const Duration time = time_of_byte_ * static_cast<std::int64_t>(sizes_.at(decision.id));
    busy_until_ = std::max(busy_until_, now_) + time;
    ends_.emplace(busy_until_ + delay_, decision.id);
  }

  void pass(Duration time) {
    for (const TimePoint end = now_ + time; now_ < end;) {
      now_ = now_ + milliseconds(1);
      for (; !ends_.empty() && ends_.begin()->first <= now_; ++ended_) {
        const auto write = sizes_.extract(ends_.extract(ends_.begin()).mapped());
        pacer_.applied(write.mapped());
        pacer_.ended(write.key(), write.mapped(), true);
      }
      pacer_.note_time(now_);
      while (const auto decision = pacer_.take()) follow(*decision);
    }
  }

  WritePacer pacer_{WritePacer::Options()};
  Duration time_of_byte_ = microseconds(1);
  Duration delay_;
  TimePoint now_;
  TimePoint busy_until_;
  WritePacer::Id last_id_ = 0;
  std::map<WritePacer::Id, std::size_t> sizes_;  // of the writes that have not ended
  std::multimap<TimePoint, WritePacer::Id> ends_;
  int ended_ = 0;
  int refused_ = 0;
};
CPPUNIT_TEST_SUITE_REGISTRATION(WritePacerTest);

}  // namespace
}  // namespace rkv::replica
