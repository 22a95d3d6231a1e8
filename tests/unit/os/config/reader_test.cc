#include "os/config/reader.h"

#include <cppunit/extensions/HelperMacros.h>

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "os/config/values.h"

namespace rkv::config {
namespace {

// The tests of rkvd's options cover the rest.
class OptionReaderTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(OptionReaderTest);
  CPPUNIT_TEST(the_command_line_has_precedence_and_is_told_apart);
  CPPUNIT_TEST(other_variables_are_ignored_without_a_check);
  CPPUNIT_TEST(a_refusal_names_the_option);
  CPPUNIT_TEST_SUITE_END();

 public:
  void the_command_line_has_precedence_and_is_told_apart() {
    const Result<Given> given = run({"-n", "line"}, {"MY_TOOL_NAME=other", "MY_TOOL_SIZE_MB=3"});
    CPPUNIT_ASSERT_EQUAL(std::string("line"), name_);
    CPPUNIT_ASSERT_EQUAL(std::uint64_t{3} << 20, size_);
    CPPUNIT_ASSERT(given.value().on_command_line == std::set<std::string>{"name"});
  }

  void other_variables_are_ignored_without_a_check() {
    const Result<Given> given = run({}, {"MY_TOOL_PORT=1", "MY_TOOL_VERSION=3", "MY_NAME=x"});
    CPPUNIT_ASSERT(given.value().text.empty() && name_.empty());
    CPPUNIT_ASSERT_EQUAL(std::uint64_t{2} << 20, size_);
  }

  void a_refusal_names_the_option() {
    CPPUNIT_ASSERT_EQUAL(std::string("--size-mb must be from 1Mi to 8Mi"),
                         run({}, {"MY_TOOL_SIZE_MB=9"}).status().reason());
    CPPUNIT_ASSERT(run({"--frob"}, {}).status().reason().ends_with("'--frob'; ask"));
  }

 private:
  Result<Given> run(std::vector<const char*> arguments, std::vector<const char*> environment) {
    Syntax syntax = {"my-tool", "", po::options_description(), "; ask"};
    po::options_description_easy_init add = syntax.known.add_options();
    add("name,n", text(&name_, "NAME"), "");
    add("size-mb", size(&size_, 1U << 20, {2, 1, 8}), "");
    add("version", "");
    arguments.insert(arguments.begin(), "my-tool");
    environment.push_back(nullptr);
    return read(syntax, static_cast<int>(arguments.size()), arguments.data(), environment.data());
  }

  std::string name_;
  std::uint64_t size_ = 0;
};
CPPUNIT_TEST_SUITE_REGISTRATION(OptionReaderTest);

}  // namespace
}  // namespace rkv::config
