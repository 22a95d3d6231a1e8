#include <cppunit/extensions/HelperMacros.h>

#include <cstddef>
#include <cstdint>

#include "ledger_server.h"
#include "raw_client.h"
#include "rpc/server.h"

namespace rkv::rpc {
namespace {

class ParkedCallsTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(ParkedCallsTest);
  CPPUNIT_TEST(they_leave_room_for_other_calls);
  CPPUNIT_TEST(they_have_limits_of_their_own);
  CPPUNIT_TEST(they_are_told_when_their_client_is_gone);
  CPPUNIT_TEST(they_are_told_once_when_the_server_stops);
  CPPUNIT_TEST(a_call_ends_only_those_of_its_connection_and_xid);
  CPPUNIT_TEST(an_urgent_call_passes_a_full_server);
  CPPUNIT_TEST_SUITE_END();

  void they_leave_room_for_other_calls() {
    ServerLimits limits;
    limits.calls_max = limits.calls_per_connection_max = 2;
    LedgerServer server(limits);
    RawClient client(server.address());
    for (int i = 0; i < 10; ++i) CPPUNIT_ASSERT(park(server, client));
    CPPUNIT_ASSERT(server.counters().calls_parked == 10 && server.counters().calls_waiting == 0);
    server.ledger().answer(0);
    server.wait_until("the answer", [&] { return has_bytes(client); });
    CPPUNIT_ASSERT_EQUAL(std::int64_t{1}, balance_in(client.read_reply()));
    CPPUNIT_ASSERT(server.counters().calls_parked == 9 && server.counters().calls_waiting == 0);
  }

  void they_have_limits_of_their_own() {
    ServerLimits limits;
    limits.parked_max = 3;
    limits.parked_per_host_max = 2;
    LedgerServer server(limits);
    RawClient one(server.address());
    RawClient other(server.address(), 0, "127.0.0.2");
    CPPUNIT_ASSERT(park(server, one) && park(server, one) && !park(server, one));
    CPPUNIT_ASSERT(park(server, other) && !park(server, other));
    server.ledger().answer(0);
    CPPUNIT_ASSERT(park(server, one));
  }

  void they_are_told_when_their_client_is_gone() {
    LedgerServer server;
    RawClient client(server.address());
    CPPUNIT_ASSERT(park(server, client));
    client.reset();
    server.wait_until("it is told", [&] { return told_ == 1; });
    server.ledger().answer(0);
    CPPUNIT_ASSERT(server.counters().calls_parked == 0 && server.counters().calls_waiting == 0);
  }

  void they_are_told_once_when_the_server_stops() {
    LedgerServer server;
    RawClient client(server.address());
    CPPUNIT_ASSERT(park(server, client));
    server.server().stop_taking_calls();
    server.server().stop_taking_calls();
    CPPUNIT_ASSERT_EQUAL(1, told_);
  }

  void a_call_ends_only_those_of_its_connection_and_xid() {
    LedgerServer server;
    RawClient other(server.address());
    RawClient client(server.address());
    CPPUNIT_ASSERT(park(server, other, 7));
    for (const std::uint32_t xid : {7U, 0U, UINT32_MAX, 7U, 8U})
      CPPUNIT_ASSERT(park(server, client, xid));
    auto& reply = server.ledger().waiting.back().reply;
    CPPUNIT_ASSERT(reply.end_parked(6) == 0 && told_ == 0);
    CPPUNIT_ASSERT(reply.end_parked(7) == 2 && reply.end_parked(7) == 0 && told_ == 2);
    CPPUNIT_ASSERT(reply.end_parked(0) == 1 && reply.end_parked(UINT32_MAX) == 1 && told_ == 4);
  }

  void an_urgent_call_passes_a_full_server() {
    ServerLimits limits;
    limits.calls_max = 1;
    LedgerServer server(limits);
    server.server().make_urgent(LEDGER_PROG, 2, ADD);
    server.start();
    RawClient client(server.address());
    client.send_call(call_of(1, ADD_LATER), ledger_add_bytes({1}));
    client.send_call(call_of(2, ECHO), ledger_entry_bytes(1));
    client.send_call(call_of(3, ADD), ledger_add_bytes({5}));
    CPPUNIT_ASSERT_EQUAL(std::uint32_t{SYSTEM_ERR}, client.read_reply().stat);
    CPPUNIT_ASSERT_EQUAL(std::int64_t{5}, balance_in(client.read_reply()));
  }

 private:
  // Makes a call, and tries to park it.
  bool park(LedgerServer& server, RawClient& client, std::uint32_t xid = 1) {
    const std::size_t before = server.ledger().waiting.size();
    client.send_call(call_of(xid, ADD_LATER), ledger_add_bytes({1}));
    server.wait_until("it waits", [&] { return server.ledger().waiting.size() > before; });
    return server.ledger().waiting.back().reply.park([this] { ++told_; });
  }

  int told_ = 0;
};
CPPUNIT_TEST_SUITE_REGISTRATION(ParkedCallsTest);

}  // namespace
}  // namespace rkv::rpc
