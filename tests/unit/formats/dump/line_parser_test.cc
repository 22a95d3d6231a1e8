// The quick ways of reading and writing dumps, beside the plain ones.

#include "formats/dump/line_parser.h"

#include <cppunit/extensions/HelperMacros.h>

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/random.h"
#include "formats/dump/dump_format.h"
#include "fuzz/reference_dump.h"

namespace rkv {

class LineParserTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(LineParserTest);
  CPPUNIT_TEST(changed_lines_are_read_and_refused_as_by_the_library);
  CPPUNIT_TEST(numbers_keep_their_types);
  CPPUNIT_TEST(both_sides_of_its_limits_are_as_with_the_library);
  CPPUNIT_TEST(entries_are_written_as_by_the_library);
  CPPUNIT_TEST(base64_takes_only_what_it_writes);
  CPPUNIT_TEST_SUITE_END();

  static constexpr int kRounds = 50'000;

  std::string some_of(const std::vector<std::string>& pieces, std::size_t count_max) {
    std::string text;
    for (std::size_t count = random_.below(count_max + 1); count > 0; --count) {
      const bool is_any_byte = random_.below(16) == 0;
      text += is_any_byte ? std::string(1, static_cast<char>(random_.next()))
                          : pieces[random_.below(pieces.size())];
    }
    return text;
  }

  std::string some_bytes() {
    return some_of({"a", "text ", "\"", "\\", "\n", "\t", "/", "\xc3\xbc", "\xf0\x9f\x98\x80"}, 8);
  }

  void expect_as_library(const std::string& line) {
    CPPUNIT_ASSERT_MESSAGE(printable(line, 300), fuzz::parses_as_reference(parser_, line));
  }

  void changed_lines_are_read_and_refused_as_by_the_library() {
    const std::vector<std::string> pieces = {"\\u0000",
                                             "\\u00e4",
                                             "\\ud83d",
                                             "\\ude00",
                                             "\\ud83d\\ude00",
                                             "\\u12",
                                             "\\/",
                                             "\\b",
                                             "\\x",
                                             "\xef\xbb\xbf",
                                             "\xed\xa0\x80",
                                             "\xc0\x80",
                                             "\"key\":",
                                             "\"\",",
                                             "\"key\":\"\",",
                                             "-",
                                             "0",
                                             ".5",
                                             "e2",
                                             "null",
                                             "[]",
                                             "{}",
                                             "}",
                                             ",",
                                             " ",
                                             "\r",
                                             "\f",
                                             "\x7f",
                                             {'\0'},
                                             "\\u006b"};
    int objects = 0;
    for (int round = 0; round < kRounds; ++round) {
      std::string line = dump_entry(some_bytes(), some_bytes(), {random_.below(2), 1000});
      line.pop_back();
      line.replace(random_.below(line.size() + 1), random_.below(2), some_of(pieces, 2));
      expect_as_library(line);
      objects += parser_.parse(line).ok() ? 1 : 0;
    }
    CPPUNIT_ASSERT(objects > kRounds / 4 && objects < kRounds / 4 * 3);
  }

  void numbers_keep_their_types() {
    for (const std::string number :
         {"0", "-0", "1", "-1", "01", "1.0", "1e2", "1e999", "+1", "9223372036854775808",
          "18446744073709551615", "18446744073709551616", "28446744073709551615"}) {
      expect_as_library(R"({"ttl_ms":)" + number + "}");
    }
  }

  void both_sides_of_its_limits_are_as_with_the_library() {
    std::string fields = R"({"key":"a")";
    for (std::size_t count = 2; count <= kDumpLineItemsMax + 1; ++count) {
      fields += R"(,"key":"b")";
      expect_as_library(fields + "}");
    }
    CPPUNIT_ASSERT(parser_.parse(fields + "}").status().code() == StatusCode::kOverLimit);
    const std::string value(kDumpLineMax - 8, 'v');
    CPPUNIT_ASSERT(parser_.parse(R"({"v":")" + value + "\"}").value() == Json({{"v", value}}));
  }

  void entries_are_written_as_by_the_library() {
    for (int round = 0; round < kRounds; ++round) {
      const std::string key = some_bytes();
      const std::string value = some_bytes();
      CPPUNIT_ASSERT_MESSAGE(printable(key) + " " + printable(value),
                             fuzz::has_reference_entry(key, value, round % 2 == 0));
    }
  }

  void base64_takes_only_what_it_writes() {
    for (int round = 0; round < kRounds; ++round) {
      const std::string text = some_of(
          {"AAAA", "Zm9v", "Zg==", "Zm8=", "    ", "\n\n\n\n", "----", "A", "/", "=", "==", " "},
          5);
      CPPUNIT_ASSERT_MESSAGE(printable(text), fuzz::has_reference_base64(text));
    }
  }

  Random random_{1};
  LineParser parser_{kDumpLineItemsMax};
};

CPPUNIT_TEST_SUITE_REGISTRATION(LineParserTest);

}  // namespace rkv
