#include "client/core/retry_budget.h"

#include <cppunit/extensions/HelperMacros.h>

#include <cstddef>

namespace rkv::client {
namespace {

class RetryBudgetTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(RetryBudgetTest);
  CPPUNIT_TEST(retries_never_stop_for_good);
  CPPUNIT_TEST(writes_earn_retries_up_to_a_limit);
  CPPUNIT_TEST(the_time_of_a_write_rises_at_once_and_falls_slowly);
  CPPUNIT_TEST_SUITE_END();

 public:
  void retries_never_stop_for_good() {
    CPPUNIT_ASSERT_EQUAL(RetryBudget::kRetriesAtFirst + 1, spend_all());
    now_ = now_ + RetryBudget::kFreeInterval;
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, spend_all());
  }

  void writes_earn_retries_up_to_a_limit() {
    spend_all();
    budget_.served(seconds(1));
    CPPUNIT_ASSERT_EQUAL(std::size_t{2}, spend_all());
    for (std::size_t i = 0; i < kRetriesMax; ++i) budget_.served(seconds(1));
    CPPUNIT_ASSERT_EQUAL(kRetriesMax, spend_all());
  }

  void the_time_of_a_write_rises_at_once_and_falls_slowly() {
    budget_.timed_out(seconds(8));
    CPPUNIT_ASSERT(budget_.time_needed(now_) == Duration());
    budget_.refused(now_);
    CPPUNIT_ASSERT(budget_.time_needed(now_) == seconds(10));
    budget_.served(Duration());
    CPPUNIT_ASSERT(budget_.time_needed(now_) == milliseconds(8750));
    CPPUNIT_ASSERT(budget_.time_needed(now_ + RetryBudget::kOverloadMemory) == Duration());
  }

 private:
  static constexpr std::size_t kRetriesMax = 40;

  std::size_t spend_all() {
    std::size_t retries = 0;
    while (retries < 2 * kRetriesMax && budget_.spend(now_)) ++retries;
    return retries;
  }

  RetryBudget budget_{kRetriesMax};
  TimePoint now_;
};

CPPUNIT_TEST_SUITE_REGISTRATION(RetryBudgetTest);

}  // namespace
}  // namespace rkv::client
