#include "rkv/trace/trace_order.h"

#include <cppunit/extensions/HelperMacros.h>

#include <algorithm>
#include <string>

#include "base/random.h"
#include "rkv/trace/trace_plot.h"
#include "rkv/trace/trace_time.h"

namespace rkv::cli {

class TraceOrderTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(TraceOrderTest);
  CPPUNIT_TEST(messages_correct_a_clock_that_is_minutes_off);
  CPPUNIT_TEST(a_fast_clock_does_not_change_the_order);
  CPPUNIT_TEST(a_replica_without_steps_is_waited_for);
  CPPUNIT_TEST(a_missing_reply_names_what_is_awaited);
  CPPUNIT_TEST(a_learner_does_not_wait_for_its_own_vote);
  CPPUNIT_TEST(any_steps_make_a_report);
  CPPUNIT_TEST(a_picture_has_a_limit);
  CPPUNIT_TEST_SUITE_END();

 public:
  void messages_correct_a_clock_that_is_minutes_off() {
    for (const std::int64_t error_s : {-300, 0, 300}) {
      const auto steps = in_causal_order({coordinator(), participant(seconds(error_s))});
      CPPUNIT_ASSERT_EQUAL(std::string("11222211"), replicas_in(steps));
      CPPUNIT_ASSERT_EQUAL(std::string("took 100 ms, of which 90.0 ms on the disk of replica 2"),
                           summarize_command(steps, {}).line);
    }
  }

  void a_fast_clock_does_not_change_the_order() {
    TracePart fast = participant({});
    for (TraceStep& each : fast.steps) each.time = each.time * 3;
    CPPUNIT_ASSERT_EQUAL(std::string("11222211"),
                         replicas_in(in_causal_order({fast, coordinator()})));
  }

  void a_replica_without_steps_is_waited_for() {
    CPPUNIT_ASSERT_EQUAL(std::string("took 100 ms, of which 98.0 ms waiting for replica 2"),
                         summarize_command(in_causal_order({coordinator()}), {}).line);
  }

  void a_missing_reply_names_what_is_awaited() {
    TracePart waiting = coordinator();
    waiting.steps.resize(2);
    CPPUNIT_ASSERT_EQUAL(
        std::string("no reply after 500 ms, of which 499 ms waiting for replica 2"),
        summarize_command(in_causal_order({waiting}), milliseconds(500)).line);
  }

  void a_learner_does_not_wait_for_its_own_vote() {
    TracePart learner{{1},
                      {},
                      {step(0, kCall), step(1, kWrite), step(97, kRequestReceived, 2),
                       step(98, kSync), step(99, kApply), step(100, kReply)}};
    learner.steps[4].slot = 7;
    CPPUNIT_ASSERT_EQUAL(std::string("waiting for replica 2"),
                         summarize_command(in_causal_order({learner}), {}).shares.front().where);
  }

  // The steps come from servers, so even a cycle of messages must do no harm.
  void any_steps_make_a_report() {
    Random random(1);
    const auto below = [&random](std::uint32_t end) {
      return static_cast<std::uint32_t>(random.next() % end);
    };
    for (int round = 0; round < 2000; ++round) {
      std::vector<TracePart> parts = {{{1}, {}}, {{2}, {}}};
      for (int i = 0; i < 12; ++i) {
        TraceStep any = step(below(50), static_cast<TraceStep::Kind>(below(11)), below(4));
        any.category = static_cast<TraceStep::Category>(below(5));
        any.slot = below(2);
        parts[below(2)].steps.push_back(any);
      }
      const std::vector<OrderedStep> steps = in_causal_order(parts);
      CPPUNIT_ASSERT(steps.size() == 12 && std::ranges::is_sorted(steps, {}, &OrderedStep::time));
      const TimeSummary time = summarize_command(steps, milliseconds(below(99)));
      Duration sum;
      for (const TimeShare& each : time.shares) sum = sum + each.time;
      CPPUNIT_ASSERT_EQUAL(time.total.ns, sum.ns);
      CPPUNIT_ASSERT(trace_plot({"paxos", {{{1}}, {{2}}}, steps, time}).ends_with("</svg>\n"));
    }
  }

  void a_picture_has_a_limit() {
    TraceReport report{"paxos", {{{1}}}, {kPlottedStepsMax, {step(0, kLocal), {1}}}, {}};
    CPPUNIT_ASSERT(trace_plot(report).find("not drawn") == std::string::npos);
    report.lines.push_back(report.lines.back());
    CPPUNIT_ASSERT(trace_plot(report).find("not drawn: 1 later step") != std::string::npos);
  }

 private:
  using enum TraceStep::Kind;

  static TraceStep step(std::int64_t time_ms, TraceStep::Kind kind, std::uint32_t peer = 0) {
    return {milliseconds(time_ms), kind, {}, {peer}};
  }
  static TracePart coordinator() {
    return {{1},
            {},
            {step(0, kCall), step(1, kRequestSent, 2), step(99, kAnswerReceived, 2),
             step(100, kReply)}};
  }
  static TracePart participant(Duration began_at) {
    return {
        {2},
        began_at,
        {step(3, kRequestReceived, 1), step(4, kWrite), step(94, kSync), step(95, kAnswerSent, 1)}};
  }
  static std::string replicas_in(const std::vector<OrderedStep>& steps) {
    std::string replicas;
    for (const OrderedStep& each : steps) replicas += std::to_string(each.replica.value);
    return replicas;
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(TraceOrderTest);

}  // namespace rkv::cli
