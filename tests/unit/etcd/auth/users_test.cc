#include "etcd/auth/users.h"

#include <cppunit/extensions/HelperMacros.h>

#include <cstddef>
#include <string>
#include <vector>

namespace rkv::etcd {
namespace {

class UsersTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(UsersTest);
  CPPUNIT_TEST(usual_hashes_can_match);
  CPPUNIT_TEST(dead_lines_are_named_without_their_hashes);
  CPPUNIT_TEST(a_token_without_a_secret_is_that_of_0_4_0);
  CPPUNIT_TEST(a_secret_changes_each_token_from_any_line);
  CPPUNIT_TEST(a_wrong_or_second_secret_is_refused);
  CPPUNIT_TEST_SUITE_END();

  static std::string hash_with(const std::string& settings) {
    const std::size_t size = settings[1] == '2' ? 53 : settings[1] == '6' ? 86 : 43;
    return settings + std::string(size, 'x');
  }

  void usual_hashes_can_match() {
    for (const char* each : {"$2a$04$", "$2y$31$", "$5$$", "$6$my-salt+16=bytes$",
                             "$6$rounds=1000$salt$", "$y$j9T$salt$"}) {
      CPPUNIT_ASSERT_MESSAGE(
          each, Users::parse("a:" + hash_with(each), "f").value().dead_lines().empty());
    }
  }

  void dead_lines_are_named_without_their_hashes() {
    const std::string good = hash_with("$6$salt$");
    for (const std::string& each : std::initializer_list<std::string>{
             "$2y$1$", "$2y$03$", "$2y$32$", "$2y$", "$6$", "$6$seventeen.bytes..$",
             "$6$rounds=999$s$", "$y$salt$", good + "b:$6$salt$", good + ",b:$6$salt$"}) {
      const Users users = Users::parse("\na:" + hash_with(each), "f").value();
      CPPUNIT_ASSERT_EQUAL_MESSAGE(each, std::size_t{1}, users.dead_lines().size());
      const std::string& line = users.dead_lines().front();
      CPPUNIT_ASSERT(line.starts_with("f:2: the user a ") && !line.contains("xx"));
    }
  }

  static std::string line_of_ann() { return "ann:" + hash_with("$2a$04$") + "\n"; }
  static std::string line_of_secret(char digit) {
    return "# rkv-etcd-token-secret " + std::string(64, digit) + "\n";
  }
  static std::string token_in(const std::string& file) {
    return Users::parse(file, "f").value().named("ann")->token;
  }

  // Gateways of several releases must agree on a token.
  void a_token_without_a_secret_is_that_of_0_4_0() {
    CPPUNIT_ASSERT_EQUAL(
        std::string("616e6e.da807afa8adf63724509a36c2b17f5266a071c5a74d63707ee9ff063dcc1fe57"),
        token_in("# a token has no secret\n" + line_of_ann()));
  }

  void a_secret_changes_each_token_from_any_line() {
    const std::string token =
        "616e6e.d04679d1d41bf874238286c844eb97fb41df8dbf5e80d93c57068715c2db77c8";
    CPPUNIT_ASSERT_EQUAL(token, token_in(line_of_secret('a') + line_of_ann()));
    CPPUNIT_ASSERT_EQUAL(token, token_in(line_of_ann() + line_of_secret('A')));
    CPPUNIT_ASSERT_EQUAL(token, token_in(line_of_ann() + " #rkv-etcd-token-secret\t" +
                                         std::string(64, 'a') + " \r\n"));
    const Users other = Users::parse(line_of_secret('b') + line_of_ann(), "f").value();
    CPPUNIT_ASSERT(other.with_token(other.named("ann")->token) != nullptr);
    CPPUNIT_ASSERT(other.with_token(token) == nullptr);
    CPPUNIT_ASSERT(other.with_token(token_in(line_of_ann())) == nullptr);
  }

  void a_wrong_or_second_secret_is_refused() {
    const std::string mark = "# rkv-etcd-token-secret";
    const std::string digits(64, '7');
    const std::vector<std::string> wrong_lines = {mark,
                                                  mark + " " + digits.substr(1),
                                                  mark + " " + digits.substr(2),
                                                  mark + " 77" + digits,
                                                  mark + " x" + digits.substr(1),
                                                  mark + ": " + digits,
                                                  mark + " " + digits + " # new",
                                                  "#" + mark + " " + digits,
                                                  "# RKV-ETCD-TOKEN-SECRET " + digits,
                                                  mark.substr(2) + " " + digits};
    for (const std::string& each : wrong_lines) {
      const std::string reason = Users::parse(line_of_ann() + each, "f").status().reason();
      CPPUNIT_ASSERT_MESSAGE(each, reason.starts_with("f:2: ") && !reason.contains("77"));
    }
    const std::string twice = line_of_secret('a') + line_of_ann() + line_of_secret('a');
    CPPUNIT_ASSERT_EQUAL(std::string("f:3: the secret of the tokens comes twice"),
                         Users::parse(twice, "f").status().reason());
  }
};
CPPUNIT_TEST_SUITE_REGISTRATION(UsersTest);

}  // namespace
}  // namespace rkv::etcd
