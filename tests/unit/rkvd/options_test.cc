#include "rkvd/daemon_options.h"

#include <cppunit/extensions/HelperMacros.h>

#include <array>
#include <string>
#include <utility>
#include <vector>

namespace rkv::daemon {
namespace {

// What rkvd makes of these arguments behind --data-dir, and of this environment.
Result<OptionsOutcome> read(const std::vector<const char*>& arguments,
                            std::vector<const char*> environment = {}) {
  std::vector<const char*> all = {"rkvd", "--data-dir", "data"};
  all.insert(all.end(), arguments.begin(), arguments.end());
  environment.push_back(nullptr);
  return read_options(static_cast<int>(all.size()), all.data(), environment.data());
}

Options taken(const std::vector<const char*>& arguments,
              std::vector<const char*> environment = {}) {
  const Result<OptionsOutcome> outcome = read(arguments, std::move(environment));
  CPPUNIT_ASSERT_MESSAGE(outcome.ok() ? "" : outcome.status().reason(), outcome.ok());
  CPPUNIT_ASSERT(outcome.value().options.has_value());
  return *outcome.value().options;
}

void assert_refused(const std::string& part, const std::vector<const char*>& arguments) {
  const Result<OptionsOutcome> outcome = read(arguments);
  CPPUNIT_ASSERT_MESSAGE("it is taken, which should fail by: " + part, !outcome.ok());
  const std::string reason = outcome.status().reason();
  CPPUNIT_ASSERT_MESSAGE(reason, reason.contains(part));
}

class OptionsTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(OptionsTest);
  CPPUNIT_TEST(a_coordinator_comes_from_the_command_line_or_the_environment);
  CPPUNIT_TEST(times_of_2pc_follow_the_request_timeout);
  CPPUNIT_TEST(elections_bound_the_request_timeout_of_paxos_alone);
  CPPUNIT_TEST(an_epoch_has_a_second_to_a_day);
  CPPUNIT_TEST(a_refused_size_or_time_gets_its_bounds_with_a_unit);
  CPPUNIT_TEST(states_are_compared_unless_that_is_turned_off);
  CPPUNIT_TEST(words_are_taken_in_capitals_and_yes_and_no_in_every_form);
  CPPUNIT_TEST(a_wrong_port_is_refused);
  CPPUNIT_TEST(servers_of_redis_are_a_list_like_any_other);
  CPPUNIT_TEST(an_empty_variable_is_as_none);
  CPPUNIT_TEST(words_without_an_option_are_refused);
  CPPUNIT_TEST(numbers_below_0_are_refused);
  CPPUNIT_TEST(a_cluster_id_may_have_the_dashes_of_a_uuid);
  CPPUNIT_TEST(variables_that_kubernetes_sets_are_no_options);
  CPPUNIT_TEST(the_memory_is_shared_among_the_parts);
  CPPUNIT_TEST_SUITE_END();

 public:
  void the_memory_is_shared_among_the_parts() {
    constexpr std::size_t kMib = std::size_t{1} << 20;
    const Options small = taken({"--memory-mb", "256"});
    CPPUNIT_ASSERT_EQUAL(60 * kMib, small.store_limits.cache_bytes);
    CPPUNIT_ASSERT_EQUAL(16 * kMib, small.history_bytes);
    const Options given = taken({"--memory-mb", "256", "--history-mb", "26"});
    CPPUNIT_ASSERT_EQUAL(50 * kMib, given.store_limits.cache_bytes);
    CPPUNIT_ASSERT_EQUAL(1044 * kMib, taken({"--memory-mb", "2048"}).store_limits.cache_bytes);
    assert_refused("at least 128", {"--memory-mb", "127"});
    assert_refused("leave too little", {"--memory-mb", "256", "--history-mb", "200"});
  }

  void a_coordinator_comes_from_the_command_line_or_the_environment() {
    CPPUNIT_ASSERT(!taken({}).coordinator);
    CPPUNIT_ASSERT_EQUAL(3U, *taken({"--coordinator", "3"}).coordinator);
    CPPUNIT_ASSERT_EQUAL(2U, *taken({}, {"RKVD_COORDINATOR=2"}).coordinator);
    CPPUNIT_ASSERT_EQUAL(3U, *taken({"--coordinator=3"}, {"RKVD_COORDINATOR=2"}).coordinator);
    assert_refused("coordinator", {"--coordinator", "one"});
  }

  void servers_of_redis_are_a_list_like_any_other() {
    for (const char* option : {"--redis", "--redis-cluster"}) {
      const auto read_list = [option](const char* list) {
        const std::array all = {"rkvd", "--replication", "redis", option, list};
        const char* const environment = nullptr;
        const Result<OptionsOutcome> outcome =
            read_options(static_cast<int>(all.size()), all.data(), &environment);
        if (!outcome.ok()) return outcome.status().reason();
        std::string text;
        for (const net::HostPort& server : outcome.value().options.value().redis.servers) {
          text += "<" + net::join_host_port(server.host, server.port) + ">";
        }
        return text;
      };
      for (const char* list : {"a,b:7000", "a, b:7000", " a ,\n b:7000\n", "a,b:7000,"}) {
        CPPUNIT_ASSERT_EQUAL(std::string("<a:6379><b:7000>"), read_list(list));
      }
      for (const char* list : {"a b", "a;b", "a,,b", "6379"}) {
        CPPUNIT_ASSERT_MESSAGE(list, read_list(list).starts_with(option + std::string(" '")));
      }
    }
  }

  void times_of_2pc_follow_the_request_timeout() {
    const Options usual = taken({"--replication", "2pc"});
    CPPUNIT_ASSERT(usual.twopc.request_timeout == seconds(5));
    CPPUNIT_ASSERT(usual.twopc.vote_timeout == seconds(2));
    const Options longer = taken({"--replication", "2pc", "--request-timeout-ms", "60000"});
    CPPUNIT_ASSERT(longer.twopc.request_timeout == seconds(60));
    CPPUNIT_ASSERT(longer.twopc.vote_timeout == seconds(2));
    const Options shorter = taken({"--replication", "2pc", "--request-timeout-ms", "700"});
    CPPUNIT_ASSERT(shorter.twopc.request_timeout == milliseconds(700));
    CPPUNIT_ASSERT(shorter.twopc.vote_timeout == milliseconds(700));
  }

  void elections_bound_the_request_timeout_of_paxos_alone() {
    const std::string too_short = "--request-timeout-ms must be at least --election-ms";
    assert_refused(too_short, {"--request-timeout-ms", "100"});
    assert_refused(too_short, {"--replication", "paxos", "--request-timeout-ms", "100"});
    const Options options = taken({"--replication", "2pc", "--request-timeout-ms", "100"});
    CPPUNIT_ASSERT(options.twopc.request_timeout == milliseconds(100));
    for (const char* replication : {"paxos", "2pc", "forward"}) {
      assert_refused("--request-timeout-ms must be at least 1",
                     {"--replication", replication, "--request-timeout-ms", "0"});
    }
  }

  void an_epoch_has_a_second_to_a_day() {
    CPPUNIT_ASSERT(taken({}).epoch_age == seconds(900));
    CPPUNIT_ASSERT(taken({"--epoch-s", "1"}).epoch_age == seconds(1));
    CPPUNIT_ASSERT(taken({}, {"RKVD_EPOCH_S=86400"}).epoch_age == seconds(86'400));
    for (const char* wrong : {"0", "86401"}) {
      assert_refused("--epoch-s must be from 1s to 86400s", {"--epoch-s", wrong});
    }
  }

  void a_refused_size_or_time_gets_its_bounds_with_a_unit() {
    assert_refused("--history-hours must be from 1h to 100000h", {"--history-hours", "30m"});
    assert_refused("--answer-timeout-ms must be at least 1ms", {"--answer-timeout-ms", "500us"});
    assert_refused("--history-mb must be 0, or at least 1Mi", {"--history-mb", "512Ki"});
    assert_refused("--log-keep-mb must be from 1Mi to 16384Mi", {"--log-keep-mb", "17Gi"});
  }

  void states_are_compared_unless_that_is_turned_off() {
    CPPUNIT_ASSERT(taken({}).compare_interval == seconds(60));
    CPPUNIT_ASSERT(taken({"--compare-s", "0"}).compare_interval == Duration{});
  }

  void words_are_taken_in_capitals_and_yes_and_no_in_every_form() {
    CPPUNIT_ASSERT(taken({"--log-level", "DEBUG"}).log_level == LogLevel::kDebug);
    CPPUNIT_ASSERT(taken({"--rpcbind", "Off"}).rpcbind == RpcbindUse::kOff);
    CPPUNIT_ASSERT_EQUAL(std::string("2pc"), taken({"--replication", "2PC"}).replication);
    CPPUNIT_ASSERT(taken({}).udp);
    for (const char* text : {"off", "false", "no", "0"}) {
      CPPUNIT_ASSERT(!taken({"--udp", text}).udp);
    }
    CPPUNIT_ASSERT(taken({"--udp", "on"}).udp);
    CPPUNIT_ASSERT(!taken({}, {"RKVD_UDP='false'"}).udp);
    assert_refused("'--udp'", {"--udp", "maybe"});
  }

  void a_wrong_port_is_refused() {
    assert_refused("--listen '*:99999': '99999' is not a port from 1 to 65535",
                   {"--listen", "99999"});
    assert_refused("--peer-listen 'a:b': 'b' is not a port", {"--peer-listen", "a:b"});
  }

  void an_empty_variable_is_as_none() {
    const Options options = taken({}, {"RKVD_CREATE=", "RKVD_ID=", "RKVD_LISTEN="});
    CPPUNIT_ASSERT(!options.create);
    CPPUNIT_ASSERT(!options.id);
    CPPUNIT_ASSERT(taken({}, {"RKVD_CREATE=yes"}).create);
  }

  void words_without_an_option_are_refused() {
    assert_refused("start belongs to no option; see rkvd --help", {"start"});
    assert_refused("'--frob'", {"--frob"});
  }

  void numbers_below_0_are_refused() {
    assert_refused("--connections-max -1: not a number from 0", {"--connections-max=-1"});
    assert_refused("--call-bytes-max -5: not a number from 0", {"--call-bytes-max=-5"});
    assert_refused("--id -1: not a number from 0", {"--id=-1"});
    CPPUNIT_ASSERT_EQUAL(std::string("-1"), taken({"--replicas=-1"}).replicas_file);
  }

  void a_cluster_id_may_have_the_dashes_of_a_uuid() {
    CPPUNIT_ASSERT_EQUAL(
        std::string("0123456789abcdef0123456789abcdef"),
        taken({"--cluster-id", "01234567-89ab-cdef-0123-456789abcdef"}).cluster_id);
  }

  void variables_that_kubernetes_sets_are_no_options() {
    taken({}, {"RKVD_PORT=tcp://10.0.0.1:7411", "RKVD_SERVICE_HOST=10.0.0.1",
               "RKVD_SERVICE_PORT=7411", "RKVD_SERVICE_PORT_CLIENT=7411",
               "RKVD_PORT_7411_TCP=tcp://10.0.0.1:7411", "RKVD_PORT_7411_TCP_PROTO=tcp",
               "RKVD_PORT_7411_TCP_PORT=7411", "RKVD_PORT_7411_TCP_ADDR=10.0.0.1",
               "RKVD_PEER_SERVICE_HOST=10.0.0.2", "RKVD_PEER_PORT=tcp://10.0.0.2:7412"});
    for (const char* other : {"RKVD_SERVICE_HOSTS=a", "RKVD_MYSERVICE_HOST=a", "RKVD_PORT_X_TCP=a",
                              "RKVD_PORT_7411_TCP_NAME=a"}) {
      CPPUNIT_ASSERT_MESSAGE(other, !read({}, {other}).ok());
    }
    const Result<OptionsOutcome> outcome = read({}, {"RKVD_PORT=7500"});
    CPPUNIT_ASSERT(!outcome.ok());
    CPPUNIT_ASSERT_EQUAL(std::string("environment variable RKVD_PORT: there is no option --port"),
                         outcome.status().reason());
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(OptionsTest);

}  // namespace
}  // namespace rkv::daemon
