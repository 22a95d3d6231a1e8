#include <cppunit/extensions/HelperMacros.h>

#include <cstdint>
#include <memory>
#include <string>

#include "channel_world.h"

namespace rkv::rpc {
namespace {

// ChannelOptions::renews_deadlines.
class SlowCallsTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(SlowCallsTest);
  CPPUNIT_TEST(a_reply_may_take_longer_than_the_deadline);
  CPPUNIT_TEST(other_calls_do_not_keep_a_stalled_one_alive);
  CPPUNIT_TEST_SUITE_END();

 public:
  void setUp() override {
    world_ = std::make_unique<ChannelWorld>();
    world_->options.renews_deadlines = true;
    world_->options.silence_timeout = milliseconds(400);
    world_->open();
    world_->call_and_be_answered();
  }
  void tearDown() override {
    world_->channel.reset();
    world_.reset();
  }

  void a_reply_may_take_longer_than_the_deadline() {
    const Ended& slow = world_->call("slow", kStall);
    const Ended& behind = world_->call("behind", kStall);
    CPPUNIT_ASSERT(world_->run_until([this] { return world_->server.calls().size() == 3; }));
    const std::string reply = rpc::record_of(success_reply(world_->server.calls()[1].xid, {}));
    const std::uint64_t before = world_->channel->bytes_received();
    for (const char byte : reply) {
      world_->server.send(0, std::string(1, byte));
      run_for(kStall / 20);
    }
    world_->finish(slow);
    CPPUNIT_ASSERT_EQUAL(RPC_SUCCESS, slow.status);
    CPPUNIT_ASSERT_EQUAL(before + reply.size(), world_->channel->bytes_received());
    CPPUNIT_ASSERT_EQUAL(0, behind.times);
  }

  void other_calls_do_not_keep_a_stalled_one_alive() {
    const Ended& stalled = world_->call("stalled", milliseconds(300));
    CPPUNIT_ASSERT(world_->run_until([this] { return world_->server.calls().size() == 2; }));
    for (int i = 0; i < 1000 && stalled.times == 0; ++i) {
      world_->call_and_be_answered();
      run_for(milliseconds(10));
    }
    CPPUNIT_ASSERT_EQUAL(RPC_TIMEDOUT, stalled.status);
  }

 private:
  static constexpr Duration kStall = seconds(2);

  void run_for(Duration time) {
    world_->loop.run_until([] { return false; }, net::EventLoop::read_clock() + time);
  }

  std::unique_ptr<ChannelWorld> world_;
};

CPPUNIT_TEST_SUITE_REGISTRATION(SlowCallsTest);

}  // namespace
}  // namespace rkv::rpc
