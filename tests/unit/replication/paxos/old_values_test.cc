#include "replication/paxos/old_values.h"

#include <cppunit/extensions/HelperMacros.h>

#include "paxos_fixture.h"

namespace rkv::paxos {
namespace {

// A follower that has learned and saved four values, and keeps the last one in memory.
class OldValuesTest : public PaxosFixture {
  CPPUNIT_TEST_SUITE(OldValuesTest);
  CPPUNIT_TEST(a_fetch_below_the_memory_is_answered_from_the_log);
  CPPUNIT_TEST(the_log_is_not_read_twice_in_vain);
  CPPUNIT_TEST(fetches_wait_for_one_another_up_to_a_limit);
  CPPUNIT_TEST(a_learner_that_stops_meanwhile_sends_nothing);
  CPPUNIT_TEST(votes_below_a_received_state_are_not_read);
  CPPUNIT_TEST(a_replica_that_cannot_lead_tries_the_logs_first);
  CPPUNIT_TEST_SUITE_END();

 public:
  void setUp() override {
    PaxosFixture::setUp();
    options_.kept_slots = 1;
    start({});
    accept(kTheirs, 1, {"a", "b", "c", "d"}, 4);
    step(protocol::StateSaved{4});
    answers_.clear();
  }

  void a_fetch_below_the_memory_is_answered_from_the_log() {
    fetch(2);
    CPPUNIT_ASSERT(answers_.empty());
    const SettledWanted wanted = log_reads_.at(0);
    CPPUNIT_ASSERT(wanted.first == 2 && wanted.last == 3);
    CPPUNIT_ASSERT_EQUAL(Slot{9}, wanted.settled_by(encode_hard_state({kTheirs, 9, 5, 0})));
    step(protocol::LogRead{{log_.records.at(1), log_.records.at(2)}});
    const auto& fetched = as<Fetched>(*answers_.at(0));
    CPPUNIT_ASSERT(fetched.first == 2 && fetched.chosen == 4 && fetched.truncated < 2);
    CPPUNIT_ASSERT(fetched.values == (std::vector<Value>{value_of("b"), value_of("c")}));
  }

  void the_log_is_not_read_twice_in_vain() {
    fetch(2);
    step(protocol::LogRead{});
    CPPUNIT_ASSERT_EQUAL(Slot{2}, as<Fetched>(*answers_.at(0)).truncated);
    fetch(2);
    CPPUNIT_ASSERT(as<Fetched>(*answers_.at(1)).truncated >= 2);
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, log_reads_.size());
  }

  void fetches_wait_for_one_another_up_to_a_limit() {
    for (std::size_t i = 0; i <= OldValues::kWaitingMax; ++i) fetch(1);
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, log_reads_.size());
    const auto& not_now = as<Fetched>(*answers_.at(0));
    CPPUNIT_ASSERT(not_now.values.empty() && not_now.truncated == 0);
    step(protocol::LogRead{{log_.records.at(0)}});
    CPPUNIT_ASSERT_EQUAL(std::size_t{2}, log_reads_.size());
  }

  void a_learner_that_stops_meanwhile_sends_nothing() {
    fetch(1);
    stop("learner");
    step(protocol::LogRead{{log_.records.at(0)}});
    const auto& not_now = as<Fetched>(*answers_.at(0));
    CPPUNIT_ASSERT(not_now.values.empty() && not_now.truncated == 0);
  }

  void votes_below_a_received_state_are_not_read() {
    paxos_ = std::make_unique<Paxos>(options_);
    protocol::Recovery recovery{4, 2, log_};
    recovery.received = 4;
    protocol::Effects effects;
    paxos_->recover(std::move(recovery), now_, effects);
    fetch(4);
    CPPUNIT_ASSERT(log_reads_.empty());
    CPPUNIT_ASSERT_EQUAL(Slot{4}, as<Fetched>(*answers_.at(0)).truncated);
  }

  void a_replica_that_cannot_lead_tries_the_logs_first() {
    now_ = now_ + options_.election_max;
    tick();
    answer(kPreVote, kSecond, make<PreVoteAnswer>({true, kTheirs, 100, 90}));
    CPPUNIT_ASSERT_EQUAL(std::size_t{0}, count(kPrepare));
    CPPUNIT_ASSERT(!paxos_->role().needs_state);
    answer(kFetch, kSecond, make<Fetched>({5, {}, 100, 90}));
    now_ = now_ + seconds(1);
    tick();
    CPPUNIT_ASSERT(paxos_->role().needs_state);
  }

 private:
  void fetch(Slot first) { step(protocol::Request{kThird, ++call_, make<Fetch>({first})}); }
};

CPPUNIT_TEST_SUITE_REGISTRATION(OldValuesTest);

}  // namespace
}  // namespace rkv::paxos
