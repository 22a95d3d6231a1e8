#include "base/metrics.h"

#include <cppunit/extensions/HelperMacros.h>

#include <cstdint>
#include <string>

namespace rkv {
namespace {

class MetricsTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(MetricsTest);
  CPPUNIT_TEST(keeps_the_order_and_reads_present_values);
  CPPUNIT_TEST(joins_the_problems_that_exist_now);
  CPPUNIT_TEST_SUITE_END();

  void keeps_the_order_and_reads_present_values() {
    Metrics metrics;
    std::uint64_t calls = 1;
    metrics.add_counter("calls", "that have arrived", [&calls] { return calls; });
    metrics.add_gauge("bytes", "in memory", [] { return 7; }, Metric::Shown::kOverTcp);
    calls = 2;
    const Metric& first = metrics.all().at(0);
    const Metric& second = metrics.all().at(1);
    CPPUNIT_ASSERT_EQUAL(std::string("calls"), first.name);
    CPPUNIT_ASSERT_EQUAL(std::uint64_t{2}, first.read());
    CPPUNIT_ASSERT(first.kind == Metric::Kind::kCounter && first.shown == Metric::Shown::kAlways);
    CPPUNIT_ASSERT(second.kind == Metric::Kind::kGauge && second.shown == Metric::Shown::kOverTcp);
  }

  void joins_the_problems_that_exist_now() {
    Metrics metrics;
    std::string first;
    std::string second;
    metrics.add_problem([&first] { return first; });
    metrics.add_problem([&second] { return second; });
    CPPUNIT_ASSERT_EQUAL(std::string(), metrics.problems());
    second = "it fetches a state";
    CPPUNIT_ASSERT_EQUAL(second, metrics.problems());
    first = "it lags";
    CPPUNIT_ASSERT_EQUAL(std::string("it lags; it fetches a state"), metrics.problems());
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(MetricsTest);

}  // namespace
}  // namespace rkv
