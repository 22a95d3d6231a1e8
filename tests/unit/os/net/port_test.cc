#include "os/net/port.h"

#include <cppunit/extensions/HelperMacros.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <ctime>
#include <deque>
#include <string>
#include <vector>

#include "unit/rpc/ledger_server.h"
#include "unit/rpc/raw_client.h"

namespace rkv::net {
namespace {

void expect_served(rpc::LedgerServer& server, rpc::RawClient& client) {
  rpc::WireCall call;
  call.procedure = ADD;
  client.send_call(call, rpc::ledger_add_bytes({5}));
  server.wait_until("it is served", [&] { return rpc::has_bytes(client); });
  CPPUNIT_ASSERT(client.read_reply().accepted);
}

int lowest_free_descriptor() {
  const int descriptor = dup(STDIN_FILENO);
  CPPUNIT_ASSERT(descriptor >= 0);
  close(descriptor);
  return descriptor;
}

void limit_descriptors(rlim_t count) {
  rlimit limit{};
  getrlimit(RLIMIT_NOFILE, &limit);
  limit.rlim_cur = count;
  CPPUNIT_ASSERT_EQUAL(0, setrlimit(RLIMIT_NOFILE, &limit));
}

// In a child process: descriptors run out while 20 clients wait, and are there again later.
void run_out_of_descriptors(bool has_reserve) {
  rlimit before{};
  getrlimit(RLIMIT_NOFILE, &before);
  // A server without a reserve is one that was started with the last descriptors: loop, wake-up and
  // listener.
  if (!has_reserve) limit_descriptors(static_cast<rlim_t>(lowest_free_descriptor()) + 3);
  rpc::LedgerServer server;
  limit_descriptors(before.rlim_cur);
  const int first_of_clients = lowest_free_descriptor();
  rpc::RawClient served(server.address());
  // UBSan needs descriptors of its own when it meets a type for the first time: what the loop will
  // call without any is called here before.
  NullLogger().error("warmed up");
  expect_served(server, served);
  std::deque<rpc::RawClient> clients;
  for (int i = 0; i < 20; ++i) clients.emplace_back(server.address());
  limit_descriptors(static_cast<rlim_t>(has_reserve ? lowest_free_descriptor() : first_of_clients));
  int turns = 0;
  server.loop().add_turn_hook(EventLoop::TurnPhase::kFlush, [&] { ++turns; });
  const std::clock_t cpu = std::clock();
  server.loop().run_until([] { return false; }, EventLoop::read_clock() + milliseconds(450));
  CPPUNIT_ASSERT_MESSAGE(std::to_string(turns), turns >= 4 && turns < 40);
  CPPUNIT_ASSERT(std::clock() - cpu < CLOCKS_PER_SEC / 4);
  CPPUNIT_ASSERT_EQUAL(std::uint64_t{1}, server.server().counters().accepted);
  const auto turned_away = [&] {
    return std::count_if(clients.begin(), clients.end(),
                         [](const rpc::RawClient& client) { return client.is_closed(); });
  };
  if (has_reserve) {
    CPPUNIT_ASSERT(turned_away() >= 1 && turned_away() < 10);
    CPPUNIT_ASSERT(clients.front().is_closed());
  } else {
    CPPUNIT_ASSERT_EQUAL(std::ptrdiff_t{0}, turned_away());
  }
  expect_served(server, served);  // while others wait, and before there are descriptors again
  const std::uint64_t left = 20 - static_cast<std::uint64_t>(turned_away());
  limit_descriptors(before.rlim_cur);
  expect_served(server, clients.back());
  CPPUNIT_ASSERT_EQUAL(left + 1, server.server().counters().accepted);
}

}  // namespace

// The tests of the servers cover ordinary connections and TLS.
class PortTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(PortTest);
  CPPUNIT_TEST(does_not_spin_without_descriptors);
  CPPUNIT_TEST(does_not_spin_without_a_reserve);
  CPPUNIT_TEST(counts_connections_within_both_limits);
  CPPUNIT_TEST(only_an_optional_address_may_fail);
  CPPUNIT_TEST_SUITE_END();

 public:
  void does_not_spin_without_descriptors() {
    expect_child([] { run_out_of_descriptors(true); });
  }
  void does_not_spin_without_a_reserve() {
    expect_child([] { run_out_of_descriptors(false); });
  }

  void counts_connections_within_both_limits() {
    EventLoop loop;
    NullLogger logger;
    Port port(loop, logger, "port", {3, 2}, {});
    CPPUNIT_ASSERT(port.enter("a") == Port::Entry::kCounted);
    CPPUNIT_ASSERT(port.enter("a") == Port::Entry::kCounted);
    CPPUNIT_ASSERT(port.enter("a") == Port::Entry::kHostIsFull);
    CPPUNIT_ASSERT(port.enter("b") == Port::Entry::kCounted);
    CPPUNIT_ASSERT(port.enter("c") == Port::Entry::kPortIsFull);
    port.leave("a");
    CPPUNIT_ASSERT(port.enter("a") == Port::Entry::kCounted);
  }

  void only_an_optional_address_may_fail() {
    EventLoop loop;
    NullLogger logger;
    Port port(loop, logger, "port", {1}, {});
    const Address any = Address::parse("127.0.0.1", 0).value();
    const Address taken = port.listen(any).value();
    using Addresses = std::vector<ListenAddress>;
    const Result<Address> first = port.listen(Addresses{{taken, true}, {any, false}});
    CPPUNIT_ASSERT(first.ok() && first.value().port() != taken.port());
    CPPUNIT_ASSERT(!port.listen(Addresses{{any, false}, {taken, false}}).ok());
    CPPUNIT_ASSERT(!port.listen(Addresses{{taken, true}}).ok());
  }

 private:
  static void expect_child(const std::function<void()>& body) {
    std::string errors;
    const int status = rpc::run_in_child(body, &errors);
    CPPUNIT_ASSERT_MESSAGE(errors, WIFEXITED(status) && WEXITSTATUS(status) == 0);
  }
};
CPPUNIT_TEST_SUITE_REGISTRATION(PortTest);

}  // namespace rkv::net
