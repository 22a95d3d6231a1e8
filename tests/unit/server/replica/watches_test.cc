#include "server/replica/watches.h"

#include <cppunit/extensions/HelperMacros.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "scripted_manager.h"

namespace rkv::replica {
namespace {

class WatchesTest : public ScriptedManagerFixture {
  CPPUNIT_TEST_SUITE(WatchesTest);
  CPPUNIT_TEST(only_a_change_of_its_range_ends_a_call);
  CPPUNIT_TEST(a_parked_call_outlives_the_history);
  CPPUNIT_TEST(a_call_for_the_future_gets_nothing_earlier);
  CPPUNIT_TEST(a_call_for_the_future_may_end_before_or_after_its_revision);
  CPPUNIT_TEST(an_empty_answer_needs_the_word_of_the_leader);
  CPPUNIT_TEST(calls_end_without_a_leader);
  CPPUNIT_TEST(a_call_that_is_ended_early_tells_its_progress);
  CPPUNIT_TEST(one_write_wakes_many_calls_over_several_turns);
  CPPUNIT_TEST_SUITE_END();

 public:
  void setUp() override {
    ScriptedManagerFixture::setUp();
    store_->keep_history(std::size_t{8} << 20);
    protocol_->leader = ReplicaId{2};
  }

 protected:
  void only_a_change_of_its_range_ends_a_call() {
    watch("b", 1);
    apply("a", "1");
    apply("c", "2");
    CPPUNIT_ASSERT(ends_.empty());
    apply("b/1", "3");
    CPPUNIT_ASSERT(ends_.size() == 1 && ends_[0].status.ok() && ends_[0].page.next == 4);
    CPPUNIT_ASSERT(ends_[0].page.events.size() == 1 && ends_[0].page.events[0].key == "b/1");
    CPPUNIT_ASSERT_EQUAL(std::uint64_t{0}, manager_->counters().watches);
  }

  void a_parked_call_outlives_the_history() {
    store_->keep_history(4096);
    watch("b", 1);
    for (int i = 0; i < 200; ++i) apply("a", "1");
    watch("b", 1);
    CPPUNIT_ASSERT(ends_.size() == 1 && ends_[0].status.code() == StatusCode::kRevisionGone);
    CPPUNIT_ASSERT_EQUAL(store_->coordination().oldest(), ends_[0].page.oldest);
    apply("b", "2");
    CPPUNIT_ASSERT(ends_.size() == 2 && ends_[1].page.events.size() == 1);
  }

  void a_call_for_the_future_gets_nothing_earlier() {
    watch("a", 2);
    apply("a", "1");
    CPPUNIT_ASSERT(ends_.empty());
    apply("a", "2");
    CPPUNIT_ASSERT(ends_.size() == 1 && ends_[0].page.events.at(0).position == 2);
  }

  void a_call_for_the_future_may_end_before_or_after_its_revision() {
    const Watches::Id before = watch("a", 2);
    const Watches::Id after = watch("a", 2);
    watch("a", 2);
    manager_->end_watch(before);
    apply("a", "1");
    apply("b", "2");
    manager_->end_watch(after);
    apply("a", "3");
    CPPUNIT_ASSERT(ends_.size() == 3 && ends_[0].page.next == 2 && ends_[1].page.next == 3);
    CPPUNIT_ASSERT_EQUAL(Position{3}, ends_[2].page.events.at(0).position);
  }

  void an_empty_answer_needs_the_word_of_the_leader() {
    watch("b", 1);
    apply("a", "1");
    pass(kWait + seconds(1));
    CPPUNIT_ASSERT(ends_.empty());
    allow();
    CPPUNIT_ASSERT(ends_.size() == 1 && ends_[0].status.ok() && ends_[0].page.next == 2);
    watch("b", 2);
    pass(kWait + seconds(1));
    protocol_->next.emplace_back(
        protocol::RefuseRead{protocol_->reads.back(), Status::unavailable("no majority")});
    wake();
    CPPUNIT_ASSERT(ends_.size() == 2 && ends_[1].status.code() == StatusCode::kUnavailable);
  }

  void calls_end_without_a_leader() {
    watch("a", 1);
    protocol_->leader = {};
    wake();
    CPPUNIT_ASSERT(ends_.empty() && manager_->next_turn() <= now_ + Watches::kLeaderlessMax);
    pass(Watches::kLeaderlessMax);
    CPPUNIT_ASSERT(ends_.size() == 1 && ends_[0].status.code() == StatusCode::kUnavailable);
  }

  void a_call_that_is_ended_early_tells_its_progress() {
    const Watches::Id moved = watch("b", 1);
    apply("a", "1");
    manager_->end_watch(moved);
    manager_->end_watch(moved);
    CPPUNIT_ASSERT(ends_.size() == 1 && ends_[0].status.ok() && ends_[0].page.next == 2);
    manager_->end_watch(watch("b", 2));
    CPPUNIT_ASSERT(ends_.size() == 2 && ends_[1].status.code() == StatusCode::kUnavailable);
  }

  void one_write_wakes_many_calls_over_several_turns() {
    for (int i = 0; i < 100; ++i) watch("a", 1);
    apply("a", std::string(200'000, 'v'));
    CPPUNIT_ASSERT(!ends_.empty() && ends_.size() < 50);
    for (int i = 0; i < 10; ++i) turn();
    CPPUNIT_ASSERT_EQUAL(std::size_t{100}, ends_.size());
  }

 private:
  static constexpr Duration kWait = seconds(5);
  struct End {
    Status status;
    kv::EventPage page;
  };

  Watches::Id watch(const std::string& prefix, Position from) {
    const Watches::Id id = manager_->watch({kv::Range::of_prefix(prefix), from}, kWait,
                                           [this](const Status& status, kv::EventPage&& page) {
                                             ends_.push_back({status, std::move(page)});
                                           });
    turn();
    return id;
  }
  void pass(Duration time) {
    now_ = now_ + time;
    turn();
    turn();
  }

  std::vector<End> ends_;
};
CPPUNIT_TEST_SUITE_REGISTRATION(WatchesTest);

}  // namespace
}  // namespace rkv::replica
