// Disks that are nearly full: which writes a leader proposes, and which votes an acceptor gives.

#include "paxos_fixture.h"

namespace rkv::paxos {
namespace {

class FullDiskTest : public PaxosFixture {
  CPPUNIT_TEST_SUITE(FullDiskTest);
  CPPUNIT_TEST(an_acceptor_votes_for_every_value_until_it_has_room_for_none);
  CPPUNIT_TEST(a_follower_fetches_only_what_its_log_has_room_for);
  CPPUNIT_TEST(a_leader_needs_a_majority_with_room);
  CPPUNIT_TEST(deletes_do_not_wait_behind_puts);
  CPPUNIT_TEST(refusals_of_two_leaders_are_not_added_up);
  CPPUNIT_TEST_SUITE_END();

 public:
  void setUp() override {
    PaxosFixture::setUp();
    options_.frees_space = [](std::string_view command) { return command.starts_with("del"); };
    start({});
    now_ = now_ + options_.lease;
  }

  // Otherwise a new leader could not finish what earlier ones have begun, and never serve.
  void an_acceptor_votes_for_every_value_until_it_has_room_for_none() {
    step(protocol::LogRoom{false, true});
    CPPUNIT_ASSERT_EQUAL(2U, accept(kTheirs, 1, {"put", "del"}).taken);
    step(protocol::LogRoom{false, false});
    CPPUNIT_ASSERT_EQUAL(0U, accept(kTheirs, 3, {"put"}).taken);
  }

  void a_follower_fetches_only_what_its_log_has_room_for() {
    protocol::LogRoom room{false, false};
    room.has_room_to_catch_up = false;
    step(room);
    accept(kTheirs, 5, {}, 4);
    CPPUNIT_ASSERT_EQUAL(std::size_t{0}, count(kFetch));
    propose("put");
    CPPUNIT_ASSERT(finished_.at(0).reason().starts_with("this replica has no room to catch up"));
    room.has_room_to_catch_up = true;
    step(room);
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, count(kFetch));
  }

  void a_leader_needs_a_majority_with_room() {
    lead();
    step(protocol::PeerRoom{kSecond, false});
    propose("put 1");
    CPPUNIT_ASSERT(finished_.empty());  // replicas 1 and 3 have room
    step(protocol::PeerRoom{kThird, false});
    propose("put 2");
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, finished_.size());
    CPPUNIT_ASSERT_EQUAL(StatusCode::kUnavailable, finished_[0].code());
    CPPUNIT_ASSERT_EQUAL(std::string("the leader takes no writes now: no majority of the replicas "
                                     "has room for writes"),
                         finished_[0].reason());
    propose("del");
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, finished_.size());
    CPPUNIT_ASSERT(paxos_->view().leading);
  }

  // A leader has taken more writes of another replica than it may propose at once. Then the disks
  // get nearly full.
  void deletes_do_not_wait_behind_puts() {
    options_.window_slots_max = 1;
    start({});
    now_ = now_ + options_.lease;
    lead();
    const std::vector<Value> values{value_of("put 1"), value_of("put 2"), value_of("del")};
    CPPUNIT_ASSERT_EQUAL(3U, ask<Submitted>(kSecond, make<Submit>({values})).taken);
    step(protocol::LogRoom{false, true});
    const Slot first = paxos_->view().chosen + 1;
    answer(kAccept, kSecond, make<Accepted>({1, paxos_->view().ballot, first - 1}));
    sync();
    CPPUNIT_ASSERT_EQUAL(first, paxos_->view().chosen);
    CPPUNIT_ASSERT_EQUAL(std::string("del"), text_of(decode_record(log_.records.back())->value));
  }

  // Each new leader refuses writes until it has learned everything. Only a leader that goes on
  // refusing them makes a follower refuse them too.
  void refusals_of_two_leaders_are_not_added_up() {
    accept(kTheirs, 1, {});
    propose("put");
    answer(kSubmit, kSecond, make<Submitted>({0, kTheirs, "not yet"}));
    now_ = now_ + options_.leaderless_max;
    accept(kHigher, 1, {});
    answer(kSubmit, kThird, make<Submitted>({0, kHigher, "not yet"}));
    CPPUNIT_ASSERT(finished_.empty());
    now_ = now_ + options_.leaderless_max;
    accept(kHigher, 1, {});
    answer(kSubmit, kThird, make<Submitted>({0, kHigher, "the disk is nearly full"}));
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, finished_.size());
    CPPUNIT_ASSERT_EQUAL(StatusCode::kUnavailable, finished_[0].code());
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(FullDiskTest);

}  // namespace
}  // namespace rkv::paxos
