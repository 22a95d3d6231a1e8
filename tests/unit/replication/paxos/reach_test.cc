// A replica that can call the others, while they cannot call it.

#include "paxos_fixture.h"

namespace rkv::paxos {
namespace {

class ReachTest : public PaxosFixture {
  CPPUNIT_TEST_SUITE(ReachTest);
  CPPUNIT_TEST(a_leader_that_cannot_be_called_is_refused_until_it_can);
  CPPUNIT_TEST(a_leader_that_is_needed_for_a_majority_is_followed);
  CPPUNIT_TEST(a_refused_leader_hears_of_a_higher_ballot);
  CPPUNIT_TEST(a_candidate_is_refused_while_another_one_may_win);
  CPPUNIT_TEST(a_leader_whose_followers_cannot_catch_up_makes_way);
  CPPUNIT_TEST(values_on_a_slow_link_cause_no_election);
  CPPUNIT_TEST(slow_disks_cause_no_election);
  CPPUNIT_TEST(followers_that_catch_up_slowly_cause_no_election);
  CPPUNIT_TEST(a_leader_stays_if_the_others_could_elect_none);
  CPPUNIT_TEST_SUITE_END();

 public:
  void a_leader_that_cannot_be_called_is_refused_until_it_can() {
    lose_second();
    now_ = now_ + (options_.unreachable_max - milliseconds(1));
    CPPUNIT_ASSERT(accept(kTheirs, 1, {}).promised == kTheirs);
    step(protocol::PeerDown{kSecond, "another reason"});
    now_ = now_ + milliseconds(1);
    const Accepted& refused = accept(kTheirs, 1, {"one"});
    CPPUNIT_ASSERT(refused.promised == kNone && refused.taken == 0);
    // Its heartbeats do not keep this replica from a campaign.
    now_ = now_ + options_.election_max;
    accept(kTheirs, 1, {});
    tick();
    CPPUNIT_ASSERT_EQUAL(std::size_t{2}, count(kPreVote));
    now_ = now_ + options_.leaderless_max;
    accept(kTheirs, 1, {});
    propose("put");
    CPPUNIT_ASSERT(finished_.at(0).reason().starts_with("the leader, replica 2, cannot be called"));
    step(protocol::PeerUp{kSecond});
    CPPUNIT_ASSERT_EQUAL(1U, accept(kTheirs, 1, {"one"}).taken);
  }

  void a_leader_that_is_needed_for_a_majority_is_followed() {
    lose_second();
    now_ = now_ + options_.unreachable_max;
    step(protocol::PeerDown{kThird, "down"});
    CPPUNIT_ASSERT(grants(kTheirs));
    CPPUNIT_ASSERT_EQUAL(1U, accept(kTheirs, 1, {"one"}).taken);
  }

  void a_refused_leader_hears_of_a_higher_ballot() {
    lose_second();
    now_ = now_ + options_.unreachable_max;
    accept(kHigher, 1, {});
    CPPUNIT_ASSERT(accept(kTheirs, 1, {}).promised == kHigher);
  }

  void a_candidate_is_refused_while_another_one_may_win() {
    lose_second();
    now_ = now_ + seconds(60);
    accept(Ballot{1, kThird}, 1, {});
    pass(options_.lease);
    answer(kSubmit, kThird, make<Submitted>({0, kNone, {}}));  // it has stepped down
    CPPUNIT_ASSERT(!grants(kTheirs));
    CPPUNIT_ASSERT(grants(kHigher));
    const Duration six_elections = options_.election_max * 6;
    now_ = now_ + six_elections;  // nobody has won
    CPPUNIT_ASSERT(grants(kTheirs));
    now_ = now_ + six_elections * 4;
    CPPUNIT_ASSERT(accept(kTheirs, 1, {}).promised == kTheirs);
    now_ = now_ + six_elections;
    CPPUNIT_ASSERT(accept(kTheirs, 1, {}).promised == kNone);
  }

  void a_leader_whose_followers_cannot_catch_up_makes_way() {
    choose(1);
    answer_heartbeats(options_.unchosen_max * 2, 0);  // no proposal waits
    propose("waits");
    sync();
    refuse_values({kSecond, kThird});
    answer_heartbeats(options_.unchosen_max, 0);
    CPPUNIT_ASSERT(paxos_->view().leading);
    answer_heartbeats(options_.heartbeat, 0);
    CPPUNIT_ASSERT(paxos_->view().stepped_down_because.starts_with("nothing gets chosen"));
    pass(options_.election_max * 5);
    CPPUNIT_ASSERT_EQUAL(std::size_t{0}, count(kPreVote));
  }

  void values_on_a_slow_link_cause_no_election() {
    choose(1);
    propose("is on its way");
    sync();
    const protocol::Send slow = sent_.back();
    answer_heartbeats(options_.unchosen_max * 3, 0);
    step(protocol::Answer{slow.to, slow.call, make<Accepted>({1, paxos_->view().ballot, 0})});
    CPPUNIT_ASSERT_EQUAL(Slot{2}, paxos_->view().chosen);
    CPPUNIT_ASSERT(paxos_->view().leading);
  }

  void slow_disks_cause_no_election() {
    choose(1);
    propose("waits");
    sync();
    answer_heartbeats(options_.unchosen_max * 3, 1);
    CPPUNIT_ASSERT(paxos_->view().leading);
  }

  void followers_that_catch_up_slowly_cause_no_election() {
    choose(4);
    propose("waits");
    sync();
    refuse_values({kSecond, kThird});
    for (Slot learned = 1; learned <= 3; ++learned) {
      answer_heartbeats(options_.unchosen_max / 2, learned);
    }
    CPPUNIT_ASSERT(paxos_->view().leading);
  }

  void a_leader_stays_if_the_others_could_elect_none() {
    choose(1);
    step(protocol::PeerDown{kThird, "down"});
    propose("waits");
    sync();
    refuse_values({kSecond});
    answer_heartbeats(options_.unchosen_max * 2, 0, {kSecond});
    CPPUNIT_ASSERT(paxos_->view().leading);
  }

 private:
  void lose_second() {
    connect();
    step(protocol::PeerDown{kSecond, "down"});
  }

  // Leads, and has this many slots chosen. No follower has learned them.
  void choose(Slot slots) {
    lead();
    for (Slot slot = 1; slot <= slots; ++slot) {
      sent_.clear();
      propose("chosen");
      sync();
      answer(kAccept, kSecond, make<Accepted>({1, paxos_->view().ballot, 0}));
    }
    CPPUNIT_ASSERT_EQUAL(slots, paxos_->view().chosen);
  }

  void refuse_values(const std::vector<ReplicaId>& followers) {
    std::erase_if(sent_, [](const protocol::Send& send) {
      return send.message->tag() != kAccept || as<Accept>(*send.message).values.empty();
    });
    for (const ReplicaId follower : followers)
      answer(kAccept, follower, make<Accepted>({0, paxos_->view().ballot, 0}));
  }

  // Lets time pass. These followers answer heartbeats, and nothing else.
  void answer_heartbeats(Duration duration, Slot learned,
                         const std::vector<ReplicaId>& followers = {kSecond, kThird}) {
    const TimePoint end = now_ + duration;
    while (now_ < end) {
      now_ = now_ + options_.heartbeat;
      sent_.clear();
      tick();
      if (!paxos_->view().leading) return;
      std::erase_if(sent_, [](const protocol::Send& send) {
        return send.message->urgency() != protocol::Urgency::kUrgent;
      });
      for (const ReplicaId follower : followers) {
        answer(kAccept, follower, make<Accepted>({0, paxos_->view().ballot, learned}));
      }
    }
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(ReachTest);

}  // namespace
}  // namespace rkv::paxos
