#include "client/core/write_session.h"

#include <cppunit/extensions/HelperMacros.h>

#include <memory>
#include <vector>

#include "fake_operation.h"
#include "fake_replica.h"
#include "os/net/event_loop.h"

namespace rkv::client {

// SESSION is asked of a FakeReplica; the writes are FakeOperations, which call no server.
class WriteSessionTest : public CppUnit::TestFixture, private Delivery::Listener {
  CPPUNIT_TEST_SUITE(WriteSessionTest);
  CPPUNIT_TEST(asks_once_for_all_writes_that_wait);
  CPPUNIT_TEST(a_write_waits_for_room);
  CPPUNIT_TEST(a_write_whose_id_has_expired_gets_one_of_a_new_session);
  CPPUNIT_TEST(gives_up_a_write_that_waits_too_long);
  CPPUNIT_TEST_SUITE_END();

 public:
  void tearDown() override {
    operations_.close();
    delivery_.close();
  }

  void asks_once_for_all_writes_that_wait() {
    replica_.set_first_sequence(5);
    const std::vector<FakeOperation*> writes = {send(), send(), send()};
    CPPUNIT_ASSERT(session_.question() != nullptr);
    await_copy(*writes.back());
    CPPUNIT_ASSERT(session_.question() == nullptr);
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, replica_.questions("session"));
    for (std::size_t i = 0; i < writes.size(); ++i) {
      CPPUNIT_ASSERT_EQUAL(std::uint64_t{5 + i}, writes[i]->sent().at(0).id.sequence);
    }
  }

  void a_write_waits_for_room() {
    FakeOperation* first = send();
    for (std::uint64_t i = 1; i < WriteIds::kWindow; ++i) send();
    FakeOperation* last = send();
    await_copy(*first);
    CPPUNIT_ASSERT(last->sent().empty());
    first->answer(Status());
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, last->sent().size());
    CPPUNIT_ASSERT_EQUAL(WriteIds::kWindow + 1, last->sent()[0].id.sequence);
  }

  void a_write_whose_id_has_expired_gets_one_of_a_new_session() {
    FakeOperation* write = send();
    await_copy(*write);
    replica_.set_first_sequence(100);
    write->answer({StatusCode::kExpired, "for the test"});
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, write->sent().size());
    loop_.run_until([write] { return write->sent().size() == 2; }, kNever);
    CPPUNIT_ASSERT_EQUAL(std::uint64_t{100}, write->sent()[1].id.sequence);
    CPPUNIT_ASSERT_EQUAL(std::uint64_t{100}, write->sent()[1].id.first_outstanding);
  }

  void gives_up_a_write_that_waits_too_long() {
    await_copy(*send());
    for (std::uint64_t i = 1; i < WriteIds::kWindow; ++i) send();
    FakeOperation* late = send({milliseconds(20)});
    loop_.run_until([this] { return !given_up_.empty(); }, kNever);
    CPPUNIT_ASSERT(given_up_ == std::vector<const Operation*>{late});
  }

 private:
  void ended(Operation& operation, const Status& status) override {
    const std::unique_ptr<Operation> removed = operations_.remove(operation);
    ids_.end(removed->sequence);
    operations_.end(*removed, status, false);
    session_.go_on();
  }
  void gave_up(Operation& operation) override {
    given_up_.push_back(&operation);
    ended(operation, Status::unavailable("for the test"));
  }
  void expired(Operation& write) override { session_.send_again(write); }

  FakeOperation* send(const CallOptions& options = {}) {
    auto write = std::make_unique<FakeOperation>(Effect::kWrites, 0, nullptr, options);
    FakeOperation* sent = write.get();
    session_.send(operations_.add(std::move(write)));
    return sent;
  }
  void await_copy(const FakeOperation& write) {
    loop_.run_until([&write] { return !write.sent().empty(); }, kNever);
  }

  const ClientOptions options_{seconds(60)};
  FakeReplica replica_{1};
  net::EventLoop loop_;
  LoopEnvironment environment_{loop_};
  OperationTable operations_{environment_.timers(), options_};
  WriteIds ids_{1};
  Delivery delivery_{environment_, over_tcp({replica_.address()}), options_, ids_, *this};
  WriteSession session_{environment_.timers(), options_, operations_, ids_, delivery_, *this};
  std::vector<const Operation*> given_up_;
};
CPPUNIT_TEST_SUITE_REGISTRATION(WriteSessionTest);

}  // namespace rkv::client
