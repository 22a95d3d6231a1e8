#include "etcd/auth/logins.h"

#include <cppunit/extensions/HelperMacros.h>

#include <deque>
#include <optional>
#include <string>

#include "sim/gateways/accounts.h"
#include "sim/gateways/gateway_process.h"

namespace rkv::etcd {
namespace {

class LoginsTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(LoginsTest);
  CPPUNIT_TEST(a_pair_may_miss_ten_times_and_then_once_a_second);
  CPPUNIT_TEST(a_flood_for_one_user_refuses_no_other);
  CPPUNIT_TEST(a_flood_of_names_refuses_no_other_address);
  CPPUNIT_TEST(an_unknown_name_fails_with_the_password_of_any_user);
  CPPUNIT_TEST_SUITE_END();

  void a_pair_may_miss_ten_times_and_then_once_a_second() {
    for (int i = 1; i < Logins::kMissesMax; ++i) log_in("a", "app", std::to_string(i));
    CPPUNIT_ASSERT(verdict_on("a", "app", "wrong") == kBadLogin);
    CPPUNIT_ASSERT(log_in("a", "app", "app") == kTooManyLogins);
    CPPUNIT_ASSERT(verdict_on("b", "app", "app") == Error());
    CPPUNIT_ASSERT(log_in("a", "app", "app") == kTooManyLogins);  // although it is in the cache now
    CPPUNIT_ASSERT(verdict_on("a", "root", "root") == Error());
    world_.run_for(Logins::kMissCost);
    CPPUNIT_ASSERT(log_in("a", "app", "app") == Error());
  }

  void a_flood_for_one_user_refuses_no_other() {
    for (std::size_t i = 0; i < Logins::kPairsMax + 100; ++i) {
      const std::optional<Error>& verdict = log_in(std::to_string(i), "app", std::to_string(i));
      CPPUNIT_ASSERT_EQUAL(i > Logins::kHashesMax, verdict == kTooManyLogins);
    }
    CPPUNIT_ASSERT(verdict_on("0", "root", "root") == Error());
  }

  void a_flood_of_names_refuses_no_other_address() {
    for (std::size_t i = 0; i < Logins::kPairsMax + 100; ++i) log_in("a", std::to_string(i), "");
    CPPUNIT_ASSERT(verdict_on("b", "root", "root") == Error());
  }

  void an_unknown_name_fails_with_the_password_of_any_user() {
    CPPUNIT_ASSERT(verdict_on("a", "nobody", auth_.users().first().name) == kBadLogin);
  }

  const std::optional<Error>& log_in(const std::string& host, const std::string& name,
                                     const std::string& password) {
    std::optional<Error>& verdict = verdicts_.emplace_back();
    logins_.log_in(
        auth_.users(), host, name, password,
        [&verdict](const Error& error, const std::string& /*token*/) { verdict = error; });
    return verdict;
  }
  // Waits for about ten hashes.
  std::optional<Error> verdict_on(const std::string& host, const std::string& name,
                                  const std::string& password) {
    const std::optional<Error>& verdict = log_in(host, name, password);
    world_.run_for(milliseconds(250));
    return verdict;
  }

  sim::gateways::World world_{1};
  sim::gateways::Clusters clusters_{world_};
  sim::gateways::GatewayProcess environment_{world_, clusters_, 1};
  const AuthConfig auth_ = sim::gateways::auth_config_of(0);
  std::deque<std::optional<Error>> verdicts_;
  Logins logins_{environment_};
};
CPPUNIT_TEST_SUITE_REGISTRATION(LoginsTest);

}  // namespace
}  // namespace rkv::etcd
