#include "replication/paxos/census.h"

#include <cppunit/extensions/HelperMacros.h>

#include "paxos_fixture.h"

namespace rkv::paxos {
namespace {

// A follower that has learned and saved four values, and wants to keep one byte.
class CensusTest : public PaxosFixture {
  CPPUNIT_TEST_SUITE(CensusTest);
  CPPUNIT_TEST(it_drops_what_all_have_learned_one_round_later);
  CPPUNIT_TEST(a_member_without_an_answer_may_need_everything);
  CPPUNIT_TEST(a_member_that_has_forgotten_dropped_values_gets_them_from_the_log);
  CPPUNIT_TEST(it_stops_asking_when_little_is_left);
  CPPUNIT_TEST_SUITE_END();

 public:
  void setUp() override {
    PaxosFixture::setUp();
    options_.always_kept_bytes = 1;
    start({});
    accept(kTheirs, 1, {"a", "b", "c", "d"}, 4);
    step(protocol::StateSaved{4});
  }

  void it_drops_what_all_have_learned_one_round_later() {
    reports(kSecond, 4);
    reports(kThird, 2);
    CPPUNIT_ASSERT_EQUAL(Slot{0}, paxos_->view().truncated);
    next_round();
    CPPUNIT_ASSERT_EQUAL(Slot{2}, paxos_->view().truncated);
    CPPUNIT_ASSERT_EQUAL(std::size_t{2}, ask<Fetched>(kThird, make<Fetch>({3})).values.size());
  }

  void a_member_without_an_answer_may_need_everything() {
    reports(kSecond, 4);
    step(protocol::SendFailed{kThird, sent_.back().call, false, "connection refused"});
    next_round();
    CPPUNIT_ASSERT_EQUAL(Slot{0}, paxos_->view().truncated);
  }

  void a_member_that_has_forgotten_dropped_values_gets_them_from_the_log() {
    reports(kSecond, 4);
    reports(kThird, 4);
    next_round();
    step(protocol::Request{kThird, ++call_, make<Fetch>({1})});
    step(protocol::LogRead{{log_.records.at(0)}});
    CPPUNIT_ASSERT_EQUAL(std::string("a"), text_of(as<Fetched>(*answers_.back()).values.at(0)));
  }

  void it_stops_asking_when_little_is_left() {
    reports(kSecond, 4);
    reports(kThird, 4);
    next_round();
    CPPUNIT_ASSERT_EQUAL(Slot{3}, paxos_->view().truncated);
    sent_.clear();
    next_round();
    CPPUNIT_ASSERT_EQUAL(std::size_t{0}, count(kFetch));
  }

 private:
  void reports(ReplicaId member, Slot learned) {
    answer(kFetch, member, make<Fetched>({kSlotMax, {}, learned, 0}));
  }
  void next_round() {
    now_ = now_ + options_.census_interval;
    accept(kTheirs, 5, {}, 4);
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(CensusTest);

}  // namespace
}  // namespace rkv::paxos
