#include "rkv/trace/trace_order.h"

#include <cppunit/extensions/HelperMacros.h>

#include <kv.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/random.h"
#include "rkv/trace/trace_plot.h"
#include "rkv/trace/trace_time.h"
#include "rkv/trace/trace_tries.h"

namespace rkv::cli {

class TraceOrderTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(TraceOrderTest);
  CPPUNIT_TEST(messages_correct_a_clock_that_is_minutes_off);
  CPPUNIT_TEST(a_fast_clock_does_not_change_the_order);
  CPPUNIT_TEST(a_replica_without_steps_is_waited_for);
  CPPUNIT_TEST(a_missing_reply_names_what_is_awaited);
  CPPUNIT_TEST(a_learner_does_not_wait_for_its_own_vote);
  CPPUNIT_TEST(the_wait_for_a_hung_server_counts);
  CPPUNIT_TEST(a_server_that_hangs_within_a_sync_keeps_its_disk_unblamed);
  CPPUNIT_TEST(a_try_that_an_older_one_overtakes_does_not_count);
  CPPUNIT_TEST(the_check_of_other_servers_is_not_blamed_on_the_asked_one);
  CPPUNIT_TEST(busy_answers_and_their_pauses_are_shown);
  CPPUNIT_TEST(the_calls_tell_which_replica_a_name_stands_for);
  CPPUNIT_TEST(the_line_of_a_dead_replica_ends);
  CPPUNIT_TEST(any_steps_make_a_report);
  CPPUNIT_TEST(a_picture_has_a_limit);
  CPPUNIT_TEST_SUITE_END();

 public:
  void messages_correct_a_clock_that_is_minutes_off() {
    for (const std::int64_t error_s : {-300, 0, 300}) {
      const auto steps = in_causal_order({coordinator(), participant(seconds(error_s))});
      CPPUNIT_ASSERT_EQUAL(std::string("11222211"), replicas_in(steps));
      CPPUNIT_ASSERT_EQUAL(std::string("took 100 ms, of which 90.0 ms on the disk of replica 2"),
                           time_of({answered(1, 0, 100)}, steps).line);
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
                         time_of({answered(1, 0, 100)}, in_causal_order({coordinator()})).line);
  }

  void a_missing_reply_names_what_is_awaited() {
    TracePart waiting = coordinator();
    waiting.steps.resize(2);
    CPPUNIT_ASSERT_EQUAL(
        std::string("no reply after 500 ms, of which 499 ms waiting for replica 2"),
        time_of({unanswered(1, 0, 500)}, in_causal_order({waiting})).line);
  }

  void a_learner_does_not_wait_for_its_own_vote() {
    TracePart learner{{1},
                      {},
                      {step(0, kCall), step(1, kWrite), step(97, kRequestReceived, 2),
                       step(98, kSync), step(99, kApply), step(100, kReply)}};
    learner.steps[4].slot = 7;
    CPPUNIT_ASSERT_EQUAL(
        std::string("waiting for replica 2"),
        time_of({answered(1, 0, 100)}, in_causal_order({learner})).shares.front().where);
  }

  void the_wait_for_a_hung_server_counts() {
    TracePart second = coordinator();
    second.began_at = seconds(2);
    const auto steps = in_causal_order({second, participant(seconds(2))});
    const std::vector<TracedTry> tries = {unanswered(3, 0, 2101), answered(1, 2000, 2100)};
    CPPUNIT_ASSERT_EQUAL(std::string("took 2101 ms, of which 2001 ms waiting for replica 3"),
                         time_of(tries, steps).line);
    CPPUNIT_ASSERT_EQUAL(std::string("0 client -> 3 try;2101 client no-answer;"),
                         client_lines(tries, steps));
  }

  void a_server_that_hangs_within_a_sync_keeps_its_disk_unblamed() {
    const auto steps = in_causal_order(
        {{{1}, {}, {step(0, kCall), step(1, kWrite), step(2999, kSync), step(3000, kReply)}}});
    TracedTry slow = answered(1, 0, 3000);
    CPPUNIT_ASSERT_EQUAL(std::string("on the disk of replica 1"),
                         time_of({slow}, steps).shares.front().where);
    slow.was_silent = true;
    CPPUNIT_ASSERT_EQUAL(std::string("took 3000 ms, of which 3000 ms waiting for replica 1"),
                         time_of({slow}, steps).line);
  }

  void a_try_that_an_older_one_overtakes_does_not_count() {
    CPPUNIT_ASSERT_EQUAL(std::string("took 101 ms, of which 90.0 ms on the disk of replica 2"),
                         time_of({answered(1, 0, 100), unanswered(3, 20, 101)},
                                 in_causal_order({coordinator(), participant({})}))
                             .line);
  }

  void the_check_of_other_servers_is_not_blamed_on_the_asked_one() {
    TracedTry held = answered(1, 0, 1100);
    held.held = seconds(1);
    CPPUNIT_ASSERT_EQUAL(
        std::string("took 1100 ms, of which 1000 ms asking the other servers for their cluster"),
        time_of({held}, in_causal_order({coordinator()})).line);
  }

  void busy_answers_and_their_pauses_are_shown() {
    TracePart late = coordinator();
    late.began_at = milliseconds(500);
    const auto steps = in_causal_order({late});
    std::vector<TracedTry> tries = {answered(1, 0, 1), answered(1, 200, 201),
                                    answered(1, 500, 600)};
    tries[0].status = tries[1].status = {StatusCode::kBusy, "full"};
    CPPUNIT_ASSERT_EQUAL(
        std::string(
            "took 600 ms, of which 498 ms before retries and 98.0 ms waiting for replica 2"),
        time_of(tries, steps).line);
    CPPUNIT_ASSERT_EQUAL(std::string("0 client -> 1 try;1 1 -> client answer;200 client -> 1 try;"
                                     "201 1 -> client answer;"),
                         client_lines(tries, steps));
  }

  void the_calls_tell_which_replica_a_name_stands_for() {
    std::vector<TracedTry> tries = {unanswered(0, 0, 2100), answered(0, 2000, 2100)};
    tries[0].server = "hung:1";
    tries[0].was_silent = true;
    TracePart second = coordinator();
    second.began_at = seconds(2);
    std::vector<OrderedStep> steps = in_causal_order({second});
    CPPUNIT_ASSERT_EQUAL(std::string("waiting for hung:1"), time_of(tries, steps).shares[0].where);
    match_tries(tries, steps);
    CPPUNIT_ASSERT(!tries[0].call && tries[1].reply && tries[1].replica == ReplicaId{1});
  }

  // Replica 1 sends three messages to replica 2, and gets an answer to the first.
  void the_line_of_a_dead_replica_ends() {
    const std::vector<OrderedStep> lines =
        in_causal_order({{{1},
                          {},
                          {step(0, kRequestSent, 2), step(10, kAnswerReceived, 2),
                           step(20, kRequestSent, 2), step(90, kRequestSent, 2)}}});
    const auto marks = [&lines](std::vector<Absence> absences) {
      const std::string picture =
          trace_plot({"paxos", {{{1}}, {{2}, true, 0, {}, std::move(absences)}}, lines, {}});
      std::string found;
      for (const std::string mark : {"life", "cross", "lost"}) {
        const std::string wanted = "class=\"" + mark;
        for (auto at = picture.find(wanted); at != picture.npos; at = picture.find(wanted, at + 1))
          found += mark + " ";
      }
      return found;
    };
    CPPUNIT_ASSERT_EQUAL(std::string("life life life "), marks({}));
    CPPUNIT_ASSERT_EQUAL(std::string("life life life cross lost lost "),
                         marks({{milliseconds(-5), {}}}));
    CPPUNIT_ASSERT_EQUAL(std::string("life life life life cross lost "),
                         marks({{milliseconds(5), milliseconds(80)}}));
    CPPUNIT_ASSERT_EQUAL(std::string("life life life "), marks({{}}));  // only rkv misses it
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
      std::vector<TracedTry> tries;
      for (std::int64_t opened_ms = below(9); opened_ms < 60; opened_ms += below(30)) {
        tries.push_back(
            (below(2) == 0 ? answered : unanswered)(below(3), opened_ms, opened_ms + below(40)));
      }
      const TimeSummary time = time_of(tries, steps);
      Duration sum;
      for (const TimeShare& each : time.shares) sum = sum + each.time;
      CPPUNIT_ASSERT_EQUAL(time.total.ns, sum.ns);
      CPPUNIT_ASSERT(trace_plot({"paxos", {{{1}}, {{2}}}, steps, time}).ends_with("</svg>\n"));
    }
  }

  void a_picture_has_a_limit() {
    TraceReport report{"paxos", {{{1}}}, {kPlottedStepsMax, {step(0, kLocal), {1}}}, {}};
    CPPUNIT_ASSERT(!trace_plot(report).contains("not drawn"));
    report.lines.push_back(report.lines.back());
    CPPUNIT_ASSERT(trace_plot(report).contains("not drawn: 1 later step"));
  }

 private:
  using enum TraceStep::Kind;

  static TraceStep step(std::int64_t time_ms, TraceStep::Kind kind, std::uint32_t peer = 0) {
    return {milliseconds(time_ms), kind, {}, {peer}};
  }
  static TracedTry answered(std::uint32_t replica, std::int64_t from_ms, std::int64_t to_ms) {
    return {{.server = "kv:1", .procedure = PUT, .may_have_arrived = true, .is_answered = true},
            {replica},
            milliseconds(from_ms),
            milliseconds(to_ms)};
  }
  static TracedTry unanswered(std::uint32_t replica, std::int64_t from_ms, std::int64_t to_ms) {
    TracedTry it = answered(replica, from_ms, to_ms);
    it.is_answered = false;
    it.status = Status::unavailable("no answer");
    return it;
  }
  // The command returns when its last try has ended.
  static TimeSummary time_of(std::vector<TracedTry> tries, std::vector<OrderedStep> steps) {
    match_tries(tries, steps);
    return summarize_command(tries, steps, std::ranges::max(tries, {}, &TracedTry::ended).ended);
  }
  static std::string client_lines(std::vector<TracedTry> tries, std::vector<OrderedStep> steps) {
    match_tries(tries, steps);
    std::string lines;
    for (const OrderedStep& it : with_client_steps(steps, tries)) {
      if (it.replica != ReplicaId()) continue;
      lines +=
          std::to_string(it.time.ms()) + " " + ends_of(it, {}).to_string() + " " + it.name + ";";
    }
    return lines;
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
