#include "etcd/keys/list_queue.h"

#include <cppunit/extensions/HelperMacros.h>

#include <memory>

#include "sim/gateways/world.h"
#include "sim/sim_timers.h"

namespace rkv::etcd {
namespace {

struct CountingList final : ListQueue::List {
  CountingList(Budget& budget, std::size_t size) : pages(budget, size) {}

  std::size_t bytes() const override { return pages.size(); }
  bool is_wanted() const override { return true; }
  void drop_pages() override { pages.resize(0); }
  void read_page() override { ++reads; }
  void end(const Error& why) override { error = why; }

  Reservation pages;
  int reads = 0;
  Error error;
};

class ListQueueTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(ListQueueTest);
  CPPUNIT_TEST(lists_share_a_quarter_beside_the_one_with_the_turn);
  CPPUNIT_TEST(a_list_waits_until_others_free_their_memory);
  CPPUNIT_TEST(a_slow_reader_holds_up_a_list_only_for_a_while);
  CPPUNIT_TEST_SUITE_END();

  void lists_share_a_quarter_beside_the_one_with_the_turn() {
    const auto first = grown_to(251);
    const auto second = grown_to(250);
    const auto third = grown_to(1);
    CPPUNIT_ASSERT(first->reads == 1 && second->reads == 1);
    world_.run_for(seconds(60));
    CPPUNIT_ASSERT(third->reads == 0 && third->bytes() == 0);
    queue_.leave(*first);
    world_.run_for({});
    CPPUNIT_ASSERT_EQUAL(1, third->reads);
  }

  void a_list_waits_until_others_free_their_memory() {
    Reservation others(memory_.replies, 900);
    const auto list = grown_to(101);
    world_.run_for(ListQueue::kWaitMax - seconds(1));
    CPPUNIT_ASSERT(list->reads == 0 && list->error.ok());
    others.resize(899);
    world_.run_for(seconds(1));
    CPPUNIT_ASSERT_EQUAL(1, list->reads);
    others.resize(900);
    queue_.go_on(list);
    world_.run_for(seconds(2));
    CPPUNIT_ASSERT(list->error == kTooManyRequests);
  }

  void a_slow_reader_holds_up_a_list_only_for_a_while() {
    const Reservation unread(memory_.connections, 600);
    const auto list = grown_to(201);
    world_.run_for(ListQueue::kWaitMax - seconds(1));
    CPPUNIT_ASSERT_EQUAL(0, list->reads);
    world_.run_for(seconds(2));
    CPPUNIT_ASSERT_EQUAL(1, list->reads);
  }

  std::shared_ptr<CountingList> grown_to(std::size_t bytes) {
    const auto list = std::make_shared<CountingList>(memory_.replies, bytes);
    queue_.go_on(list);
    return list;
  }

  sim::gateways::World world_{1};
  sim::Tasks tasks_{world_.scheduler, nullptr};
  sim::SimTimers timers_{tasks_, [this] { return world_.now(); }, [] {}};
  MemoryBudget memory_{1000};
  ListQueue queue_{memory_, timers_};
};
CPPUNIT_TEST_SUITE_REGISTRATION(ListQueueTest);

}  // namespace
}  // namespace rkv::etcd
