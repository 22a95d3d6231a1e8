#include "client/core/server_pool.h"

#include <cppunit/extensions/HelperMacros.h>
#include <fmt/format.h>

#include <memory>
#include <string>
#include <vector>

#include "client/core/async_client.h"
#include "fake_replica.h"

namespace rkv::client {
namespace {

std::string get(net::EventLoop& loop, AsyncClient& client) {
  std::string server;
  client.call(Get{"k"}, [&server](const ReadOutcome& outcome) { server = outcome.server; });
  loop.run_until([&server] { return !server.empty(); }, kNever);
  return server;
}

}  // namespace

class ServerPoolTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(ServerPoolTest);
  CPPUNIT_TEST(a_client_goes_on_when_every_replica_has_been_replaced);
  CPPUNIT_TEST(a_server_in_use_is_asked_again);
  CPPUNIT_TEST(a_server_that_left_comes_last);
  CPPUNIT_TEST(a_replica_that_moved_is_found);
  CPPUNIT_TEST(servers_that_left_make_room);
  CPPUNIT_TEST_SUITE_END();

 public:
  void a_client_goes_on_when_every_replica_has_been_replaced() {
    auto present = std::make_unique<FakeReplica>(1);
    net::EventLoop loop;
    AsyncClient client(loop, over_tcp({present->address()}), {seconds(20)});
    for (std::uint32_t id = 2; id <= 4; ++id) {
      auto next = std::make_unique<FakeReplica>(id);
      present->set_replicas(
          {replica_at(id - 1, present->address()), replica_at(id, next->address())});
      next->set_replicas({replica_at(id, next->address())});
      const auto knows_next = [&] {
        const Target target = client.target();
        for (const Server& server : target.servers()) {
          if (server == next->address()) return true;
        }
        return false;
      };
      // The last server has failed, so the present one is asked again.
      CPPUNIT_ASSERT_EQUAL(present->address().name(), get(loop, client));
      loop.run_until(knows_next, kNever);
      present = std::move(next);
      CPPUNIT_ASSERT_EQUAL(present->address().name(), get(loop, client));
    }
  }

  void a_server_in_use_is_asked_again() {
    FakeReplica replica(1);
    ServerPoolOptions options;
    options.ask_again = milliseconds(1);
    ServerPool pool(environment_, over_tcp({replica.address()}), options);
    for (std::size_t i = 1; i <= 3; ++i) {
      while (replica.questions("replicas") < i) use(pool, 0);
    }
    options.ask_again = seconds(1000);
    ServerPool other(environment_, over_tcp({replica.address()}), options);
    const std::size_t before = replica.questions("replicas");
    while (replica.questions("replicas") == before) use(other, 0);
    for (int i = 0; i < 20; ++i) use(other, 0);
    CPPUNIT_ASSERT_EQUAL(before + 1, replica.questions("replicas"));
  }

  void a_server_that_left_comes_last() {
    FakeReplica replica(1);
    ServerPool pool(environment_, over_tcp({replica.address()}), asking_often());
    const Server second{"127.0.0.1", 2};
    const Server third{"127.0.0.1", 3};
    learn(pool, replica, {replica_at(2, second)}, 2);
    learn(pool, replica, {replica_at(3, third)}, 3);
    CPPUNIT_ASSERT((pool.servers() == std::vector<Server>{replica.address(), second, third}));
    CPPUNIT_ASSERT_EQUAL(ServerPool::Index{0}, *pool.choose({}));
    CPPUNIT_ASSERT_EQUAL(ServerPool::Index{2}, *pool.choose({0}));
    pool.failed(2);
    CPPUNIT_ASSERT_EQUAL(ServerPool::Index{2}, *pool.choose({0}));
    CPPUNIT_ASSERT_EQUAL(ServerPool::Index{1}, *pool.choose({0, 2}));
    CPPUNIT_ASSERT(!pool.choose({0, 1, 2}));
  }

  void a_replica_that_moved_is_found() {
    FakeReplica replica(1);
    ServerPool pool(environment_, over_tcp({replica.address()}), asking_often());
    learn(pool, replica, {replica_at(2, {"127.0.0.1", 2})}, 2);
    learn(pool, replica, {replica_at(2, {"127.0.0.1", 3})}, 3);
    CPPUNIT_ASSERT_EQUAL(ServerPool::Index{2}, *pool.choose({0}));
    CPPUNIT_ASSERT(pool.replica(2) == ReplicaId{2});
  }

  void servers_that_left_make_room() {
    FakeReplica replica(1);
    ServerPool pool(environment_, over_tcp({replica.address()}), asking_often());
    Server last;
    for (std::uint16_t i = 1; i <= ServerPool::kLearntMax + 3; ++i) {
      last = {"127.0.0.1", i};
      replica.set_replicas({replica_at(i + 1U, last)});
      while (!pool.find(last.name())) use(pool, 0);
    }
    CPPUNIT_ASSERT_EQUAL(1 + ServerPool::kLearntMax, pool.size());
    const ServerPool::Index index = *pool.choose({0});
    CPPUNIT_ASSERT_EQUAL(last.name(), pool.name(index));
    CPPUNIT_ASSERT_EQUAL(last.name(), pool.channel(index).name());
  }

 private:
  static ServerPoolOptions asking_often() {
    ServerPoolOptions options;
    options.ask_again = milliseconds(1);
    return options;
  }

  // As a client does that gets an answer and goes on for a moment.
  void use(ServerPool& pool, ServerPool::Index index) {
    pool.answered(index);
    loop_.run_until([] { return false; }, net::EventLoop::read_clock() + milliseconds(2));
  }

  void learn(ServerPool& pool, FakeReplica& replica, std::vector<ReplicaAddress> replicas,
             std::size_t size) {
    replica.set_replicas(std::move(replicas));
    while (pool.size() < size) use(pool, 0);
  }

  net::EventLoop loop_;
  LoopEnvironment environment_{loop_};
};

CPPUNIT_TEST_SUITE_REGISTRATION(ServerPoolTest);

}  // namespace rkv::client
