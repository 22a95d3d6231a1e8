#include "os/config/options_text.h"

#include <cppunit/extensions/HelperMacros.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <string>

namespace rkv::config {
namespace {

// "key=value|key=value", or the reason.
std::string read(std::string_view bytes) {
  const Result<std::vector<ConfigLine>> lines = parse_config(bytes, "my.conf");
  if (!lines.ok()) return lines.status().reason();
  std::string text;
  for (const ConfigLine& line : lines.value()) {
    text += (text.empty() ? "" : "|") + line.key + "=" + line.value;
  }
  return text;
}

class OptionsTextTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(OptionsTextTest);
  CPPUNIT_TEST(a_file_means_the_same_however_it_is_saved);
  CPPUNIT_TEST(quotes_are_not_part_of_a_value);
  CPPUNIT_TEST(comments_begin_with_a_number_sign_or_a_semicolon);
  CPPUNIT_TEST(keys_may_be_written_as_variables_are);
  CPPUNIT_TEST(a_wrong_line_is_named);
  CPPUNIT_TEST(a_value_of_the_environment_may_have_quotes);
  CPPUNIT_TEST(the_home_directory_is_found_without_a_shell);
  CPPUNIT_TEST(a_path_that_an_older_release_has_made_is_kept);
  CPPUNIT_TEST_SUITE_END();

 public:
  void a_file_means_the_same_however_it_is_saved() {
    const std::string expected = "data-dir=/srv/a b|id=3";
    CPPUNIT_ASSERT_EQUAL(expected, read("data-dir = /srv/a b\nid=3"));
    CPPUNIT_ASSERT_EQUAL(expected, read("\xef\xbb\xbf"
                                        "data-dir = /srv/a b\r\n\r\nid = 3\r\n"));
    CPPUNIT_ASSERT_EQUAL(expected, read("data-dir\u00a0=\u00a0/srv/a b\u00a0\n  id\t=\t3 \n"));
    std::string utf16 = "\xff\xfe";
    for (const char c : std::string("data-dir = /srv/a b\r\nid = 3\r\n")) utf16 += {c, '\0'};
    CPPUNIT_ASSERT_EQUAL(expected, read(utf16));
  }

  void quotes_are_not_part_of_a_value() {
    CPPUNIT_ASSERT_EQUAL(std::string("data-dir=data"), read("data-dir = \"data\""));
    CPPUNIT_ASSERT_EQUAL(std::string("data-dir=a # b; c"), read("data-dir='a # b; c' # where"));
    CPPUNIT_ASSERT_EQUAL(std::string("data-dir=data"), read("data-dir = \u201cdata\u201d"));
    CPPUNIT_ASSERT_EQUAL(std::string("data-dir=it's"), read("data-dir = it's"));
  }

  void comments_begin_with_a_number_sign_or_a_semicolon() {
    CPPUNIT_ASSERT_EQUAL(std::string("id=1|data-dir=a;b"),
                         read("; one\n# two\nid = 1 ; three\ndata-dir = a;b# four\n"));
    CPPUNIT_ASSERT_EQUAL(std::string("listen="), read("listen = ; nowhere"));
  }

  void keys_may_be_written_as_variables_are() {
    CPPUNIT_ASSERT_EQUAL(std::string("data-dir=x|log-level=INFO"),
                         read("DATA_DIR = x\nLog-Level = INFO"));
  }

  void a_wrong_line_is_named() {
    CPPUNIT_ASSERT_EQUAL(
        std::string("my.conf:2: there is no = in it; a line is key = value: data-dir: x"),
        read("id = 1\ndata-dir: x"));
    CPPUNIT_ASSERT_EQUAL(
        std::string("my.conf:1: there is no = in it; a line is key = value: yes # a = b"),
        read("yes # a = b"));
    CPPUNIT_ASSERT_EQUAL(
        std::string("my.conf:1: there are no sections in this file; leave out [rkvd]"),
        read("[rkvd]\nid = 1"));
    CPPUNIT_ASSERT_EQUAL(std::string("my.conf:1: the closing quote is missing: \"data"),
                         read("data-dir = \"data"));
    CPPUNIT_ASSERT_EQUAL(std::string("my.conf:1: there is text behind the closing quote: 'a' b"),
                         read("data-dir = 'a' b"));
  }

  void a_value_of_the_environment_may_have_quotes() {
    CPPUNIT_ASSERT_EQUAL(std::string("/srv/data"), without_quotes("\"/srv/data\""));
    CPPUNIT_ASSERT_EQUAL(std::string("'a' b # c"), without_quotes("'a' b # c"));
    CPPUNIT_ASSERT_EQUAL(std::string(), without_quotes(""));
  }

  void the_home_directory_is_found_without_a_shell() {
    setenv("HOME", "/home/some", 1);
    for (const std::string path : {"~/data", "$HOME/data", "${HOME}/data"}) {
      CPPUNIT_ASSERT_EQUAL(std::string("/home/some/data"), path_meant(path, path).value());
    }
    CPPUNIT_ASSERT_EQUAL(std::string("/home/some"), path_meant("~", "~").value());
    CPPUNIT_ASSERT_EQUAL(std::string("a~/$b"), path_meant("a~/$b", "a~/$b").value());
    for (const std::string path : {"~some/data", "$DATA/x", "$HOMES"}) {
      CPPUNIT_ASSERT_EQUAL(path + ": write the path in full; nothing replaces its first part here",
                           path_meant(path, path).status().reason());
    }
  }

  void a_path_that_an_older_release_has_made_is_kept() {
    std::string folder = std::filesystem::temp_directory_path() / "options_text_test.XXXXXX";
    CPPUNIT_ASSERT(mkdtemp(folder.data()) != nullptr);
    const std::string plain = folder + "/data";
    const std::string quoted = folder + "/\"data\"";
    CPPUNIT_ASSERT_EQUAL(plain, path_meant(quoted, plain).value());
    std::filesystem::create_directory(quoted);
    CPPUNIT_ASSERT_EQUAL(quoted, path_meant(quoted, plain).value());
    std::filesystem::create_directory(plain);
    CPPUNIT_ASSERT_EQUAL(plain, path_meant(quoted, plain).value());
    std::filesystem::remove_all(folder);
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(OptionsTextTest);

}  // namespace
}  // namespace rkv::config
