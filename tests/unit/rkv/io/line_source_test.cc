#include "rkv/io/line_source.h"

#include <cppunit/extensions/HelperMacros.h>

#include <fstream>
#include <string>

#include "contract/temporary_directory.h"
#include "rkv/syntax/words.h"

namespace rkv::cli {

class LineSourceTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(LineSourceTest);
  CPPUNIT_TEST(gives_single_lines);
  CPPUNIT_TEST(keeps_quoted_lines_together);
  CPPUNIT_TEST(takes_all_for_a_quote_that_is_not_closed);
  CPPUNIT_TEST(ends_behind_a_line_that_is_too_long);
  CPPUNIT_TEST_SUITE_END();

 public:
  void gives_single_lines() {
    CPPUNIT_ASSERT_EQUAL(std::string("1[a]2[]3[\"b\" 'c']4[# it's]5[end]"),
                         read("a\n\n\"b\" 'c'\n# it's\nend"));
  }

  void keeps_quoted_lines_together() {
    CPPUNIT_ASSERT_EQUAL(std::string("1[put a \"x\n# 'y'\n\nz\"]5[get a]6['\n\"' \"\n'\"]9[b]"),
                         read("put a \"x\n# 'y'\n\nz\"\nget a\n'\n\"' \"\n'\"\nb\n"));
  }

  void takes_all_for_a_quote_that_is_not_closed() {
    CPPUNIT_ASSERT_EQUAL(std::string("1[a]2[put 'b\ndel c]"), read("a\nput 'b\ndel c\n"));
  }

  void ends_behind_a_line_that_is_too_long() {
    const std::string expected =
        "1[a]2(" + line_too_long(kLineSizeMax).reason() + "; nothing after it is read)";
    CPPUNIT_ASSERT_EQUAL(expected, read("a\n" + std::string(kLineSizeMax + 1, 'x') + "\nb\n"));
    const std::string half(kLineSizeMax / 2, 'x');
    CPPUNIT_ASSERT(read("a\n'" + half + "\n" + half + "'\nb\n")
                       .starts_with("1[a]2(a quote of line 2 is not closed within "));
  }

 private:
  // Every line with its number, up to the end.
  static std::string read(const std::string& content) {
    const contract::TemporaryDirectory directory;
    const std::string path = directory.path().string() + "/lines";
    std::ofstream(path, std::ios::binary) << content;
    FileLines lines(InputFile::open(path).value());
    std::string all;
    while (true) {
      const Result<std::optional<std::string>> line = lines.next("");
      if (line.ok() && !line.value()) return all;
      all += std::to_string(lines.line());
      all += line.ok() ? "[" + *line.value() + "]" : "(" + line.status().reason() + ")";
    }
  }
};
CPPUNIT_TEST_SUITE_REGISTRATION(LineSourceTest);

}  // namespace rkv::cli
