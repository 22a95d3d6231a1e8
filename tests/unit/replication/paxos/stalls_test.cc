#include <cppunit/extensions/HelperMacros.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "paxos_fixture.h"

namespace rkv::paxos {
namespace {

// A replica whose disk stalls, or whose process is paused.
class StallsTest : public PaxosFixture {
  CPPUNIT_TEST_SUITE(StallsTest);
  CPPUNIT_TEST(a_leader_serves_through_a_stall_of_its_disk_and_leaves_after_a_long_one);
  CPPUNIT_TEST(a_paused_leader_leads_on_without_a_lease_until_a_majority_answers);
  CPPUNIT_TEST(a_paused_leader_does_not_upset_the_election_of_another);
  CPPUNIT_TEST(a_paused_follower_does_not_wait_for_a_leader_that_is_gone);
  CPPUNIT_TEST_SUITE_END();

 public:
  void setUp() override {
    PaxosFixture::setUp();
    connect();
  }

  void a_leader_serves_through_a_stall_of_its_disk_and_leaves_after_a_long_one() {
    lead();
    propose("a");
    run_with_followers(seconds(3));
    propose("b");
    run_with_followers(options_.heartbeat);
    CPPUNIT_ASSERT_EQUAL(std::size_t{2}, finished_.size());
    CPPUNIT_ASSERT(finished_[0].ok() && finished_[1].ok());
    CPPUNIT_ASSERT(paxos_->view().leading);
    run_with_followers(options_.disk_stall_max);
    CPPUNIT_ASSERT_EQUAL(std::string("its own disk stalls"), paxos_->view().stepped_down_because);
  }

  void a_paused_leader_leads_on_without_a_lease_until_a_majority_answers() {
    lead();
    for (int round = 0; round < 2; ++round) {
      pause();
      CPPUNIT_ASSERT(paxos_->view().leading);
      CPPUNIT_ASSERT(paxos_->view().lease_until < now_);
      run_with_followers(options_.heartbeat);
      CPPUNIT_ASSERT(paxos_->view().lease_until > now_);
    }
  }

  void a_paused_leader_does_not_upset_the_election_of_another() {
    lead();
    pause();
    answer(kAccept, kSecond, make<Accepted>({0, kHigher, 0}));
    CPPUNIT_ASSERT(!paxos_->view().leading);
    CPPUNIT_ASSERT(paxos_->next_tick() >= now_ + options_.election_min);
  }

  void a_paused_follower_does_not_wait_for_a_leader_that_is_gone() {
    accept(kTheirs, 1, {});
    step(protocol::PeerDown{kSecond, "connection refused"});
    pause();
    CPPUNIT_ASSERT_EQUAL(std::size_t{2}, count(kPreVote));
  }

 private:
  void pause() {
    now_ = now_ + milliseconds(500);
    tick();
  }
  // Both followers take every Accept at once. This replica's disk finishes nothing.
  void run_with_followers(Duration time) {
    for (const TimePoint end = now_ + time; now_ < end && paxos_->view().leading;) {
      now_ = now_ + options_.heartbeat;
      tick();
      for (const protocol::Send& send : std::exchange(sent_, {})) {
        if (send.message->tag() != kAccept) continue;
        const Accept& sent = as<Accept>(*send.message);
        const auto taken = static_cast<std::uint32_t>(sent.values.size());
        step(protocol::Answer{send.to, send.call,
                              make<Accepted>({taken, sent.ballot, paxos_->view().applied})});
      }
    }
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(StallsTest);

}  // namespace
}  // namespace rkv::paxos
