#include <cstddef>
#include <string>

#include "paxos_fixture.h"

namespace rkv::paxos {
namespace {

// What begins and ends an election among peers that are up, however slow they are.
class ElectionsTest : public PaxosFixture {
  CPPUNIT_TEST_SUITE(ElectionsTest);
  CPPUNIT_TEST(a_silent_leader_gets_one_inquiry_and_keeps_its_follower);
  CPPUNIT_TEST(a_leader_that_has_stepped_down_is_replaced_in_the_usual_time);
  CPPUNIT_TEST(the_last_leader_is_asked_to_promise_after_a_refusal);
  CPPUNIT_TEST(a_voter_with_a_lease_is_asked_again_before_the_last_leader);
  CPPUNIT_TEST(the_last_leader_is_asked_last_although_it_has_preempted_the_next);
  CPPUNIT_TEST(the_last_leader_is_asked_to_promise_if_the_others_are_slow);
  CPPUNIT_TEST(the_last_leader_is_asked_at_once_if_the_others_are_too_few);
  CPPUNIT_TEST(a_leader_that_answers_only_inquiries_is_left);
  CPPUNIT_TEST(a_suspicion_permits_a_pre_vote_and_nothing_else);
  CPPUNIT_TEST(late_pre_votes_and_promises_count);
  CPPUNIT_TEST(a_campaign_ends_when_too_few_voters_are_left);
  CPPUNIT_TEST(nobody_waits_for_a_candidate_whose_disk_stalls);
  CPPUNIT_TEST(a_voter_waits_for_its_candidate_until_that_is_down);
  CPPUNIT_TEST(a_replica_without_room_waits_for_a_slow_candidate);
  CPPUNIT_TEST(a_leader_stays_while_a_majority_is_up);
  CPPUNIT_TEST(a_new_leader_fetches_until_all_were_asked_in_vain);
  CPPUNIT_TEST(a_new_leader_casts_the_votes_that_did_not_fit_at_first);
  CPPUNIT_TEST(calls_to_the_old_leader_go_to_the_new_one_at_once);
  CPPUNIT_TEST(a_fetch_leaves_a_source_that_is_down);
  CPPUNIT_TEST(a_read_ends_in_time_at_a_follower);
  CPPUNIT_TEST(a_read_ends_in_time_at_a_leader_without_a_lease);
  CPPUNIT_TEST_SUITE_END();

 public:
  void setUp() override {
    PaxosFixture::setUp();
    connect();
  }

  void a_silent_leader_gets_one_inquiry_and_keeps_its_follower() {
    accept(kTheirs, 1, {});
    pass(seconds(30));
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, sent_.size());
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, count(kSubmit));
    CPPUNIT_ASSERT(paxos_->role().leader == kSecond);
    CPPUNIT_ASSERT(!grants(kHigher));
    CPPUNIT_ASSERT(grants({kHigher.round, kSecond}));
  }

  void a_leader_that_has_stepped_down_is_replaced_in_the_usual_time() {
    accept(kTheirs, 1, {});
    pass(options_.election_min / 2);
    answer_inquiry(kNone);
    pass(options_.election_max - options_.election_min / 2);
    CPPUNIT_ASSERT(paxos_->role().campaign_reason.starts_with("replica 2 has given up"));
  }

  void the_last_leader_is_asked_to_promise_after_a_refusal() {
    campaign_after_leader_gave_up();
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, count(kPrepare));
    answer(kPrepare, kThird, make<Promise>({false, kNone, 0, 0, {}}));  // its acceptor is stopped
    grant(kSecond);
    CPPUNIT_ASSERT(paxos_->view().serving);
  }

  void a_voter_with_a_lease_is_asked_again_before_the_last_leader() {
    campaign_after_leader_gave_up();
    answer(kPrepare, kThird, make<Promise>({false, kTheirs, 0, 0, {}}));
    CPPUNIT_ASSERT_EQUAL(std::size_t{0}, count(kPrepare));
    pass(options_.election_max);
    answer(kPrepare, kThird, make<Promise>({false, kTheirs, 0, 0, {}}));
    CPPUNIT_ASSERT_EQUAL(std::size_t{0}, count(kPrepare));
    now_ = now_ + options_.election_max * 2;
    tick();
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, count(kPrepare));
    answer(kPrepare, kThird, make<Promise>({false, kTheirs, 0, 0, {}}));
    grant(kSecond);
    CPPUNIT_ASSERT(paxos_->view().serving);
  }

  void the_last_leader_is_asked_last_although_it_has_preempted_the_next() {
    campaign_after_leader_gave_up();
    grant(kThird);
    agree(kThird);  // the late answer to the first pre-vote
    answer(kAccept, kSecond, make<Accepted>({0, {kHigher.round, kSecond}, 0}));
    tick();
    agree(kThird);
    sync();
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, count(kPrepare));
    grant(kThird);
    CPPUNIT_ASSERT(paxos_->view().serving);
  }

  void the_last_leader_is_asked_to_promise_if_the_others_are_slow() {
    campaign_after_leader_gave_up();
    pass(options_.election_max * 2);
    grant(kSecond);
    CPPUNIT_ASSERT(paxos_->view().serving);
  }

  void the_last_leader_is_asked_at_once_if_the_others_are_too_few() {
    step(protocol::PeerSuspected{kThird, true});
    campaign_after_leader_gave_up();
    grant(kSecond);
    CPPUNIT_ASSERT(paxos_->view().serving);
  }

  void a_leader_that_answers_only_inquiries_is_left() {
    accept(kTheirs, 1, {});
    for (int second = 0; second < 6; ++second) {
      pass(seconds(1));
      CPPUNIT_ASSERT_EQUAL(std::size_t{0}, count(kPreVote));
      answer_inquiry(kTheirs);
    }
    CPPUNIT_ASSERT(grants(kHigher));
  }

  void a_suspicion_permits_a_pre_vote_and_nothing_else() {
    accept(kTheirs, 1, {});
    step(protocol::PeerSuspected{kSecond, true});
    pass(options_.lease - milliseconds(1));
    CPPUNIT_ASSERT_EQUAL(std::size_t{0}, count(kPreVote));
    pass(options_.election_min);
    CPPUNIT_ASSERT(count(kPreVote) > 0 && grants(kHigher));
    CPPUNIT_ASSERT(paxos_->role().leader == kSecond);
    step(protocol::PeerSuspected{kSecond, false});
    agree(kThird);
    CPPUNIT_ASSERT_EQUAL(std::size_t{0}, count(kPrepare));
  }

  void late_pre_votes_and_promises_count() {
    pass(seconds(30));
    agree(kSecond);
    pass(seconds(3));
    sync();
    pass(seconds(30));
    CPPUNIT_ASSERT_EQUAL(std::size_t{2}, count(kPrepare));
    CPPUNIT_ASSERT(!grants(kHigher));
    CPPUNIT_ASSERT(inquire() == paxos_->view().promised);
    grant(kSecond);
    CPPUNIT_ASSERT(paxos_->view().serving);
  }

  void a_campaign_ends_when_too_few_voters_are_left() {
    campaign();
    sent_.erase(sent_.begin());  // the pre-vote without an answer
    answer(kPrepare, kSecond, make<Promise>({false, kNone, 0, 0, {}}));
    pass(seconds(1));
    CPPUNIT_ASSERT_EQUAL(std::size_t{2}, count(kPrepare));  // the second replica is asked again
    CPPUNIT_ASSERT_EQUAL(std::size_t{0}, count(kPreVote));
    step(protocol::PeerDown{kThird, "down"});
    CPPUNIT_ASSERT(inquire() == kNone);
    pass(options_.election_max);
    CPPUNIT_ASSERT(count(kPreVote) > 0);
  }

  void nobody_waits_for_a_candidate_whose_disk_stalls() {
    pass(options_.election_max);
    agree(kSecond);
    pass(options_.disk_stall_max);
    CPPUNIT_ASSERT(inquire() != kNone);
    pass(milliseconds(1));
    CPPUNIT_ASSERT(inquire() == kNone);
  }

  void a_voter_waits_for_its_candidate_until_that_is_down() {
    CPPUNIT_ASSERT(ask<Promise>(kSecond, make<Prepare>({kTheirs})).granted);
    for (int second = 0; second < 30; ++second) {
      pass(seconds(1));
      answer_inquiry(kTheirs);
    }
    CPPUNIT_ASSERT(count(kPreVote) == 0 && !grants(kHigher));
    step(protocol::PeerDown{kSecond, "replica 2 is down"});
    pass(options_.election_min);
    CPPUNIT_ASSERT(paxos_->role().campaign_reason == "replica 2 is down");
  }

  void a_replica_without_room_waits_for_a_slow_candidate() {
    step(protocol::LogRoom{false});
    pass(options_.election_max);
    agree(kThird);
    answer(kPreVote, kSecond, make<PreVoteAnswer>({false, kTheirs, 0, 0}));
    CPPUNIT_ASSERT_EQUAL(std::size_t{0}, count(kPrepare));
    sent_.clear();
    pass(seconds(30));
    CPPUNIT_ASSERT_EQUAL(std::size_t{0}, count(kPreVote));
  }

  void a_leader_stays_while_a_majority_is_up() {
    lead();
    step(protocol::PeerDown{kThird, "down"});
    step(protocol::PeerSuspected{kSecond, true});
    pass(seconds(30));
    CPPUNIT_ASSERT(paxos_->view().leading && inquire() == paxos_->view().ballot);
    CPPUNIT_ASSERT(inquire(kThird) == kNone);
    step(protocol::PeerDown{kSecond, "down"});
    CPPUNIT_ASSERT_EQUAL(std::string("no majority answers"), paxos_->view().stepped_down_because);
  }

  void a_new_leader_fetches_until_all_were_asked_in_vain() {
    campaign();
    answer(kPrepare, kSecond, make<Promise>({true, paxos_->view().promised, 1, 0, {}}));
    for (const ReplicaId source : {kSecond, kThird}) {
      pass(seconds(30));
      CPPUNIT_ASSERT(paxos_->view().leading);
      answer(kFetch, source, make<Fetched>({1, {}, 0, 0}));
    }
    CPPUNIT_ASSERT(paxos_->view().stepped_down_because.starts_with("it cannot learn"));
  }

  void a_new_leader_casts_the_votes_that_did_not_fit_at_first() {
    options_.window_slots_max = 1;
    start({});
    connect();
    campaign();
    const Ballot ballot = paxos_->view().promised;
    answer(kPrepare, kSecond, make<Promise>({true, ballot, 0, 0, {{3, kTheirs, value_of("c")}}}));
    answer(kAccept, kSecond, make<Accepted>({3, ballot, 0}));
    sync();
    CPPUNIT_ASSERT_EQUAL(Slot{2}, paxos_->view().applied);
    sync();
    CPPUNIT_ASSERT(paxos_->view().serving);
  }

  void calls_to_the_old_leader_go_to_the_new_one_at_once() {
    accept(kTheirs, 2, {}, 1);
    for (std::size_t i = 0; i < options_.messages_in_flight_max; ++i) {
      propose("put");
      step(protocol::Read{++call_});
    }
    accept(kHigher, 1, {});
    answer(kFetch, kThird, make<Fetched>({1, {value_of("missed")}, 1, 0}));
    answer(kSubmit, kThird, make<Submitted>({8, kHigher, {}}));
    answer(kReadIndex, kThird, make<ReadIndexAnswer>({true, 1}));
    answer(kReadIndex, kSecond, make<ReadIndexAnswer>({true, 0}));  // too late
    CPPUNIT_ASSERT_EQUAL(options_.messages_in_flight_max, reads_.size());
  }

  void a_fetch_leaves_a_source_that_is_down() {
    accept(kTheirs, 2, {}, 1);
    step(protocol::PeerDown{kSecond, "it hangs"});
    answer(kFetch, kThird, make<Fetched>({1, {value_of("missed")}, 1, 0}));
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, applied_.size());
  }

  void a_read_ends_in_time_at_a_follower() {
    accept(kTheirs, 1, {});
    expect_read_to_time_out();
  }

  void a_read_ends_in_time_at_a_leader_without_a_lease() {
    lead();
    pass(options_.lease);
    expect_read_to_time_out();
  }

 private:
  void agree(ReplicaId voter) { answer(kPreVote, voter, make<PreVoteAnswer>({true, kNone, 0, 0})); }
  void answer_inquiry(const Ballot& held) {
    answer(kSubmit, kSecond, make<Submitted>({0, held, {}}));
  }
  void campaign_after_leader_gave_up() {
    accept(kTheirs, 1, {});
    pass(options_.election_min / 2);
    answer_inquiry(kNone);
    pass(options_.election_max);
    agree(kSecond);
    sync();
  }
  Ballot inquire(ReplicaId from = kSecond) { return ask<Submitted>(from, make<Submit>({})).ballot; }
  void expect_read_to_time_out() {
    step(protocol::Read{++call_});
    pass(options_.request_timeout - milliseconds(1));
    CPPUNIT_ASSERT(reads_.empty());
    pass(options_.election_max);
    CPPUNIT_ASSERT(reads_.at(0).code() == StatusCode::kUnavailable);
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(ElectionsTest);

}  // namespace
}  // namespace rkv::paxos
