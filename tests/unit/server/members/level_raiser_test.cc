#include "server/members/level_raiser.h"

#include <cppunit/extensions/HelperMacros.h>

#include <optional>
#include <string>
#include <vector>

#include "unit/stepped_timers.h"

namespace rkv::members {
namespace {

class LevelRaiserTest : public CppUnit::TestFixture, private LevelRaiser::Replica {
  CPPUNIT_TEST_SUITE(LevelRaiserTest);
  CPPUNIT_TEST(a_new_cluster_takes_one_revision);
  CPPUNIT_TEST(a_new_cluster_waits_a_moment_for_a_member_that_is_down);
  CPPUNIT_TEST(the_first_upgraded_follower_raises_an_old_cluster_at_once);
  CPPUNIT_TEST(a_follower_leaves_the_proposal_to_its_leader_for_a_while);
  CPPUNIT_TEST(the_highest_level_follows_the_last_upgrade);
  CPPUNIT_TEST(a_call_above_the_level_is_refused_with_the_member_that_is_behind);
  CPPUNIT_TEST(a_state_that_only_lags_proposes_nothing);
  CPPUNIT_TEST(calls_fail_without_a_majority);
  CPPUNIT_TEST(a_proposal_in_doubt_leaves_no_call_in_doubt_and_is_repeated);
  CPPUNIT_TEST_SUITE_END();

  using Leader = LevelRaiser::Leader;
  static constexpr MemberBehind kOlder{{3}, false};
  static constexpr MemberBehind kDown{{3}, true};

  void a_new_cluster_takes_one_revision() {
    view_ = {.is_new = true, .leader = Leader::kSelf};
    pass(kLevel050);
    run_for(seconds(10));
    CPPUNIT_ASSERT(proposed_ == std::vector{kLevel060} && passed_->ok());
  }

  void a_new_cluster_waits_a_moment_for_a_member_that_is_down() {
    view_ = {.is_new = true, .leader = Leader::kSelf, .behind = kDown};
    pass(kLevel050);
    run_for(LevelRaiser::kPause / 2);
    CPPUNIT_ASSERT(proposed_.empty() && !passed_);
    run_for(LevelRaiser::kPause);
    CPPUNIT_ASSERT(proposed_ == std::vector{kLevel050} && passed_->ok());
  }

  void the_first_upgraded_follower_raises_an_old_cluster_at_once() {
    view_ = {.level = kLevelOfLeases, .leader = Leader::kOlder, .behind = kOlder};
    raiser_.step();
    CPPUNIT_ASSERT(proposed_ == std::vector{kLevel050});
  }

  void a_follower_leaves_the_proposal_to_its_leader_for_a_while() {
    view_ = {.is_new = true, .leader = Leader::kOlder, .behind = kOlder};
    pass(kLevel050);
    run_for(LevelRaiser::kPause * 3 / 2);
    CPPUNIT_ASSERT(proposed_.empty() && !passed_);
    run_for(LevelRaiser::kPause);
    CPPUNIT_ASSERT(proposed_ == std::vector{kLevel050} && passed_->ok());
  }

  void the_highest_level_follows_the_last_upgrade() {
    for (const MemberBehind& behind : {kOlder, kDown}) {
      view_ = {.level = kLevel050, .leader = Leader::kSelf, .behind = behind};
      run_for(seconds(10));
      CPPUNIT_ASSERT(proposed_.empty());
    }
    view_.behind.reset();
    run_for(seconds(10));
    CPPUNIT_ASSERT(proposed_ == std::vector{kLevel060});
  }

  void a_call_above_the_level_is_refused_with_the_member_that_is_behind() {
    view_ = {.level = kLevel050, .leader = Leader::kSelf, .behind = kOlder};
    pass(kLevel060);
    CPPUNIT_ASSERT(passed_->code() == StatusCode::kUnavailable);
    CPPUNIT_ASSERT(passed_->reason().ends_with("replica 3 runs 0.5.0: upgrade it"));
    view_.behind = kDown;
    pass(kLevel060);
    CPPUNIT_ASSERT(passed_->reason().ends_with("replica 3 is down: start it, or remove it"));
    view_.behind.reset();
    pass(kLevel060);
    run_for(milliseconds(1));
    CPPUNIT_ASSERT(passed_->ok());
  }

  void a_state_that_only_lags_proposes_nothing() {
    view_ = {.leader = Leader::kOlder, .behind = kOlder};
    level_in_log_ = kLevel050;
    pass(kLevel050);
    run_for(seconds(10));
    CPPUNIT_ASSERT(proposed_.empty() && passed_->ok());
  }

  void calls_fail_without_a_majority() {
    view_ = {.behind = kDown};
    read_ = Status::unavailable("no majority");
    pass(kLevel050);
    CPPUNIT_ASSERT_EQUAL(std::string("no majority"), passed_->reason());
    CPPUNIT_ASSERT(proposed_.empty());
  }

  void a_proposal_in_doubt_leaves_no_call_in_doubt_and_is_repeated() {
    view_ = {.leader = Leader::kSelf};
    write_ = Status::unknown("the leader has changed");
    pass(kLevel050);
    CPPUNIT_ASSERT(passed_->code() == StatusCode::kUnavailable);
    write_ = Status();
    run_for(LevelRaiser::kPause / 2);
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, proposed_.size());
    run_for(LevelRaiser::kPause);
    CPPUNIT_ASSERT(raiser_.has(kLevel060));
  }

  Level level_of_state() const override { return view_.level; }
  LevelRaiser::View view() const override { return view_; }
  void catch_up(Done done) override {
    if (read_.ok()) view_.level = std::max(view_.level, level_in_log_);
    done(read_);
  }
  void propose(Level level, Done done) override {
    proposed_.push_back(level);
    if (write_.ok()) {
      view_.level = level;
      view_.is_new = false;
    }
    done(write_);
  }

  void pass(Level level) {
    passed_.reset();
    raiser_.pass(level, [this](const Status& status) { passed_ = status; });
  }
  void run_for(Duration time) {
    raiser_.step();
    timers_.pass(time);
  }

  LevelRaiser::View view_;
  Level level_in_log_ = 0;
  Status read_;
  Status write_;
  std::vector<Level> proposed_;
  std::optional<Status> passed_;
  SteppedTimers timers_;
  LevelRaiser raiser_{*this, timers_};
};
CPPUNIT_TEST_SUITE_REGISTRATION(LevelRaiserTest);

}  // namespace
}  // namespace rkv::members
