#include "server/replica/lease_timer.h"

#include <cppunit/extensions/HelperMacros.h>

#include <cstddef>
#include <utility>
#include <vector>

#include "model/cluster/clock_error.h"
#include "scripted_manager.h"

namespace rkv::replica {
namespace {

class LeaseTimerTest : public ScriptedManagerFixture {
  CPPUNIT_TEST_SUITE(LeaseTimerTest);
  CPPUNIT_TEST(the_leader_proposes_the_expiry_a_ttl_after_the_renewal);
  CPPUNIT_TEST(a_new_leader_goes_on_with_its_own_count);
  CPPUNIT_TEST(a_new_leader_lets_clients_find_it);
  CPPUNIT_TEST(time_without_a_leader_and_a_pause_do_not_count);
  CPPUNIT_TEST(only_the_first_second_without_a_majority_counts);
  CPPUNIT_TEST(short_runs_add_up);
  CPPUNIT_TEST(damaged_times_give_each_lease_its_whole_ttl);
  CPPUNIT_TEST(a_failed_expiry_is_proposed_again);
  CPPUNIT_TEST(only_so_many_expiries_are_under_way);
  CPPUNIT_TEST(large_renewals_have_a_limit_that_small_ones_pass);
  CPPUNIT_TEST_SUITE_END();

  void the_leader_proposes_the_expiry_a_ttl_after_the_renewal() {
    grant(1);
    pass(kSelf, seconds(6));
    apply(kv::Command::of_lease(kv::Command::Kind::kRenew, {{1}}));
    pass(kSelf, seconds(4));
    CPPUNIT_ASSERT_EQUAL(seconds(6).ms(), manager_->leases({1}).leases.front().left.ms());
    expect_expiry_after(kTtl - seconds(4));
    CPPUNIT_ASSERT_EQUAL(position_, expiries().front().renewed);
  }

  void a_new_leader_goes_on_with_its_own_count() {
    grant(1);
    pass(kOtherLeader, seconds(5));
    expect_expiry_after(kTtl - seconds(5));
  }

  void a_new_leader_lets_clients_find_it() {
    grant(1);
    pass(kOtherLeader, seconds(60));
    CPPUNIT_ASSERT(expiries().empty());
    expect_expiry_after(LeaseTimer::kNewLeaderPause);
  }

  void time_without_a_leader_and_a_pause_do_not_count() {
    grant(1);
    pass({}, seconds(60));
    protocol_->leader = kSelf;
    now_ = now_ + seconds(60);
    turn();
    expect_expiry_after(kTtl - LeaseTimer::kStepMax);
  }

  void only_the_first_second_without_a_majority_counts() {
    grant(1);
    protocol_->in_touch_until = now_ + seconds(1);
    pass(kSelf, seconds(8));
    protocol_->in_touch_until = kNever;
    expect_expiry_after(kTtl - seconds(1));
  }

  void short_runs_add_up() {
    grant(1);
    int runs = 0;
    for (; manager_->leases({1}).leases.front().left > Duration() && runs < 100; ++runs) {
      pass(kOtherLeader, seconds(2));
      restart();
    }
    CPPUNIT_ASSERT(runs >= 5 && runs <= 11);
  }

  void damaged_times_give_each_lease_its_whole_ttl() {
    grant(1);
    pass(kSelf, seconds(9));
    lease_times_.pop_back();
    restart();
    expect_expiry_after(kTtl);
  }

  void a_failed_expiry_is_proposed_again() {
    grant(1);
    expect_expiry_after(kTtl);
    protocol_->next.emplace_back(
        protocol::Finish{protocol_->proposed.back().proposal, Status::unavailable("lost"), {}});
    protocol_->proposed.clear();
    wake();
    pass(kSelf, seconds(1));
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, expiries().size());
  }

  void only_so_many_expiries_are_under_way() {
    for (kv::LeaseId id = 1; id <= 2 * LeaseTimer::kExpiriesMax; ++id) grant(id);
    pass(kSelf, kTtl + seconds(1));
    CPPUNIT_ASSERT_EQUAL(LeaseTimer::kExpiriesMax, expiries().size());
  }

  void large_renewals_have_a_limit_that_small_ones_pass() {
    const auto refused = std::make_shared<int>(0);
    const auto renew = [&](std::size_t leases) {
      manager_->write(
          kv::Command::of_lease(kv::Command::Kind::kRenew, {std::vector<kv::LeaseId>(leases, 1)}),
          [refused](const WriteResult& result) {
            *refused += result.status.code() == StatusCode::kBusy ? 1 : 0;
          });
    };
    for (int i = 0; i < 66; ++i) renew(1024);
    renew(1);
    CPPUNIT_ASSERT_EQUAL(2, *refused);
  }

 private:
  static constexpr Duration kTtl = seconds(10);
  static constexpr ReplicaId kOtherLeader{2};

  void grant(kv::LeaseId id) {
    apply(kv::Command::of_lease(kv::Command::Kind::kGrant, {{id}, 10'000}));
  }
  void pass(ReplicaId leader, Duration time) {
    protocol_->leader = leader;
    wake();
    for (const TimePoint end = now_ + time; now_ < end; turn()) now_ = now_ + LeaseTimer::kTick;
  }
  std::vector<kv::LeaseOrder> expiries() const {
    std::vector<kv::LeaseOrder> orders;
    for (const protocol::Propose& each : protocol_->proposed) {
      const kv::Command command = kv::decode_command(*each.command).value();
      if (command.kind == kv::Command::Kind::kExpire) orders.push_back(*command.lease);
    }
    return orders;
  }
  // It may be late by the error that is allowed for clocks.
  void expect_expiry_after(Duration time) {
    pass(kSelf, time - LeaseTimer::kTick);
    CPPUNIT_ASSERT(expiries().empty());
    pass(kSelf, by_fast_clock(kTtl) - kTtl + LeaseTimer::kTick * 2);
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, expiries().size());
  }
};
CPPUNIT_TEST_SUITE_REGISTRATION(LeaseTimerTest);

}  // namespace
}  // namespace rkv::replica
