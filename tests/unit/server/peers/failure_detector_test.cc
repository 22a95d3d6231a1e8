#include "server/peers/failure_detector.h"

#include <cppunit/extensions/HelperMacros.h>

#include <cstdint>

namespace rkv::peers {
namespace {

// One peer is silent when a test says so. The other one always sends.
class FailureDetectorTest : public CppUnit::TestFixture, private FailureDetector::Links {
  CPPUNIT_TEST_SUITE(FailureDetectorTest);
  CPPUNIT_TEST(a_peer_that_sends_bytes_gets_no_probe);
  CPPUNIT_TEST(a_silent_peer_is_probed_then_suspected_then_down);
  CPPUNIT_TEST(a_wrong_suspicion_is_the_last_one_for_a_minute);
  CPPUNIT_TEST(a_slow_answer_of_any_peer_rules_suspicions_out);
  CPPUNIT_TEST(the_timeout_grows_after_a_false_alarm_and_falls_again);
  CPPUNIT_TEST(the_timeout_stays_below_that_of_requests);
  CPPUNIT_TEST(the_timeout_follows_the_round_trip);
  CPPUNIT_TEST(a_pause_of_this_replica_does_not_count);
  CPPUNIT_TEST(a_death_and_a_slow_start_teach_nothing);
  CPPUNIT_TEST_SUITE_END();

 public:
  void setUp() override {
    for (const ReplicaId peer : {kWatched, kTalker}) {
      detector_.connected(peer);
      for (int i = 0; i < 2; ++i) answer(peer, {});
    }
    hear(seconds(1));
  }

  void a_peer_that_sends_bytes_gets_no_probe() {
    hear(seconds(30));
    CPPUNIT_ASSERT(probes_ == 0 && timeouts_ == 0 && !is_suspected_);
  }

  void a_silent_peer_is_probed_then_suspected_then_down() {
    pass(milliseconds(200));
    CPPUNIT_ASSERT(probes_ > 0 && !is_suspected_);
    pass(milliseconds(50));
    CPPUNIT_ASSERT(is_suspected_);
    pass(milliseconds(700));
    CPPUNIT_ASSERT_EQUAL(0, timeouts_);
    pass(milliseconds(50));
    CPPUNIT_ASSERT_EQUAL(1, timeouts_);
    pass(seconds(30));
    CPPUNIT_ASSERT_EQUAL(1, timeouts_);
  }

  void a_wrong_suspicion_is_the_last_one_for_a_minute() {
    CPPUNIT_ASSERT(is_suspected_in_a_pause());
    CPPUNIT_ASSERT(!is_suspected_);
    hear(seconds(59));
    CPPUNIT_ASSERT(!is_suspected_in_a_pause());
    hear(seconds(60));
    CPPUNIT_ASSERT(is_suspected_in_a_pause());
  }

  void a_slow_answer_of_any_peer_rules_suspicions_out() {
    answer(kTalker, FailureDetector::kQuickAnswer);
    CPPUNIT_ASSERT(!is_suspected_in_a_pause());
  }

  void the_timeout_grows_after_a_false_alarm_and_falls_again() {
    for (int pause = 0; pause < 10; ++pause) {
      pass(milliseconds(1200));
      hear(seconds(28));
    }
    CPPUNIT_ASSERT_EQUAL(1, timeouts_);
    CPPUNIT_ASSERT(detector_.timeout(kWatched) == milliseconds(2500) &&
                   detector_.timeout(kTalker) == seconds(1));
    hear(seconds(70));
    CPPUNIT_ASSERT(detector_.timeout(kWatched) == milliseconds(1250));
    hear(seconds(600));
    CPPUNIT_ASSERT(detector_.timeout(kWatched) == seconds(1));
  }

  void the_timeout_stays_below_that_of_requests() {
    pass(seconds(10));
    hear(seconds(1));
    CPPUNIT_ASSERT(detector_.timeout(kWatched) == seconds(3));
  }

  void the_timeout_follows_the_round_trip() {
    answer(kWatched, milliseconds(900));
    CPPUNIT_ASSERT(detector_.timeout(kWatched) == milliseconds(1800));
    CPPUNIT_ASSERT(detector_.round_trip(kWatched) < FailureDetector::kQuickAnswer);
    for (int i = 0; i < 7; ++i) answer(kWatched, milliseconds(900));
    CPPUNIT_ASSERT(detector_.round_trip(kWatched) == milliseconds(900));
  }

  void a_pause_of_this_replica_does_not_count() {
    const Duration sent_at = detector_.running_time(now_);
    now_ = now_ + seconds(30);
    detector_.check(now_);
    detector_.answered(kWatched, sent_at, now_);
    CPPUNIT_ASSERT(timeouts_ == 0 && !is_suspected_ && detector_.timeout(kWatched) == seconds(1));
  }

  void a_death_and_a_slow_start_teach_nothing() {
    pass(seconds(2));
    detector_.disconnected(kWatched);
    CPPUNIT_ASSERT(!detector_.round_trip(kWatched));
    detector_.connected(kWatched);
    const Duration sent_at = detector_.running_time(now_);
    pass(seconds(3));
    detector_.answered(kWatched, sent_at, now_);
    hear(seconds(1));
    CPPUNIT_ASSERT(detector_.timeout(kWatched) == seconds(1));
  }

 private:
  static constexpr ReplicaId kWatched{2};
  static constexpr ReplicaId kTalker{3};

  std::uint64_t bytes_from(ReplicaId peer) override {
    return peer == kWatched ? bytes_ : static_cast<std::uint64_t>(now_.ns);
  }
  void send_probe(ReplicaId /*peer*/) override { ++probes_; }
  void suspect(ReplicaId /*peer*/, bool is_suspected) override { is_suspected_ = is_suspected; }
  void time_out(ReplicaId /*peer*/, Duration /*timeout*/) override { ++timeouts_; }

  void pass(Duration time, std::uint64_t bytes_per_check = 0) {
    for (const TimePoint end = now_ + time; now_ < end; detector_.check(now_)) {
      now_ = now_ + FailureDetector::kCheckInterval;
      bytes_ += bytes_per_check;
    }
  }
  void hear(Duration time) { pass(time, 1); }
  void answer(ReplicaId peer, Duration round_trip) {
    const Duration sent_at = detector_.running_time(now_);
    hear(round_trip);
    detector_.answered(peer, sent_at, now_);
  }
  bool is_suspected_in_a_pause() {
    pass(milliseconds(400));
    const bool was_suspected = is_suspected_;
    hear(FailureDetector::kCheckInterval);
    return was_suspected;
  }

  FailureDetector detector_{*this};
  TimePoint now_;
  std::uint64_t bytes_ = 0;
  int probes_ = 0;
  int timeouts_ = 0;
  bool is_suspected_ = false;
};

CPPUNIT_TEST_SUITE_REGISTRATION(FailureDetectorTest);

}  // namespace
}  // namespace rkv::peers
