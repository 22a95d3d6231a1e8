#include "etcd/auth/users.h"

#include <cppunit/extensions/HelperMacros.h>

#include <cstddef>
#include <string>

namespace rkv::etcd {
namespace {

class UsersTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(UsersTest);
  CPPUNIT_TEST(usual_hashes_can_match);
  CPPUNIT_TEST(dead_lines_are_named_without_their_hashes);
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
      CPPUNIT_ASSERT(line.starts_with("f:2: the user a ") && line.find("xx") == std::string::npos);
    }
  }
};
CPPUNIT_TEST_SUITE_REGISTRATION(UsersTest);

}  // namespace
}  // namespace rkv::etcd
