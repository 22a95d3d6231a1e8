#include "rkv/syntax/command_options.h"

#include <cppunit/extensions/HelperMacros.h>

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <string>
#include <string_view>
#include <vector>

#include "rkv/shell_line.h"
#include "rkv/syntax/command_table.h"

namespace rkv::cli {
namespace {

Result<Options> parse_words(std::vector<const char*> words) {
  words.insert(words.begin(), "rkv");
  return parse_options(static_cast<int>(words.size()), words.data());
}

std::string why_refused(const std::vector<const char*>& words) {
  const Result<Options> parsed = parse_words(words);
  return parsed.ok() ? "parsed" : parsed.status().reason();
}

}  // namespace

class RkvOptionsTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(RkvOptionsTest);
  CPPUNIT_TEST(takes_options_before_and_after_the_command);
  CPPUNIT_TEST(keeps_arguments_as_they_are);
  CPPUNIT_TEST(the_options_of_lock_end_at_its_command);
  CPPUNIT_TEST(says_what_is_wrong);
  CPPUNIT_TEST(takes_the_environment_where_there_is_no_option);
  CPPUNIT_TEST(takes_the_options_of_commands);
  CPPUNIT_TEST(each_word_of_a_choice_has_its_value);
  CPPUNIT_TEST(takes_the_options_of_bench);
  CPPUNIT_TEST(refuses_options_that_a_command_does_not_have);
  CPPUNIT_TEST(takes_a_consistency);
  CPPUNIT_TEST(a_shell_hands_on_what_it_does_not_use);
  CPPUNIT_TEST(options_for_servers_hide_both_variables);
  CPPUNIT_TEST(finds_the_servers);
  CPPUNIT_TEST_SUITE_END();

 public:
  void setUp() override { clear_environment(); }
  void tearDown() override { clear_environment(); }

  void takes_options_before_and_after_the_command() {
    const Result<Options> parsed = parse_words(
        {"-s", "a,b:1", "status", "--state-hash", "-w", "json", "--timeout=0.5", "-fx"});
    CPPUNIT_ASSERT_MESSAGE(parsed.status().to_string(), parsed.ok());
    const Options& options = parsed.value();
    CPPUNIT_ASSERT_EQUAL(std::string("status"), options.command);
    CPPUNIT_ASSERT(options.arguments.empty() && options.state_hash);
    CPPUNIT_ASSERT(options.format == OutputFormat::kJson);
    CPPUNIT_ASSERT(options.timeout == milliseconds(500));
    CPPUNIT_ASSERT(options.servers_text == "a,b:1" && options.replicas_file == "x");
  }

  void keeps_arguments_as_they_are() {
    const std::vector<std::string> expected = {"-key", "", "--value", "-", "--"};
    const Result<Options> parsed = parse_words({"put", "--", "-key", "", "--value", "-", "--"});
    CPPUNIT_ASSERT(parsed.ok() && parsed.value().arguments == expected);
    const Result<Options> plain = parse_words({"put", "", "-"});
    CPPUNIT_ASSERT(plain.ok());
    CPPUNIT_ASSERT((plain.value().arguments == std::vector<std::string>{"", "-"}));
    for (const char* number : {"-5", "-5.5", "-.5", "-1e-3", "-5,5", "-5 %"}) {
      const Result<Options> negative = parse_words({"put", "temp", number});
      CPPUNIT_ASSERT_MESSAGE(number, negative.ok());
      CPPUNIT_ASSERT_EQUAL(std::string(number), negative.value().arguments.back());
    }
  }

  void the_options_of_lock_end_at_its_command() {
    const Result<Options> parsed = parse_words(
        {"LOCK", "--wait", "0", "job", "-E75", "--linger=2", "echo", "--ttl", "5", "--", "-x"});
    CPPUNIT_ASSERT_MESSAGE(parsed.status().to_string(), parsed.ok());
    const Options& options = parsed.value();
    const std::vector<std::string> expected = {"job", "echo", "--ttl", "5", "--", "-x"};
    CPPUNIT_ASSERT(options.arguments == expected && !options.ttl);
    CPPUNIT_ASSERT(options.wait == Duration() && options.linger == seconds(2));
    CPPUNIT_ASSERT(options.not_locked_status == 75U);
    CPPUNIT_ASSERT(!parse_words({"lock", "-E", "256", "job", "true"}).ok());
  }

  void says_what_is_wrong() {
    CPPUNIT_ASSERT_EQUAL(std::string("unrecognised option '--nope'"),
                         why_refused({"get", "--nope"}));
    CPPUNIT_ASSERT_EQUAL(std::string("unrecognised option '-x'"), why_refused({"put", "k", "-x5"}));
    CPPUNIT_ASSERT_EQUAL(std::string("option '--help' does not take a value"),
                         why_refused({"--help=yes"}));
    CPPUNIT_ASSERT_EQUAL(std::string("the required argument for option '-w' is missing"),
                         why_refused({"get", "-w"}));
    CPPUNIT_ASSERT_EQUAL(std::string("option '--output' cannot be given more than once"),
                         why_refused({"-wjson", "--output=json"}));
    CPPUNIT_ASSERT_EQUAL(std::string("--limit is 0, but must be a number from 1"),
                         why_refused({"get", "--limit", "0"}));
    CPPUNIT_ASSERT_EQUAL(std::string("--if-version is -1, but must be a number from 0"),
                         why_refused({"put", "--if-version", "-1"}));
    CPPUNIT_ASSERT_EQUAL(
        std::string("--consistency is strong, but must be linearizable, sequential or eventual"),
        why_refused({"get", "--consistency", "strong"}));
    CPPUNIT_ASSERT_EQUAL(std::string("--max-staleness goes with --consistency eventual only"),
                         why_refused({"get", "--max-staleness", "1"}));
    CPPUNIT_ASSERT_EQUAL(std::string("unrecognised option '--time'"), why_refused({"--time", "1"}));
    CPPUNIT_ASSERT_EQUAL(std::string("-w is xml, but must be simple, table or json"),
                         why_refused({"-w", "xml"}));
    for (const char* text : {"0", "-1", "nan", "inf", "1x", "", "1e9", "86401"}) {
      const std::string option = std::string("--timeout=") + text;
      CPPUNIT_ASSERT_MESSAGE(option, why_refused({option.c_str()}) != "parsed");
    }
  }

  void takes_the_environment_where_there_is_no_option() {
    setenv("RKV_TIMEOUT", "3", 1);
    setenv("RKV_OUTPUT", "json", 1);
    setenv("RKV_SERVERS", "a", 1);
    setenv("RKV_REPLICAS", "", 1);
    const Options options = parse_words({"version"}).value();
    CPPUNIT_ASSERT(options.timeout == seconds(3));
    CPPUNIT_ASSERT(options.format == OutputFormat::kJson);
    CPPUNIT_ASSERT(options.servers_text == "a" && !options.replicas_file);
    CPPUNIT_ASSERT(options.transport == net::Transport::kTcp);
    setenv("RKV_TRANSPORT", "udp", 1);
    CPPUNIT_ASSERT(parse_words({"get"}).value().transport == net::Transport::kUdp);
    CPPUNIT_ASSERT(parse_words({"get", "-t", "tcp"}).value().transport == net::Transport::kTcp);
    CPPUNIT_ASSERT_EQUAL(std::string("--transport is dccp, but must be tcp or udp"),
                         why_refused({"--transport", "dccp"}));
    CPPUNIT_ASSERT(parse_words({"--timeout", "4"}).value().timeout == seconds(4));
    setenv("RKV_OUTPUT", "yaml", 1);
    CPPUNIT_ASSERT_EQUAL(std::string("RKV_OUTPUT is yaml, but must be simple, table or json"),
                         why_refused({}));
    CPPUNIT_ASSERT_EQUAL(std::string("parsed"), why_refused({"-w", "simple"}));
    setenv("RKV_OUTPUT", "table", 1);
    CPPUNIT_ASSERT(parse_words({"version"}).value().format == OutputFormat::kTable);
  }

  void takes_the_options_of_commands() {
    const Options put = parse_words({"put", "k", "-5", "--if-version=3", "--if-value", "-v",
                                     "--prev", "--if-absent"})
                            .value();
    CPPUNIT_ASSERT((put.arguments == std::vector<std::string>{"k", "-5"}));
    CPPUNIT_ASSERT(put.if_version == 3 && put.if_value == "-v" && put.prev && put.if_absent);
    const Options get = parse_words({"get", "--prefix", "", "--limit", "7", "--keys-only",
                                     "--reverse", "--count-only", "--from=a", "--to=b"})
                            .value();
    CPPUNIT_ASSERT(get.prefix == "" && get.from == "a" && get.to == "b" && get.limit == 7);
    CPPUNIT_ASSERT(get.keys_only && get.reverse && get.count_only && get.arguments.empty());
    CPPUNIT_ASSERT(parse_words({"load", "f", "--resume"}).value().resume);
  }

  void each_word_of_a_choice_has_its_value() {
    CPPUNIT_ASSERT(parse_words({"--header=yes"}).value().header == true);
    CPPUNIT_ASSERT(parse_words({"--header=no"}).value().header == false);
    CPPUNIT_ASSERT_EQUAL(std::string("--header is yes|no, but must be yes or no"),
                         why_refused({"--header=yes|no"}));
    // A row with more words than values refuses a word. One with fewer takes the empty word.
    for (const OptionSpec& spec : option_table()) {
      std::string words(spec.value);
      if (!words.contains('|')) continue;
      std::ranges::replace(words, '|', ' ');
      Options options;
      for_each_word(words, [&](std::string_view word) {
        CPPUNIT_ASSERT_MESSAGE(words, spec.take({&spec, "", std::string(word)}, &options).ok());
        std::string capital(word);
        capital.front() = static_cast<char>(std::toupper(capital.front()));
        CPPUNIT_ASSERT_MESSAGE(capital, spec.take({&spec, "", capital}, &options).ok());
      });
      CPPUNIT_ASSERT_MESSAGE(words, !spec.take({&spec, "", ""}, &options).ok());
    }
  }

  void takes_the_options_of_bench() {
    const BenchOptions bench = parse_words({"bench", "--keys=7", "--duration=2"}).value().bench;
    CPPUNIT_ASSERT(parse_words({"bench", "--plot=p"}).value().plot_file == "p");
    CPPUNIT_ASSERT(bench.keys == 7 && bench.duration == seconds(2));
    CPPUNIT_ASSERT_EQUAL(std::string("--reads is 101, but must be a number from 0 to 100"),
                         why_refused({"--reads=101"}));
    CPPUNIT_ASSERT_EQUAL(
        std::string(
            "--duration is 0, but must be seconds from 0.001 to 604800, such as 90 or 1m30s"),
        why_refused({"--duration=0"}));
  }

  void refuses_options_that_a_command_does_not_have() {
    const auto reason = [](const std::vector<const char*>& words) {
      return check_options(parse_words(words).value()).reason();
    };
    CPPUNIT_ASSERT_EQUAL(std::string("--prev is for put, del, watch only"),
                         reason({"get", "--prev"}));
    CPPUNIT_ASSERT_EQUAL(std::string("--consistency is for get, ls, txn, dump, shell only"),
                         reason({"put", "--consistency", "eventual"}));
    CPPUNIT_ASSERT_EQUAL(std::string("--state-hash is for status only"),
                         reason({"replicas", "--state-hash"}));
    CPPUNIT_ASSERT_EQUAL(std::string(), reason({"del", "--prefix", "a", "-w", "json"}));
    // What the environment says is for those that it concerns.
    setenv("RKV_CONSISTENCY", "eventual", 1);
    CPPUNIT_ASSERT_EQUAL(std::string(), reason({"put", "k", "v"}));
  }

  void takes_a_consistency() {
    CPPUNIT_ASSERT(parse_words({"get"}).value().call().consistency ==
                   client::Consistency::kLinearizable);
    const Options given =
        parse_words({"get", "--consistency", "eventual", "--max-staleness", "0.25"}).value();
    CPPUNIT_ASSERT(given.call().consistency == client::Consistency::kEventual);
    CPPUNIT_ASSERT(given.call().max_staleness == milliseconds(250));
    setenv("RKV_CONSISTENCY", "eventual", 1);
    setenv("RKV_MAX_STALENESS", "2", 1);
    setenv("RKV_HISTORY", "calls", 1);
    const Options environment = parse_words({"get"}).value();
    CPPUNIT_ASSERT(environment.call().max_staleness == seconds(2));
    CPPUNIT_ASSERT(environment.recording_file == "calls");
    const Options stronger = parse_words({"get", "--consistency", "sequential"}).value();
    CPPUNIT_ASSERT(stronger.call().consistency == client::Consistency::kSequential);
    CPPUNIT_ASSERT(stronger.call().max_staleness == Duration{});
    // Of a command that has no such option the environment says nothing.
    for (const char* command : {"demo", "put", "incr", "replicas"}) {
      const client::CallOptions call = parse_words({command}).value().call();
      CPPUNIT_ASSERT_MESSAGE(command, call.consistency == client::Consistency::kLinearizable);
      CPPUNIT_ASSERT_MESSAGE(command, call.max_staleness == Duration{});
    }
  }

  void a_shell_hands_on_what_it_does_not_use() {
    setenv("RKV_MAX_STALENESS", "2", 1);
    const Options shell = parse_words({"shell"}).value();
    const auto call = [&shell](std::string_view line) {
      return parse_shell_line(line, shell).value().call();
    };
    CPPUNIT_ASSERT(call("get k --consistency eventual").max_staleness == seconds(2));
    CPPUNIT_ASSERT(call("get k --consistency eventual --max-staleness 3").max_staleness ==
                   seconds(3));
    CPPUNIT_ASSERT(call("get k").max_staleness == Duration{});
    const Options eventual = parse_words({"shell", "--consistency", "eventual"}).value();
    CPPUNIT_ASSERT(parse_shell_line("get k", eventual).value().call().max_staleness == seconds(2));
    const client::CallOptions demo = parse_shell_line("demo", eventual).value().call();
    CPPUNIT_ASSERT(demo.consistency == client::Consistency::kLinearizable);
  }

  void options_for_servers_hide_both_variables() {
    setenv("RKV_SERVERS", "a", 1);
    setenv("RKV_REPLICAS", "file", 1);
    CPPUNIT_ASSERT(!parse_words({"-s", "b"}).value().replicas_file);
    CPPUNIT_ASSERT(!parse_words({"-f", "b"}).value().servers_text);
    CPPUNIT_ASSERT(parse_words({}).value().replicas_file == "file");
  }

  void finds_the_servers() {
    Options options;
    Result<Cluster> cluster = find_cluster(options);
    CPPUNIT_ASSERT(cluster.ok() && cluster.value().replicas.empty());
    CPPUNIT_ASSERT_EQUAL(std::string("127.0.0.1:7411"),
                         cluster.value().target.servers().at(0).name());
    options.servers_text = "a:1,b";
    cluster = find_cluster(options);
    CPPUNIT_ASSERT_EQUAL(std::string("b:7411"), cluster.value().target.servers().at(1).name());
    options.replicas_file = "/nonexistent/file";
    CPPUNIT_ASSERT_EQUAL(std::string("/nonexistent/file: No such file or directory"),
                         find_cluster(options).status().reason());
  }

 private:
  static void clear_environment() {
    for (const char* name :
         {"RKV_TIMEOUT", "RKV_OUTPUT", "RKV_SERVERS", "RKV_REPLICAS", "RKV_TRANSPORT",
          "RKV_CONSISTENCY", "RKV_MAX_STALENESS", "RKV_HISTORY"}) {
      unsetenv(name);
    }
  }
};
CPPUNIT_TEST_SUITE_REGISTRATION(RkvOptionsTest);

}  // namespace rkv::cli
