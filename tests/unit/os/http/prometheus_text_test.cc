#include "os/http/prometheus_text.h"

#include <cppunit/extensions/HelperMacros.h>

#include <string>

namespace rkv::http {
namespace {

class PrometheusTextTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(PrometheusTextTest);
  CPPUNIT_TEST(names_end_with_their_base_unit);
  CPPUNIT_TEST(a_label_stays_text);
  CPPUNIT_TEST(a_bucket_includes_its_bound_and_those_below);
  CPPUNIT_TEST_SUITE_END();

  void names_end_with_their_base_unit() {
    metrics_.add_counter("state_bytes_sent", "sent", [] { return 7; });
    metrics_.add_gauge("age_ms", "milliseconds since then", [] { return 1500; });
    metrics_.add_gauge("key_seconds_left", "left", [] { return 9; });
    CPPUNIT_ASSERT_EQUAL(std::string("# HELP p_state_sent_bytes_total sent\n"
                                     "# TYPE p_state_sent_bytes_total counter\n"
                                     "p_state_sent_bytes_total 7\n"
                                     "# HELP p_age_seconds seconds since then\n"
                                     "# TYPE p_age_seconds gauge\n"
                                     "p_age_seconds 1.5\n"
                                     "# HELP p_key_left_seconds left\n"
                                     "# TYPE p_key_left_seconds gauge\n"
                                     "p_key_left_seconds 9\n"),
                         prometheus_text("p_", metrics_));
  }

  void a_label_stays_text() {
    metrics_.add_family({"f", Metric::Kind::kGauge, "help", {"a", "b"}, [](MetricFamily::Add add) {
                           add({"x\"} 1\n\\", ""}, 2);
                         }});
    expect_line(R"(f{a="x\"} 1\n\\",b=""} 2)");
  }

  void a_bucket_includes_its_bound_and_those_below() {
    LatencyCounts counts;
    counts.add({});
    counts.add(microseconds(25));
    counts.add(microseconds(25) + Duration{1}, 3);
    counts.add(seconds(3600));
    metrics_.add_histogram("h", "help", [&counts] { return counts; });
    expect_line(R"(h_bucket{le="2.5e-05"} 2)");
    expect_line(R"(h_bucket{le="5e-05"} 5)");
    expect_line(R"(h_bucket{le="6.5536"} 5)");
    expect_line(R"(h_bucket{le="+Inf"} 6)");
    expect_line("h_count 6");
  }

 private:
  void expect_line(const std::string& line) const {
    const std::string text = prometheus_text("", metrics_);
    CPPUNIT_ASSERT_MESSAGE(text, text.contains('\n' + line + '\n'));
  }

  Metrics metrics_;
};
CPPUNIT_TEST_SUITE_REGISTRATION(PrometheusTextTest);

}  // namespace
}  // namespace rkv::http
