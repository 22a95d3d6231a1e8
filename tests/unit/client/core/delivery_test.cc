#include "client/core/delivery.h"

#include <cppunit/extensions/HelperMacros.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "client/core/procedures.h"
#include "dead_server.h"
#include "fake_operation.h"
#include "fake_replica.h"
#include "os/net/event_loop.h"

namespace rkv::client {
namespace {

using CallKind = rpc::CallOutcome::Kind;
using Names = std::vector<std::string>;

constexpr Duration kTimeout = seconds(60);

Status failing(StatusCode code) { return {code, "for the test"}; }

}  // namespace

// The servers are never called, as a FakeOperation calls none.
class DeliveryTest : public CppUnit::TestFixture, private Delivery::Listener {
  CPPUNIT_TEST_SUITE(DeliveryTest);
  CPPUNIT_TEST(goes_to_the_next_server_without_an_answer);
  CPPUNIT_TEST(awaits_a_single_server_beyond_its_patience);
  CPPUNIT_TEST(keeps_time_for_the_other_servers);
  CPPUNIT_TEST(asks_a_busy_server_three_times);
  CPPUNIT_TEST(leaves_a_stopping_server_at_once);
  CPPUNIT_TEST(repeats_a_write_in_doubt_only_if_its_id_protects);
  CPPUNIT_TEST(an_expired_write_needs_a_new_id_unless_a_copy_may_have_run);
  CPPUNIT_TEST(an_expired_write_over_udp_has_ended);
  CPPUNIT_TEST(does_not_retry_a_refused_change_just_before_its_deadline);
  CPPUNIT_TEST(a_retry_that_the_deadline_cuts_short_keeps_the_earlier_reason);
  CPPUNIT_TEST_SUITE_END();

 public:
  void goes_to_the_next_server_without_an_answer() {
    Delivery delivery(environment_, both(), options(), ids_, *this);
    FakeOperation read(Effect::kReads);
    send(delivery, read);
    read.fail(CallKind::kUnknown);
    CPPUNIT_ASSERT(servers_of(read) == (Names{first_name_, second_name_}));
    CPPUNIT_ASSERT(events_.empty());
    read.answer(Status());
    CPPUNIT_ASSERT_EQUAL(std::string("ended: ok"), events_.at(0));
    CPPUNIT_ASSERT_EQUAL(second_name_, read.answerer.server);
  }

  void awaits_a_single_server_beyond_its_patience() {
    Delivery delivery(environment_, over_tcp({first_.address()}), options(), ids_, *this);
    FakeOperation read(Effect::kReads, 0, nullptr, {.patience = milliseconds(40)});
    send(delivery, read);
    loop_.run_until([&] { return !events_.empty(); }, read.begun + milliseconds(200));
    CPPUNIT_ASSERT(events_.empty() && read.sent().size() == 1 && read.sent()[0].open->is_open);
  }

  void keeps_time_for_the_other_servers() {
    Delivery delivery(environment_, both(), options(), ids_, *this);
    FakeOperation read(Effect::kReads, 0, nullptr, {.patience = kTimeout});
    send(delivery, read);
    CPPUNIT_ASSERT(read.copies.at(0)->patience <= kTimeout / 2);
  }

  void asks_a_busy_server_three_times() {
    Delivery delivery(environment_, both(), options(), ids_, *this);
    FakeOperation read(Effect::kReads);
    send(delivery, read);
    for (std::size_t copies = 2; copies <= 4; ++copies) {
      read.answer(failing(StatusCode::kBusy));
      CPPUNIT_ASSERT_EQUAL(copies - 1, read.sent().size());  // after a pause only
      loop_.run_until([&] { return read.sent().size() == copies; }, kNever);
    }
    CPPUNIT_ASSERT(servers_of(read) ==
                   (Names{first_name_, first_name_, first_name_, second_name_}));
  }

  void leaves_a_stopping_server_at_once() {
    Delivery delivery(environment_, both(), options(), ids_, *this);
    FakeOperation first(Effect::kReads);
    send(delivery, first);
    first.answer({StatusCode::kBusy, "for the test", Cause::kStopping});
    CPPUNIT_ASSERT(servers_of(first) == (Names{first_name_, second_name_}));
    FakeOperation later(Effect::kReads);
    send(delivery, later);
    CPPUNIT_ASSERT(servers_of(later) == (Names{second_name_}));
  }

  void repeats_a_write_in_doubt_only_if_its_id_protects() {
    Delivery delivery(environment_, both(), options(), ids_, *this);
    for (const bool protects : {false, true}) {
      ids_.open({1, protects});
      FakeOperation write(Effect::kWrites);
      send(delivery, write);
      write.fail(CallKind::kUnknown);
      CPPUNIT_ASSERT(write.may_have_run);
      CPPUNIT_ASSERT_EQUAL(std::size_t{protects ? 2U : 1U}, write.sent().size());
      CPPUNIT_ASSERT(write.sent().front().id == write.sent().back().id);
    }
    CPPUNIT_ASSERT(events_ == std::vector<std::string>{"gave up"});
  }

  void an_expired_write_needs_a_new_id_unless_a_copy_may_have_run() {
    ids_.open({1, true});
    Delivery delivery(environment_, over_tcp({first_.address()}), options(), ids_, *this);
    FakeOperation single(Effect::kWrites);
    send(delivery, single);
    single.answer(failing(StatusCode::kExpired));
    FakeOperation repeated(Effect::kWrites);
    send(delivery, repeated);
    repeated.fail(CallKind::kUnknown);
    loop_.run_until([&] { return repeated.sent().size() == 2; }, kNever);
    repeated.answer(failing(StatusCode::kExpired));
    CPPUNIT_ASSERT_EQUAL(std::size_t{2}, events_.size());
    CPPUNIT_ASSERT_EQUAL(std::string("expired"), events_[0]);
    CPPUNIT_ASSERT_EQUAL(ended_as_expired_, events_[1]);
  }

  void an_expired_write_over_udp_has_ended() {
    Delivery delivery(environment_, both(), options(), ids_, *this);
    FakeOperation write(Effect::kWrites);
    send(delivery, write);
    write.answer(failing(StatusCode::kExpired));
    CPPUNIT_ASSERT(events_ == std::vector<std::string>{ended_as_expired_});
  }

  void does_not_retry_a_refused_change_just_before_its_deadline() {
    FakeOperation write(Effect::kWrites);
    write.sequence = ids_.begin();
    const std::unique_ptr<Operation> change = Call<ChangeMembers>::make({}, {}, {});
    Delivery delivery(environment_, both(), options(), ids_, *this);
    for (Operation* operation : std::vector<Operation*>{&write, change.get()}) {
      operation->deadline = net::EventLoop::read_clock() + seconds(1);
      operation->begun = TimePoint{operation->deadline.ns - kTimeout.ns};
      operation->rounds = 1;
      delivery.send(*operation);
      CPPUNIT_ASSERT(operation->tried.empty());
    }
    CPPUNIT_ASSERT(events_ == (std::vector<std::string>{"gave up", "gave up"}));
  }

  void a_retry_that_the_deadline_cuts_short_keeps_the_earlier_reason() {
    ids_.open({1, true});
    Delivery delivery(environment_, over_tcp({first_.address()}), options(), ids_, *this);
    const auto reason_after = [&](Effect effect, CallKind last) {
      FakeOperation operation(effect);
      send(delivery, operation);
      operation.answer({StatusCode::kBusy, "there is no leader"});
      loop_.run_until([&] { return operation.sent().size() == 2; }, kNever);
      operation.deadline = operation.copies.at(0)->opened_at;
      operation.fail(last);
      loop_.run_until([&] { return !events_.empty(); }, kNever);
      CPPUNIT_ASSERT(std::exchange(events_, {}) == std::vector<std::string>{"gave up"});
      CPPUNIT_ASSERT_EQUAL(std::size_t{1}, operation.reasons.size());
      return operation.reasons[0].text;
    };
    const std::string earlier = "there is no leader";
    CPPUNIT_ASSERT_EQUAL(earlier, reason_after(Effect::kReads, CallKind::kUnknown));
    CPPUNIT_ASSERT_EQUAL(earlier, reason_after(Effect::kWrites, CallKind::kNotSent));
    // This copy makes the outcome unknown, and the message must say why.
    CPPUNIT_ASSERT(reason_after(Effect::kWrites, CallKind::kUnknown) != earlier);
  }

 private:
  void ended(Operation&, const Status& status) override {
    events_.push_back("ended: " + status.to_string());
  }
  void gave_up(Operation&) override { events_.emplace_back("gave up"); }
  void expired(Operation&) override { events_.emplace_back("expired"); }

  static ClientOptions options() {
    ClientOptions options;
    options.discover = false;
    return options;
  }
  void send(Delivery& delivery, FakeOperation& operation) {
    operation.begun = net::EventLoop::read_clock();
    operation.deadline = operation.begun + kTimeout;
    if (operation.effect == Effect::kWrites) operation.sequence = ids_.begin();
    delivery.send(operation);
  }
  // Over TCP, each of several servers would have to name its cluster.
  Target both() const { return over_udp({first_.address(), second_.address()}); }
  static Names servers_of(const FakeOperation& operation) {
    Names servers;
    servers.reserve(operation.sent().size());
    for (const FakeOperation::Copy& each : operation.sent()) servers.push_back(each.server);
    return servers;
  }

  const std::string ended_as_expired_ = "ended: " + failing(StatusCode::kExpired).to_string();
  DeadServer first_;
  DeadServer second_;
  const std::string first_name_ = first_.address().name();
  const std::string second_name_ = second_.address().name();
  net::EventLoop loop_;
  LoopEnvironment environment_{loop_};
  WriteIds ids_{1};
  std::vector<std::string> events_;
};
CPPUNIT_TEST_SUITE_REGISTRATION(DeliveryTest);

}  // namespace rkv::client
