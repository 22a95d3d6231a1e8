#include "rkv/syntax/moment.h"

#include <cppunit/extensions/HelperMacros.h>

#include <cstdlib>
#include <optional>
#include <string>

namespace rkv::cli {
namespace {

// In central Europe, half an hour after midnight.
class MomentTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(MomentTest);
  CPPUNIT_TEST(a_number_is_a_revision_and_with_units_an_age);
  CPPUNIT_TEST(a_time_is_local_unless_it_names_a_zone);
  CPPUNIT_TEST(a_change_of_the_clocks_needs_an_offset);
  CPPUNIT_TEST(days_and_names_of_the_local_zone);
  CPPUNIT_TEST(an_unknown_zone_is_refused);
  CPPUNIT_TEST(other_text_is_refused);
  CPPUNIT_TEST_SUITE_END();

 public:
  void setUp() override {
    if (const char* const zone = std::getenv("TZ")) zone_before_ = zone;
    setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1);
    tzset();
  }
  void tearDown() override {
    zone_before_ ? setenv("TZ", zone_before_->c_str(), 1) : unsetenv("TZ");
    tzset();
  }

 private:
  static constexpr std::time_t kNow = 1'772'321'400;

  static void expect_time(const std::string& expected, const char* text) {
    const Moment moment = parse_moment(text, kNow).value();
    CPPUNIT_ASSERT_EQUAL(expected, time_text(moment.number));
    CPPUNIT_ASSERT(parse_moment(expected, kNow).value() == moment);
  }

  void a_number_is_a_revision_and_with_units_an_age() {
    CPPUNIT_ASSERT((parse_moment("1405", kNow).value() == Moment{Moment::Kind::kRevision, 1405}));
    for (const char* text : {"5400s", "90m", "90min", "1.5h", "1h30m", "0d1h29m60s",
                             "90 minutes ago", "0w 1 hour 30 mins"}) {
      CPPUNIT_ASSERT((parse_moment(text, kNow).value() == Moment{Moment::Kind::kAge, 5400}));
    }
  }

  void a_time_is_local_unless_it_names_a_zone() {
    expect_time("2026-03-01T00:30:00+01:00", "@1772321400");
    expect_time("2026-03-01T00:05:00+01:00", "0:05");
    expect_time("2026-03-01T00:05:09+01:00", "23:05:09 UTC");
    expect_time("2025-07-01T14:05:00+02:00", "2025-07-01 14:05");
    expect_time("2025-07-01T16:05:01+02:00", "2025-07-01T14:05:01.714Z");
    expect_time("2025-07-01T21:35:00+02:00", "2025-07-01 14:05:00 -0530");
  }

  void a_change_of_the_clocks_needs_an_offset() {
    for (const char* text : {"2025-03-30 02:30", "2025-10-26 02:30"}) {
      CPPUNIT_ASSERT(parse_moment(text, kNow).status().reason().contains("offset"));
    }
    expect_time("2025-10-26T02:30:00+02:00", "2025-10-26 02:30+02");
  }

  void days_and_names_of_the_local_zone() {
    expect_time("2025-07-01T00:00:00+02:00", "2025-07-01");
    expect_time("2026-03-01T00:00:00+01:00", "today");
    expect_time("2026-02-28T14:05:00+01:00", "yesterday 14:05");
    expect_time("2026-02-27T01:00:00+01:00", "yesterday UTC");
    expect_time("2026-02-28T20:00:00+01:00", "09:00 -10:00");
    expect_time("2025-10-26T02:30:00+01:00", "Sun 2025-10-26 02:30:00 CET");
    expect_time("2025-10-26T02:30:00+02:00", "2025-10-26 02:30 CEST");
    expect_time("2025-07-01T14:05:00+02:00", "~2025-07-01T14:05:00+02:00");
  }

  void an_unknown_zone_is_refused() {
    for (const char* zone : {"Europe/Nowhere", ":Berlin", "Europe", "Etc/GMT+99"}) {
      setenv("TZ", zone, 1);
      CPPUNIT_ASSERT(parse_moment("today", kNow).status().reason().contains("TZ"));
      CPPUNIT_ASSERT(parse_moment("0:05Z", kNow).ok() && parse_moment("1h", kNow).ok());
    }
    for (const char* zone : {"", "UTC", "<+03>-3", "EST5EDT"}) {
      setenv("TZ", zone, 1);
      CPPUNIT_ASSERT(parse_moment("today", kNow).ok());
    }
  }

  void other_text_is_refused() {
    for (const char* text : {"",
                             "0",
                             "-5m",
                             "10ms",
                             "1h30",
                             "m",
                             "14.05",
                             "24:00",
                             "14:60",
                             "2:05 pm",
                             "14:05 EST",
                             "14:05 CEST",
                             "09:00-10:00",
                             "5 ago",
                             "1 month",
                             "14:05 ago",
                             "2026-03-01-14:05",
                             "2026-03-01 14",
                             "2026-02-30 14:05",
                             "26-03-01 14:05",
                             "@",
                             "99999999999999999999"}) {
      CPPUNIT_ASSERT_MESSAGE(text, !parse_moment(text, kNow).ok());
    }
  }

  std::optional<std::string> zone_before_;
};
CPPUNIT_TEST_SUITE_REGISTRATION(MomentTest);

}  // namespace
}  // namespace rkv::cli
