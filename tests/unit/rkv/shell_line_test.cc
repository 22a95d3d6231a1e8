#include "rkv/shell_line.h"

#include <cppunit/extensions/HelperMacros.h>

#include <string>
#include <vector>

namespace rkv::cli {
namespace {

using Texts = std::vector<std::string>;

Options parse_line(std::string_view line, const Options& shell = {}) {
  const Result<Options> parsed = parse_shell_line(line, shell);
  CPPUNIT_ASSERT_MESSAGE(parsed.status().to_string(), parsed.ok());
  return parsed.value();
}

std::string why_no_line(std::string_view line) {
  const Result<Options> parsed = parse_shell_line(line, {});
  return parsed.ok() ? "parsed" : parsed.status().reason();
}

}  // namespace

class ShellLineTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(ShellLineTest);
  CPPUNIT_TEST(takes_a_command_and_its_arguments);
  CPPUNIT_TEST(takes_options_for_this_line_only);
  CPPUNIT_TEST(takes_no_option_out_of_quotes);
  CPPUNIT_TEST(says_what_is_wrong);
  CPPUNIT_TEST(knows_a_refused_line_that_begins_a_transaction);
  CPPUNIT_TEST_SUITE_END();

 public:
  void takes_a_command_and_its_arguments() {
    CPPUNIT_ASSERT(parse_line("").command.empty() && parse_line(" # put a b").command.empty());
    const Options options = parse_line("PUT 'a b' \\x00");
    CPPUNIT_ASSERT_EQUAL(std::string("PUT"), options.command);
    CPPUNIT_ASSERT((options.arguments == Texts{"a b", std::string(1, '\0')}));
    CPPUNIT_ASSERT(options.literal_value && !parse_line("put 'a' b").literal_value);
  }

  void takes_options_for_this_line_only() {
    Options shell;
    shell.command = "shell";
    shell.format = OutputFormat::kTable;
    shell.timeout = seconds(3);
    shell.servers_text = "a";
    shell.tls.ca = {"ca.pem", "--ca"};
    shell.timed = true;
    const Options plain = parse_line("status", shell);
    CPPUNIT_ASSERT(plain.format == OutputFormat::kTable && plain.timeout == seconds(3));
    CPPUNIT_ASSERT(plain.servers_text == "a" && !plain.state_hash);
    CPPUNIT_ASSERT(plain.tls.ca.path == "ca.pem" && !plain.timed);
    for (const char* line : {"-w json status", "status -wjson", "status --output json",
                             "--output=json status", "status -w 'json'"}) {
      const Options options = parse_line(line, shell);
      CPPUNIT_ASSERT_MESSAGE(line, options.format == OutputFormat::kJson);
      CPPUNIT_ASSERT_MESSAGE(line, options.command == "status" && options.arguments.empty());
    }
    CPPUNIT_ASSERT(parse_line("status --state-hash").state_hash);
    CPPUNIT_ASSERT(parse_line("get --help").help && parse_line("get -h").command == "get");
    CPPUNIT_ASSERT(parse_line("--help").help);
    const Options put = parse_line("put k v --if-value \"-\\x00\" --timeout 1", shell);
    CPPUNIT_ASSERT(put.if_value == std::string("-\0", 2) && put.timeout == seconds(1));
    CPPUNIT_ASSERT((parse_line("incr k -5").arguments == Texts{"k", "-5"}));
    shell.consistency = client::Consistency::kEventual;
    CPPUNIT_ASSERT(parse_line("get k", shell).consistency == client::Consistency::kEventual);
    CPPUNIT_ASSERT(parse_line("get k --consistency linearizable", shell).consistency ==
                   client::Consistency::kLinearizable);
  }

  void takes_no_option_out_of_quotes() {
    CPPUNIT_ASSERT((parse_line("put '-k' \"--help\"").arguments == Texts{"-k", "--help"}));
    CPPUNIT_ASSERT((parse_line("put -- -k --").arguments == Texts{"-k", "--"}));
    CPPUNIT_ASSERT((parse_line("put k -").arguments == Texts{"k", "-"}));
    CPPUNIT_ASSERT((parse_line("put '--' -h").arguments == Texts{"--"}));
  }

  void says_what_is_wrong() {
    const std::string quoting = "; quote an argument that begins with -, or put it after --";
    CPPUNIT_ASSERT_EQUAL("the required argument for option '-w' is missing" + quoting,
                         why_no_line("status -w"));
    CPPUNIT_ASSERT_EQUAL("unrecognised option '--frob'" + quoting, why_no_line("put k --frob"));
    CPPUNIT_ASSERT_EQUAL(std::string("--output is x, but must be simple, table or json"),
                         why_no_line("status --output x"));
    CPPUNIT_ASSERT_EQUAL(std::string("a command is missing"), why_no_line("--state-hash"));
    CPPUNIT_ASSERT_EQUAL(std::string("-s is for the shell as a whole, not for one line of it"),
                         why_no_line("-s host get k"));
    CPPUNIT_ASSERT_EQUAL(std::string("a quote is not closed: '"), why_no_line("get '"));
  }

  void knows_a_refused_line_that_begins_a_transaction() {
    for (const char* line :
         {"txn --frob", " TXN -w", "txn --frob x", "txn --frob=x", "--frob txn", "--frob=x txn",
          "-w xml txn", "txn -w xml --timeout 'x", "'txn' -x", "txn '", "txn \"", "txn \\",
          "txn --prefix \"a b", "txn - -s x", "trace txn --frob", "TRACE --plot a txn -s x"}) {
      CPPUNIT_ASSERT_MESSAGE(line, why_no_line(line) != "parsed" && begins_transaction(line));
    }
    for (const char* line :
         {"txn -w xml file", "txn 'a file", "txn \\file", "txn a\\ b\\c -w", "txn --frob x file",
          "--frob txn file", "put --frob txn", "put txn --frob", "get '", "--frob", "'",
          "txn '-' -w", "trace txn file -x", "trace put txn -x"}) {
      CPPUNIT_ASSERT_MESSAGE(line, why_no_line(line) != "parsed" && !begins_transaction(line));
    }
  }
};
CPPUNIT_TEST_SUITE_REGISTRATION(ShellLineTest);

}  // namespace rkv::cli
