#include "server/members/founding_level.h"

#include <cppunit/extensions/HelperMacros.h>

#include "unit/stepped_timers.h"

namespace rkv::members {
namespace {

class FoundingLevelTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(FoundingLevelTest);
  CPPUNIT_TEST(the_leader_tries_at_once_and_clients_wait_for_the_level);
  CPPUNIT_TEST(a_follower_tries_after_each_pause);
  CPPUNIT_TEST(a_follower_waits_also_after_a_long_election);
  CPPUNIT_TEST(clients_do_not_wait_for_a_founder_that_is_down);
  CPPUNIT_TEST(an_older_founder_ends_it_for_good);
  CPPUNIT_TEST_SUITE_END();

  void the_leader_tries_at_once_and_clients_wait_for_the_level() {
    founding_.await([this] { is_released_ = true; });
    founding_.step({.has_leader = true, .leads = true});
    founding_.step({.has_leader = true, .leads = true});
    CPPUNIT_ASSERT(attempts_ == 1 && !is_released_);
    founding_.step({.is_raised = true});
    CPPUNIT_ASSERT(is_released_ && !founding_.is_open() && !has_given_up_);
  }

  void a_follower_tries_after_each_pause() {
    for (int pauses = 0; pauses < 5; ++pauses) {
      founding_.step({.has_leader = true});
      CPPUNIT_ASSERT_EQUAL(pauses, attempts_);
      timers_.pass(FoundingLevel::kRetryPause);
    }
  }

  void a_follower_waits_also_after_a_long_election() {
    founding_.await([this] { is_released_ = true; });
    timers_.pass(FoundingLevel::kRetryPause * FoundingLevel::kAwaitedPausesMax);
    a_follower_tries_after_each_pause();
  }

  void clients_do_not_wait_for_a_founder_that_is_down() {
    members_ = Status::unavailable("down");
    founding_.await([this] { is_released_ = true; });
    timers_.pass(FoundingLevel::kRetryPause * FoundingLevel::kAwaitedPausesMax);
    founding_.step({.has_leader = true, .leads = true});
    CPPUNIT_ASSERT(is_released_ && attempts_ == 0 && founding_.is_open());
  }

  void an_older_founder_ends_it_for_good() {
    members_ = {StatusCode::kUnavailable, "older", Cause::kOlderRelease};
    founding_.await([this] { is_released_ = true; });
    founding_.step({});
    CPPUNIT_ASSERT(is_released_ && has_given_up_ && !founding_.is_open());
  }

  SteppedTimers timers_;
  Status members_;
  int attempts_ = 0;
  bool has_given_up_ = false;
  bool is_released_ = false;
  FoundingLevel founding_{{timers_, [this] { return members_; },
                           [this](const std::function<void()>& ended) {
                             ++attempts_;
                             ended();
                           },
                           [this] { has_given_up_ = true; }},
                          true};
};

CPPUNIT_TEST_SUITE_REGISTRATION(FoundingLevelTest);

}  // namespace
}  // namespace rkv::members
