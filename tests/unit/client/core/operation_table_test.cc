#include "client/core/operation_table.h"

#include <cppunit/extensions/HelperMacros.h>

#include <memory>
#include <vector>

#include "fake_operation.h"
#include "os/net/event_loop.h"

namespace rkv::client {

class OperationTableTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(OperationTableTest);
  CPPUNIT_TEST(counts_what_the_program_began);
  CPPUNIT_TEST(one_operation_may_be_over_the_limit_of_bytes);
  CPPUNIT_TEST(a_refused_operation_ends_in_the_next_turn);
  CPPUNIT_TEST(refuses_everything_when_closed);
  CPPUNIT_TEST(an_operation_has_its_own_timeout_or_that_of_the_client);
  CPPUNIT_TEST_SUITE_END();

 public:
  void counts_what_the_program_began() {
    OperationTable table(environment_.timers(), {});
    Operation& question = table.add(operation(7));
    CPPUNIT_ASSERT_EQUAL(std::size_t{0}, table.count());
    Operation* accepted = table.accept(operation(5));
    CPPUNIT_ASSERT(accepted != nullptr);
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, table.count());
    CPPUNIT_ASSERT_EQUAL(std::size_t{5}, table.bytes());
    CPPUNIT_ASSERT(table.remove(question).get() == &question);
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, table.count());
    CPPUNIT_ASSERT(table.any() == accepted);
    table.remove(*accepted);
    CPPUNIT_ASSERT_EQUAL(std::size_t{0}, table.count());
    CPPUNIT_ASSERT_EQUAL(std::size_t{0}, table.bytes());
    CPPUNIT_ASSERT(table.any() == nullptr);
  }

  void one_operation_may_be_over_the_limit_of_bytes() {
    ClientOptions options;
    options.bytes_max = 10;
    OperationTable table(environment_.timers(), options);
    Operation* large = table.accept(operation(11));
    CPPUNIT_ASSERT(large != nullptr);
    CPPUNIT_ASSERT(table.accept(operation(1)) == nullptr);
    table.remove(*large);
    CPPUNIT_ASSERT(table.accept(operation(1)) != nullptr);
    CPPUNIT_ASSERT(table.accept(operation(9)) != nullptr);
  }

  void a_refused_operation_ends_in_the_next_turn() {
    ClientOptions options;
    options.operations_max = 1;
    OperationTable table(environment_.timers(), options);
    CPPUNIT_ASSERT(table.accept(operation(1), Status::invalid("for the test")) == nullptr);
    CPPUNIT_ASSERT(table.accept(operation(1)) != nullptr);
    CPPUNIT_ASSERT(table.accept(operation(1)) == nullptr);
    CPPUNIT_ASSERT(endings_.empty());
    loop_.run_until([this] { return !endings_.empty(); }, kNever);
    CPPUNIT_ASSERT_EQUAL(std::size_t{2}, endings_.size());
    CPPUNIT_ASSERT(endings_[0].code() == StatusCode::kInvalid);
    CPPUNIT_ASSERT(endings_[1].code() == StatusCode::kBusy);
  }

  void refuses_everything_when_closed() {
    OperationTable table(environment_.timers(), {});
    table.close();
    CPPUNIT_ASSERT(table.accept(operation(1)) == nullptr);
    CPPUNIT_ASSERT(endings_.empty());
    table.end_refused();
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, endings_.size());
    CPPUNIT_ASSERT(endings_[0].code() == StatusCode::kUnavailable);
  }

  void an_operation_has_its_own_timeout_or_that_of_the_client() {
    OperationTable table(environment_.timers(), {seconds(20)});
    const Operation& usual = table.add(operation(1));
    CPPUNIT_ASSERT(usual.deadline == usual.begun + seconds(20));
    const Operation& short_one = table.add(operation(1, {seconds(3)}));
    CPPUNIT_ASSERT(short_one.deadline == short_one.begun + seconds(3));
  }

 private:
  std::unique_ptr<Operation> operation(std::size_t bytes, const CallOptions& options = {}) {
    return std::make_unique<FakeOperation>(Effect::kReads, bytes, &endings_, options);
  }

  net::EventLoop loop_;
  LoopEnvironment environment_{loop_};
  std::vector<Status> endings_;
};
CPPUNIT_TEST_SUITE_REGISTRATION(OperationTableTest);

}  // namespace rkv::client
