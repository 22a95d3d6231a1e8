#include "client/core/cancellation.h"

#include <cppunit/extensions/HelperMacros.h>

#include <atomic>
#include <thread>

#include "client/core/client.h"
#include "dead_server.h"
#include "fake_replica.h"

namespace rkv::client {

// A request that is lost makes these tests hang.
class CancellationTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(CancellationTest);
  CPPUNIT_TEST(keeps_a_request_until_it_is_taken);
  CPPUNIT_TEST(wakes_a_loop_at_any_moment);
  CPPUNIT_TEST(write_that_was_sent_is_unknown);
  CPPUNIT_TEST(write_that_was_not_sent_is_unavailable);
  CPPUNIT_TEST_SUITE_END();

 public:
  void keeps_a_request_until_it_is_taken() {
    Cancellation cancellation;
    net::EventLoop loop;
    cancellation.run_until(loop, [] { return true; });
    CPPUNIT_ASSERT(!cancellation.take());
    cancellation.request();
    cancellation.request();
    cancellation.run_until(loop, [] { return false; });
    cancellation.run_until(loop, [] { return false; });
    CPPUNIT_ASSERT(cancellation.take());
    CPPUNIT_ASSERT(!cancellation.take());
  }

  void wakes_a_loop_at_any_moment() {
    constexpr int kRounds = 500;
    Cancellation cancellation;
    std::atomic<int> begun{0};
    std::thread other([&] {
      for (int round = 0; round < kRounds; ++round) {
        begun.wait(round);
        cancellation.request();
      }
    });
    int taken = 0;
    for (int round = 0; round < kRounds; ++round) {
      net::EventLoop loop;
      ++begun;
      begun.notify_one();
      cancellation.run_until(loop, [] { return false; });
      taken += cancellation.take() ? 1 : 0;
    }
    other.join();
    CPPUNIT_ASSERT_EQUAL(kRounds, taken);
  }

  void write_that_was_sent_is_unknown() {
    FakeReplica replica(1);
    replica.expect({{Reaction::Kind::kHold, 0, {}}});
    Client client(over_tcp({replica.address()}), {seconds(3600)});
    Cancellation cancellation;
    client.heed(&cancellation);
    std::thread other([&] {
      replica.wait_for_calls(1);
      cancellation.request();
    });
    const Status status = client.put("k", "v").status;
    other.join();
    CPPUNIT_ASSERT_MESSAGE(status.to_string(), status.code() == StatusCode::kUnknown);
    CPPUNIT_ASSERT(cancellation.take());
    replica.release();
    CPPUNIT_ASSERT(client.put("other", "v").status.ok());
    CPPUNIT_ASSERT_EQUAL(std::size_t{2}, replica.calls().size());
  }

  // It waits for its session.
  void write_that_was_not_sent_is_unavailable() {
    const DeadServer dead;
    Client client(over_tcp({dead.address()}), {seconds(3600)});
    Cancellation cancellation;
    client.heed(&cancellation);
    cancellation.request();
    CPPUNIT_ASSERT(client.put("k", "v").status.code() == StatusCode::kUnavailable);
    CPPUNIT_ASSERT(client.put("", "v").status.code() == StatusCode::kInvalid);
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(CancellationTest);

}  // namespace rkv::client
