#include "base/plain_text.h"

#include <cppunit/extensions/HelperMacros.h>

#include <string>

namespace rkv {
namespace {

using std::string_literals::operator""s;

class PlainTextTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(PlainTextTest);
  CPPUNIT_TEST(keeps_ordinary_text);
  CPPUNIT_TEST(drops_a_byte_order_mark);
  CPPUNIT_TEST(converts_utf16_and_utf32);
  CPPUNIT_TEST(keeps_other_encodings);
  CPPUNIT_TEST(unifies_line_ends);
  CPPUNIT_TEST(refuses_data_that_is_no_text);
  CPPUNIT_TEST_SUITE_END();

  void keeps_ordinary_text() {
    CPPUNIT_ASSERT_EQUAL(""s, to_plain_text("").value());
    CPPUNIT_ASSERT_EQUAL("a\tb\n\nK\xc3\xbc"s, to_plain_text("a\tb\n\nK\xc3\xbc").value());
  }

  void drops_a_byte_order_mark() {
    CPPUNIT_ASSERT_EQUAL("color"s, to_utf8("\xef\xbb\xbf"
                                           "color")
                                       .value());
  }

  void converts_utf16_and_utf32() {
    CPPUNIT_ASSERT_EQUAL("z"s, to_utf8("\xff\xfe\0\0z\0\0\0"s).value());
    CPPUNIT_ASSERT_EQUAL("z"s, to_utf8("\0\0\xfe\xff\0\0\0z"s).value());
    CPPUNIT_ASSERT_EQUAL("K\xc3\xbc\n"s, to_utf8("\xff\xfeK\0\xfc\0\n\0"s).value());
    CPPUNIT_ASSERT_EQUAL("K\xc3\xbc\n"s, to_utf8("\xfe\xff\0K\0\xfc\0\n"s).value());
    CPPUNIT_ASSERT_EQUAL("\xf0\x9f\x98\x80"s, to_utf8("\xff\xfe\x3d\xd8\x00\xde"s).value());
  }

  void keeps_other_encodings() { CPPUNIT_ASSERT_EQUAL("K\xfc"s, to_utf8("K\xfc").value()); }

  void unifies_line_ends() {
    CPPUNIT_ASSERT_EQUAL("a\nb\n\rc\r"s, to_plain_text("a\r\nb\n\rc\r").value());
    CPPUNIT_ASSERT_EQUAL("a\r\nb"s, to_utf8("a\r\nb").value());
  }

  void refuses_data_that_is_no_text() {
    for (const std::string& bytes : {"\x1f\x8b\x08"s, "\x28\xb5\x2f\xfd."s, "a\0b\0"s,
                                     "\xff\xfe"
                                     "a"s,
                                     "\xff\xfe\0\xd8"s}) {
      CPPUNIT_ASSERT(to_utf8(bytes).status().code() == StatusCode::kInvalid);
    }
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(PlainTextTest);

}  // namespace
}  // namespace rkv
