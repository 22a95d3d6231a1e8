#include "server/transfer/state_sender.h"

#include <cppunit/extensions/HelperMacros.h>

#include <optional>
#include <string>
#include <utility>

#include "base/log.h"
#include "os/net/loop_timers.h"

namespace rkv::transfer {
namespace {

constexpr ReplicaId kSecond{2};
constexpr ReplicaId kThird{3};

// Has one file with the content "0123456789".
class FakeSource final : public env::StateSource {
 public:
  explicit FakeSource(net::EventLoop& loop) : loop_(loop) {}

  void make_copy(CopyDone done) override {
    ++copies;
    loop_.post([this, done] {
      env::StateFiles files;
      files.position = position;
      files.files = {{"file", 10, {}}};
      done(files);
    });
  }
  void read(std::size_t file, std::uint64_t offset, std::size_t size, ReadDone done) override {
    CPPUNIT_ASSERT_EQUAL(std::size_t{0}, file);
    loop_.post([offset, size, done] { done(std::string("0123456789").substr(offset, size)); });
  }
  void drop_copy() override { ++dropped; }

  Position position = 7;
  int copies = 0;
  int dropped = 0;

 private:
  net::EventLoop& loop_;
};

class StateSenderTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(StateSenderTest);
  CPPUNIT_TEST(sends_a_copy_in_parts);
  CPPUNIT_TEST(another_replica_waits_for_its_turn);
  CPPUNIT_TEST(a_new_copy_replaces_the_last_one);
  CPPUNIT_TEST(a_state_that_is_not_newer_is_not_sent);
  CPPUNIT_TEST(a_part_has_a_limit);
  CPPUNIT_TEST_SUITE_END();

 private:
  Result<env::StateFiles> files(ReplicaId to, Position above = 0) {
    std::optional<Result<env::StateFiles>> result;
    sender_.files(to, {above}, [&result](Result<env::StateFiles> got) { result = std::move(got); });
    run_until([&result] { return result.has_value(); });
    return *result;
  }
  Result<env::StatePart> part(ReplicaId to, const env::StatePartWanted& wanted) {
    std::optional<Result<env::StatePart>> result;
    sender_.part(to, wanted, [&result](Result<env::StatePart> got) { result = std::move(got); });
    run_until([&result] { return result.has_value(); });
    return *result;
  }
  void run_until(const std::function<bool()>& condition) {
    CPPUNIT_ASSERT(loop_.run_until(condition, net::EventLoop::read_clock() + seconds(20)));
  }

  void sends_a_copy_in_parts() {
    const Result<env::StateFiles> copy = files(kSecond);
    CPPUNIT_ASSERT_EQUAL(Position{7}, copy.value().position);
    const Result<env::StatePart> got = part(kSecond, {copy.value().copy, 0, 2, 5});
    CPPUNIT_ASSERT_EQUAL(std::string("23456"), got.value().data);
    CPPUNIT_ASSERT_EQUAL(std::uint64_t{5}, sender_.sent_bytes());
    CPPUNIT_ASSERT_MESSAGE("it keeps its log for the receiver", kept_until_ > loop_.now());
  }

  void another_replica_waits_for_its_turn() {
    const Result<env::StateFiles> copy = files(kSecond);
    const Status refused = files(kThird).status();
    CPPUNIT_ASSERT(refused.code() == StatusCode::kBusy);
    CPPUNIT_ASSERT(refused.reason().contains("replica 2"));
    CPPUNIT_ASSERT(part(kSecond, {copy.value().copy, 0, 0, 10}).ok());
    CPPUNIT_ASSERT(!part(kThird, {copy.value().copy, 0, 0, 10}).ok());
  }

  void a_new_copy_replaces_the_last_one() {
    const std::uint64_t first = files(kSecond).value().copy;
    const std::uint64_t second = files(kSecond).value().copy;
    CPPUNIT_ASSERT_EQUAL(2, source_.copies);
    CPPUNIT_ASSERT(part(kSecond, {first, 0, 0, 1}).status().code() == StatusCode::kUnavailable);
    CPPUNIT_ASSERT(part(kSecond, {second, 0, 0, 1}).ok());
  }

  void a_state_that_is_not_newer_is_not_sent() {
    CPPUNIT_ASSERT(files(kSecond, 7).status().code() == StatusCode::kUnavailable);
    CPPUNIT_ASSERT_EQUAL(1, source_.dropped);
    CPPUNIT_ASSERT_MESSAGE("the next one has its turn", files(kThird, 6).ok());
  }

  void a_part_has_a_limit() {
    const std::uint64_t copy = files(kSecond).value().copy;
    const env::StatePartWanted large{copy, 0, 0, env::kStatePartMax + 1};
    CPPUNIT_ASSERT(part(kSecond, large).status().code() == StatusCode::kInvalid);
    CPPUNIT_ASSERT(part(kSecond, {copy, 0, 0, 0}).status().code() == StatusCode::kInvalid);
  }

  net::EventLoop loop_;
  net::LoopTimers timers_{loop_};
  NullLogger logger_;
  FakeSource source_{loop_};
  TimePoint kept_until_ = kLongAgo;
  StateSender sender_{
      source_, [this](TimePoint until) { kept_until_ = until; }, timers_, logger_, {}};
};

CPPUNIT_TEST_SUITE_REGISTRATION(StateSenderTest);

}  // namespace
}  // namespace rkv::transfer
