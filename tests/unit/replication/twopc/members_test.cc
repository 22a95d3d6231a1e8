#include <cppunit/extensions/HelperMacros.h>

#include <optional>
#include <string>
#include <vector>

#include "driver.h"

namespace rkv::twopc {
namespace {

using Words = std::vector<std::string>;

constexpr ReplicaId kFourth{4};

// A change of members, as one replica sees it: replica 1, at first of three.
class MembersTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(MembersTest);
  CPPUNIT_TEST(a_paused_replica_begins_no_write_and_goes_on_later);
  CPPUNIT_TEST(a_write_under_way_ends_before_it_is_quiet);
  CPPUNIT_TEST(a_write_that_waits_for_a_lock_does_not_begin);
  CPPUNIT_TEST(a_write_that_waits_too_long_names_the_change);
  CPPUNIT_TEST(a_vote_for_another_replica_is_under_way);
  CPPUNIT_TEST(what_only_a_lost_replica_could_end_does_not_count);
  CPPUNIT_TEST(what_waits_for_a_lock_of_a_lost_replica_does_not_count);
  CPPUNIT_TEST(a_new_member_votes_on_the_next_write);
  CPPUNIT_TEST(a_member_that_has_left_is_not_asked);
  CPPUNIT_TEST(a_commit_needs_no_answer_of_a_member_that_has_left);
  CPPUNIT_TEST(the_writes_of_a_lost_member_end_as_they_are_told);
  CPPUNIT_TEST(they_end_the_same_after_a_restart);
  CPPUNIT_TEST(they_end_the_same_if_the_participant_was_stopped);
  CPPUNIT_TEST(a_late_abort_of_a_lost_member_changes_nothing);
  CPPUNIT_TEST(a_late_write_of_a_member_that_has_left_gets_no_vote);
  CPPUNIT_TEST_SUITE_END();

 public:
  void setUp() override {
    driver_.emplace();
    driver_->all_up();
  }

  void a_paused_replica_begins_no_write_and_goes_on_later() {
    CPPUNIT_ASSERT(!driver_->twopc().is_quiet({}));
    pause(true);
    CPPUNIT_ASSERT(driver_->twopc().is_quiet({}));
    driver_->put(1, "a");
    CPPUNIT_ASSERT(driver_->said_nothing());
    CPPUNIT_ASSERT(driver_->twopc().is_quiet({}));
    pause(false);
    CPPUNIT_ASSERT(driver_->said_to(kSecond) == Words{"prepare"});
  }

  void a_write_under_way_ends_before_it_is_quiet() {
    driver_->put(1, "a");
    pause(true);
    CPPUNIT_ASSERT(!driver_->twopc().is_quiet({}));
    driver_->both_vote_yes();
    driver_->sync();
    CPPUNIT_ASSERT(driver_->is_done(1));
    CPPUNIT_ASSERT(!driver_->twopc().is_quiet({}));
    driver_->acknowledge(kSecond);
    CPPUNIT_ASSERT(!driver_->twopc().is_quiet({}));
    CPPUNIT_ASSERT(driver_->twopc().is_quiet(kThird));
    driver_->acknowledge(kThird);
    CPPUNIT_ASSERT(driver_->twopc().is_quiet({}));
  }

  void a_write_that_waits_for_a_lock_does_not_begin() {
    driver_->put(1, "a");
    driver_->put(2, "a");
    pause(true);
    driver_->both_vote_yes();
    driver_->sync();
    CPPUNIT_ASSERT(driver_->said_to(kSecond) == Words{"commit"});
    pause(false);
    CPPUNIT_ASSERT(driver_->said_to(kSecond) == Words{"prepare"});
  }

  void a_write_that_waits_too_long_names_the_change() {
    pause(true);
    driver_->put(1, "a");
    driver_->advance(driver_->options().request_timeout);
    CPPUNIT_ASSERT_EQUAL(std::string("not available: the members of the cluster are changing"),
                         driver_->failure_of(1));
  }

  void a_vote_for_another_replica_is_under_way() {
    const TxnPtr other = transaction_of(kSecond, 1, {"a"}, 1);
    CPPUNIT_ASSERT(driver_->prepare(other) == Vote::kYes);
    pause(true);
    CPPUNIT_ASSERT(!driver_->twopc().is_quiet({}));
    driver_->decide(other->id, Decision::kCommit);
    CPPUNIT_ASSERT(!driver_->twopc().is_quiet({}));
    driver_->sync();
    CPPUNIT_ASSERT(driver_->twopc().is_quiet({}));
  }

  void what_only_a_lost_replica_could_end_does_not_count() {
    driver_->prepare(transaction_of(kThird, 1, {"a"}, 1));
    driver_->down(kThird);
    pause(true);
    driver_->sync();
    CPPUNIT_ASSERT(!driver_->twopc().is_quiet(kSecond));
    CPPUNIT_ASSERT(driver_->twopc().is_quiet(kThird));
    const std::vector<protocol::InDoubt> in_doubt = driver_->twopc().in_doubt_of(kThird);
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, in_doubt.size());
    CPPUNIT_ASSERT_EQUAL(std::string("a"), in_doubt.front().key);
    CPPUNIT_ASSERT(!driver_->twopc().has_committed(kThird, in_doubt.front().transaction));
  }

  // Its coordinator has aborted it, and the message was lost.
  void what_waits_for_a_lock_of_a_lost_replica_does_not_count() {
    driver_->prepare(transaction_of(kThird, 1, {"a"}, 1));
    driver_->prepare(transaction_of(kSecond, 1, {"a"}, 2));
    driver_->down(kThird);
    pause(true);
    CPPUNIT_ASSERT(!driver_->twopc().is_quiet(kThird));  // a crash could take its vote back
    driver_->sync();
    CPPUNIT_ASSERT(driver_->twopc().is_quiet(kThird));
  }

  void a_new_member_votes_on_the_next_write() {
    driver_->up(kFourth);
    pause(true);
    driver_->put(1, "a");
    set_members({kSelf, kSecond, kThird, kFourth});
    pause(false);
    CPPUNIT_ASSERT(driver_->said_to(kFourth) == Words{"prepare"});
    driver_->vote(kFourth, Vote::kYes);
    driver_->both_vote_yes();
    driver_->sync();
    CPPUNIT_ASSERT(driver_->is_done(1));
    CPPUNIT_ASSERT(driver_->said_to(kFourth) == Words{"commit"});
  }

  void a_member_that_has_left_is_not_asked() {
    pause(true);
    set_members({kSelf, kThird});
    pause(false);
    driver_->down(kSecond);
    driver_->put(1, "a");
    CPPUNIT_ASSERT(driver_->said_to(kSecond).empty());
    driver_->vote(kThird, Vote::kYes);
    driver_->sync();
    CPPUNIT_ASSERT(driver_->is_done(1));
  }

  // As after a restart, which forgets what was acknowledged lately.
  void a_commit_needs_no_answer_of_a_member_that_has_left() {
    driver_->put(1, "a");
    driver_->both_vote_yes();
    driver_->sync();
    driver_->acknowledge(kThird);
    pause(true);
    CPPUNIT_ASSERT(!driver_->twopc().is_quiet({}));
    set_members({kSelf, kThird});
    CPPUNIT_ASSERT(driver_->twopc().is_quiet({}));
  }

  void the_writes_of_a_lost_member_end_as_they_are_told() {
    driver_->prepare(transaction_of(kThird, 1, {"a"}, 1));
    driver_->prepare(transaction_of(kThird, 2, {"b"}, 2));
    driver_->down(kThird);
    pause(true);
    driver_->read(7, "b");
    CPPUNIT_ASSERT(!driver_->is_read(7));
    set_members({kSelf, kSecond}, {{kIncarnation, 1}});
    CPPUNIT_ASSERT(driver_->is_read(7));
    driver_->sync();
    CPPUNIT_ASSERT(driver_->applied() == std::vector<Position>{1});
    CPPUNIT_ASSERT(driver_->twopc().is_quiet({}));
  }

  void they_end_the_same_after_a_restart() {
    driver_->prepare(transaction_of(kThird, 1, {"a"}, 1));
    driver_->prepare(transaction_of(kThird, 2, {"b"}, 2));
    driver_->sync();
    driver_->restart();
    set_members({kSelf, kSecond}, {{kIncarnation, 2}});
    CPPUNIT_ASSERT(driver_->said_nothing());
    driver_->sync();
    CPPUNIT_ASSERT(driver_->applied() == std::vector<Position>{1});
    CPPUNIT_ASSERT(driver_->twopc().in_doubt_of(kThird).empty());
  }

  void they_end_the_same_if_the_participant_was_stopped() {
    driver_->prepare(transaction_of(kThird, 1, {"a"}, 1));
    driver_->prepare(transaction_of(kThird, 2, {"b"}, 2));
    driver_->stop_role("participant");
    set_members({kSelf, kSecond}, {{kIncarnation, 1}});
    driver_->start_role("participant");
    driver_->sync();
    CPPUNIT_ASSERT(driver_->applied() == std::vector<Position>{1});
    CPPUNIT_ASSERT(driver_->twopc().in_doubt_of(kThird).empty());
  }

  void a_late_abort_of_a_lost_member_changes_nothing() {
    const TxnPtr late = transaction_of(kThird, 1, {"a"}, 1);
    driver_->prepare(late);
    set_members({kSelf, kSecond}, {{kIncarnation, 1}});
    driver_->decide(late->id, Decision::kAbort);
    driver_->sync();
    CPPUNIT_ASSERT(driver_->applied() == std::vector<Position>{1});
  }

  // No other member could tell what became of it, so it would hold its locks for ever.
  void a_late_write_of_a_member_that_has_left_gets_no_vote() {
    pause(true);
    set_members({kSelf, kSecond});
    CPPUNIT_ASSERT(driver_->prepare(transaction_of(kThird, 1, {"a"}, 1)) == Vote::kRefused);
    CPPUNIT_ASSERT_EQUAL(std::string("replica 3 is not a member"), driver_->reason());
    CPPUNIT_ASSERT(driver_->twopc().is_quiet({}));
  }

 private:
  void pause(bool is_paused) { driver_->step(protocol::Pause{is_paused}); }
  void set_members(std::vector<ReplicaId> replicas,
                   std::vector<protocol::TransactionNumber> committed = {}) {
    driver_->step(protocol::SetMembers{std::move(replicas), std::move(committed)});
  }

  std::optional<Driver> driver_;
};

CPPUNIT_TEST_SUITE_REGISTRATION(MembersTest);

}  // namespace
}  // namespace rkv::twopc
