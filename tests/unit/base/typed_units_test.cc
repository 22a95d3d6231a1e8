#include <cppunit/extensions/HelperMacros.h>

#include <cstdint>
#include <map>
#include <string>

#include "base/byte_size.h"
#include "base/duration_text.h"

namespace rkv {
namespace {

class TypedUnitsTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(TypedUnitsTest);
  CPPUNIT_TEST(times_of_go_and_systemd_are_read);
  CPPUNIT_TEST(doubtful_times_are_refused);
  CPPUNIT_TEST(sizes_of_kubernetes_are_read);
  CPPUNIT_TEST(only_a_plain_number_takes_the_unit_of_its_option);
  CPPUNIT_TEST_SUITE_END();

  void times_of_go_and_systemd_are_read() {
    const std::map<std::string, std::int64_t> times_ms = {{"0", 0},
                                                          {".5", 500},
                                                          {"1e3", 1'000'000},
                                                          {"1h30m", 5'400'000},
                                                          {"1h 30min", 5'400'000},
                                                          {"1.5h", 5'400'000},
                                                          {"1m0s", 60'000},
                                                          {"7d", 604'800'000},
                                                          {"5 sec", 5000},
                                                          {"1s1ms", 1001},
                                                          {"2000us", 2}};
    for (const auto& [text, ms] : times_ms)
      CPPUNIT_ASSERT_MESSAGE(text, parse_duration(text) == milliseconds(ms));
  }

  void doubtful_times_are_refused() {
    for (const char* text : {"", "s", "-1", "1h-5m", "1h30", "1M", "1,5h", "nan", "nans", "infs",
                             "1e30", "73001d", "1month", "1:30"}) {
      CPPUNIT_ASSERT_MESSAGE(text, !parse_duration(text));
    }
    CPPUNIT_ASSERT(parse_duration("73000d"));
  }

  void sizes_of_kubernetes_are_read() {
    for (const char* text : {"2Gi", "2G", "2GiB", "2gb", "2048Mi"})
      CPPUNIT_ASSERT_MESSAGE(text, parse_size(text) == std::uint64_t{2} << 30U);
    CPPUNIT_ASSERT(!parse_size("2i") && !parse_size("2Gii") && !parse_size("2Gbi"));
  }

  void only_a_plain_number_takes_the_unit_of_its_option() {
    CPPUNIT_ASSERT(parse_size("3", 1024) == 3072U && parse_size("3B", 1024) == 3U);
    CPPUNIT_ASSERT(parse_duration("3", milliseconds(1)) == milliseconds(3));
    CPPUNIT_ASSERT(parse_duration("3s", milliseconds(1)) == seconds(3));
    CPPUNIT_ASSERT(!parse_duration("3", Duration()));
  }
};
CPPUNIT_TEST_SUITE_REGISTRATION(TypedUnitsTest);

}  // namespace
}  // namespace rkv
