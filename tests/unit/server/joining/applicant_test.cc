#include "server/joining/applicant.h"

#include <cppunit/extensions/HelperMacros.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace rkv::joining {
namespace {

class ApplicantTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(ApplicantTest);
  CPPUNIT_TEST(empty_hosts_wait_for_init);
  CPPUNIT_TEST(it_joins_the_replicas_that_answer);
  CPPUNIT_TEST(it_joins_neither_of_two_clusters);
  CPPUNIT_TEST(init_founds_if_all_are_empty);
  CPPUNIT_TEST(init_needs_each_condition);
  CPPUNIT_TEST(a_failed_init_is_over);
  CPPUNIT_TEST(a_founder_that_has_asked_must_answer_for_two_minutes);
  CPPUNIT_TEST(one_founder_too_many_replaces_the_oldest);
  CPPUNIT_TEST_SUITE_END();

  using Answer = Applicant::Answer;
  using Kind = Applicant::Step::Kind;
  using Standing = HostStanding::Kind;

  static Answer empty(const std::string& name, std::uint8_t disk,
                      Standing kind = Standing::kEmpty) {
    return {name, HostStanding{kind, name, {{disk}}, {}, {}}};
  }
  static Answer replica(const std::string& name, std::uint8_t cluster, Position slot) {
    return {name, HostStanding{Standing::kReplica, "", {}, {{cluster}}, slot}};
  }
  static Answer silent(const std::string& name) { return {name, Status::unavailable("silence")}; }
  static void expect_in(const std::string& part, const std::string& text) {
    CPPUNIT_ASSERT_MESSAGE(text, text.contains(part));
  }

  // The applicant answers too.
  Applicant::Step round(bool is_told_to_found, std::vector<Answer> answers, TimePoint now = {}) {
    answers.push_back({"kv1", applicant_.greeted(applicant_.begin_round(is_told_to_found), now)});
    return applicant_.end_round(answers, now);
  }
  std::string why_not_founded(const std::vector<Answer>& answers, TimePoint now = {}) {
    const Applicant::Step step = round(true, answers, now);
    CPPUNIT_ASSERT_EQUAL(step.why_not_founded.empty(), step.kind == Kind::kFound);
    return step.why_not_founded;
  }

  void empty_hosts_wait_for_init() {
    CPPUNIT_ASSERT(round(false, {empty("kv2", 2)}).kind == Kind::kWait);
    const Applicant::Step step = round(false, {empty("kv2", 2), silent("kv3")});
    CPPUNIT_ASSERT(step.kind == Kind::kWait);
    for (const char* part : {"empty: kv1, kv2.", "kv3: silence.", "rkvd --init"}) {
      expect_in(part, step.why_waiting);
    }
  }

  void it_joins_the_replicas_that_answer() {
    const Applicant::Step step =
        round(false, {replica("kv4", 1, 4), silent("kv3"), replica("kv2", 1, 5)});
    CPPUNIT_ASSERT(step.kind == Kind::kJoin);
    CPPUNIT_ASSERT(step.replicas == std::vector<std::size_t>({2, 0}));
    CPPUNIT_ASSERT(step.cluster == ClusterId{{1}} && step.slot == 5);
  }

  void it_joins_neither_of_two_clusters() {
    const Applicant::Step step = round(false, {replica("kv2", 1, 1), replica("kv3", 2, 1)});
    CPPUNIT_ASSERT(step.kind == Kind::kWait && step.replicas.empty());
    expect_in("two clusters answer", step.why_waiting);
  }

  // kv2 has two addresses.
  void init_founds_if_all_are_empty() {
    const Applicant::Step step = round(true, {empty("kv2", 2), empty("kv2", 2), empty("kv3", 3)});
    CPPUNIT_ASSERT(step.kind == Kind::kFound);
    CPPUNIT_ASSERT(step.hosts == std::vector<std::string>({"kv1", "kv2", "kv3"}));
    CPPUNIT_ASSERT(applicant_.greeted({}, {}).kind == Standing::kFounding);
  }

  void init_needs_each_condition() {
    expect_in("kv2 has not answered", why_not_founded({silent("kv2")}));
    expect_in("kv2 has a replica", why_not_founded({silent("kv3"), replica("kv2", 1, 1)}));
    expect_in("kv2 has an --init", why_not_founded({empty("kv2", 2, Standing::kFounding)}));
    expect_in("two hosts have the --name kv2", why_not_founded({empty("kv2", 2), empty("kv2", 3)}));
    expect_in("two hosts have the --name kv1", why_not_founded({empty("kv1", 2)}));
    for (const Answer& other : {empty("kv2", 2), empty("kv1", 2)}) {
      applicant_.begin_round(true);
      expect_in("does not lead to this host", applicant_.end_round({other}, {}).why_not_founded);
    }
  }

  void a_failed_init_is_over() {
    CPPUNIT_ASSERT(round(true, {replica("kv2", 1, 1)}).kind == Kind::kJoin);
    CPPUNIT_ASSERT(applicant_.greeted({}, {}).kind == Standing::kEmpty);
    CPPUNIT_ASSERT(round(false, {}).kind == Kind::kWait);
  }

  void a_founder_that_has_asked_must_answer_for_two_minutes() {
    const TimePoint end = TimePoint() + Applicant::kFounderMemory;
    applicant_.greeted({"kv2"}, {});
    applicant_.greeted({"kv3"}, end);
    expect_in("kv2 has just had an --init", why_not_founded({empty("kv3", 3)}, {end.ns - 1}));
    CPPUNIT_ASSERT_EQUAL(std::string(), why_not_founded({empty("kv3", 3)}, end));
  }

  // Its own greeting takes a place too.
  void one_founder_too_many_replaces_the_oldest() {
    const TimePoint later = TimePoint() + seconds(1);
    applicant_.greeted({"oldest"}, {});
    std::vector<Answer> answers;
    const auto add_founder = [&] {
      const std::string name = "founder" + std::to_string(answers.size());
      applicant_.greeted({name}, later);
      answers.push_back(empty(name, 2));
    };
    while (answers.size() + 2 < Applicant::kFoundersMax) add_founder();
    expect_in("oldest has just had", why_not_founded(answers, later));
    add_founder();
    CPPUNIT_ASSERT_EQUAL(std::string(), why_not_founded(answers, later));
  }

  Applicant applicant_{"kv1", {{1}}};
};

CPPUNIT_TEST_SUITE_REGISTRATION(ApplicantTest);

}  // namespace
}  // namespace rkv::joining
