#include "client/core/leader_finder.h"

#include <cppunit/extensions/HelperMacros.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "client/core/client.h"
#include "dead_server.h"
#include "fake_replica.h"

namespace rkv::client {
namespace {

class LeaderFinderTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(LeaderFinderTest);
  CPPUNIT_TEST(writes_and_linearizable_reads_go_to_the_leader);
  CPPUNIT_TEST(the_leader_need_not_be_given);
  CPPUNIT_TEST(a_proxy_is_not_bypassed);
  CPPUNIT_TEST(a_leader_that_cannot_be_reached_gets_no_call);
  CPPUNIT_TEST(a_call_leaves_a_silent_leader_when_another_one_leads);
  CPPUNIT_TEST_SUITE_END();

 public:
  void setUp() override {
    first_ = std::make_unique<FakeReplica>(1);
    second_ = std::make_unique<FakeReplica>(2);
    list({first_->address(), second_->address()});
    name_leader(2);
  }
  void tearDown() override {
    client_.reset();
    first_.reset();
    second_.reset();
  }

  void writes_and_linearizable_reads_go_to_the_leader() {
    connect({first_->address(), second_->address()});
    put_until_at(*second_);
    CPPUNIT_ASSERT_EQUAL(second_->address().name(), client_->get("k").server);
    CPPUNIT_ASSERT_EQUAL(first_->address().name(),
                         client_->get("k", {.consistency = Consistency::kEventual}).server);
  }

  void the_leader_need_not_be_given() {
    connect({first_->address()});
    put_until_at(*second_);
  }

  void a_proxy_is_not_bypassed() {
    list({{"behind-the-proxy.invalid", 7411}, second_->address()});
    connect({first_->address()});
    put_until([this] { return first_->questions("members") >= 2; });
    CPPUNIT_ASSERT(second_->calls().empty());
  }

  void a_leader_that_cannot_be_reached_gets_no_call() {
    const DeadServer dead;
    list({first_->address(), dead.address()});
    connect({first_->address()});
    put_until([this] { return first_->questions("members") >= 2; });
    CPPUNIT_ASSERT_EQUAL(first_->address().name(), client_->put("k", "v").server);
  }

  void a_call_leaves_a_silent_leader_when_another_one_leads() {
    connect({first_->address(), second_->address()});
    put_until_at(*second_);
    second_->always({Reaction::Kind::kHold, 0, {}});
    first_->set_leader(1);
    const std::size_t asked = first_->questions("members");
    const WriteOutcome outcome = client_->put("k", "v");
    CPPUNIT_ASSERT(outcome.status.ok());
    CPPUNIT_ASSERT_EQUAL(first_->address().name(), outcome.server);
    CPPUNIT_ASSERT(first_->questions("members") > asked);
    CPPUNIT_ASSERT(first_->calls().back().operation == second_->calls().back().operation);
  }

 private:
  void list(const std::vector<Server>& servers) {
    for (FakeReplica* const each : {first_.get(), second_.get()}) {
      each->set_replicas({replica_at(1, servers.at(0)), replica_at(2, servers.at(1))});
    }
  }
  void name_leader(std::uint32_t id) {
    first_->set_leader(id);
    second_->set_leader(id);
  }
  void connect(const std::vector<Server>& servers) {
    ClientOptions options = kPatient;
    options.prefers_leader = true;
    client_ = std::make_unique<Client>(over_tcp(servers), options);
  }
  void put_until(const std::function<bool()>& condition) {
    const TimePoint deadline = net::EventLoop::read_clock() + kPatient.timeout;
    while (!condition()) {
      CPPUNIT_ASSERT(client_->put("k", "v").status.ok());
      CPPUNIT_ASSERT(net::EventLoop::read_clock() < deadline);
    }
  }
  void put_until_at(const FakeReplica& replica) {
    put_until([&replica] { return !replica.calls().empty(); });
  }

  std::unique_ptr<FakeReplica> first_;
  std::unique_ptr<FakeReplica> second_;
  std::unique_ptr<Client> client_;
};

CPPUNIT_TEST_SUITE_REGISTRATION(LeaderFinderTest);

}  // namespace
}  // namespace rkv::client
