#include "formats/etcd_snapshot/accounts.h"

#include <cppunit/extensions/HelperMacros.h>

#include <cstddef>
#include <string>
#include <vector>

#include "base/limits.h"
#include "formats/etcd_snapshot/gateway_files.h"
#include "model/access/users_file.h"
#include "sample_accounts.h"

namespace rkv::snapshot {
namespace {

// etcd_moved_users_test.sh compares the rights with those of a real etcd.
class AccountsTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(AccountsTest);
  CPPUNIT_TEST(only_whole_prefixes_become_rules);
  CPPUNIT_TEST(other_ranges_are_named);
  CPPUNIT_TEST(a_right_within_a_prefix_is_not_lost);
  CPPUNIT_TEST(the_role_root_is_admin_and_the_name_is_not);
  CPPUNIT_TEST(a_user_without_a_password_is_a_common_name);
  CPPUNIT_TEST(a_name_or_hash_that_could_be_misread_is_left_out);
  CPPUNIT_TEST(a_damaged_record_is_refused);
  CPPUNIT_TEST(too_many_items_are_refused);
  CPPUNIT_TEST(too_many_grants_and_bytes_are_refused);
  CPPUNIT_TEST_SUITE_END();

  enum Type { kRead, kWrite, kBoth };

  static std::string zero() { return {'\0'}; }
  static Result<GatewayFiles> translate(const Accounts& accounts) {
    return gateway_files_of(accounts, std::string(access::kTokenSecretSize, 's'));
  }
  static GatewayFiles files_of(const SampleRecords& users, const SampleRecords& roles = {}) {
    return translate(read_sample_accounts(users, roles).value()).value();
  }
  // The user ann has one role, r.
  static GatewayFiles files_with(const std::vector<SamplePermission>& permissions) {
    return files_of({{"ann", sample_user("ann", sample_hash(), {"gone", "r"})}},
                    {{"r", sample_role("r", permissions)}});
  }
  // Each of the files begins with two lines of comments.
  static std::string body_of(const std::string& file) {
    return file.substr(file.find('\n', file.find('\n') + 1) + 1);
  }
  static void assert_rule(const SamplePermission& permission, const std::string& rule) {
    const GatewayFiles files = files_with({permission});
    CPPUNIT_ASSERT_EQUAL("user \"ann\" " + rule + "  # role \"r\"\n", body_of(files.access));
    CPPUNIT_ASSERT(files.rules == 1 && files.left_out.empty());
  }
  static void assert_named(const SamplePermission& permission, const std::string& beginning) {
    const GatewayFiles files = files_with({permission});
    CPPUNIT_ASSERT(body_of(files.access).empty() && files.left_out.size() == 1);
    CPPUNIT_ASSERT_EQUAL(beginning, files.left_out[0].substr(0, beginning.size()));
  }

  void only_whole_prefixes_become_rules() {
    assert_rule({kRead, "a/", "a0"}, R"(read "a/")");
    assert_rule({kWrite, "a\xff", "b"}, R"(write "a\xff")");
    assert_rule({kBoth, "\xff", zero()}, R"(read,write "\xff")");
    assert_rule({kRead, zero(), zero()}, R"(read "")");
    assert_rule({kRead, zero(), "\1"}, R"(read "\x00")");
    assert_rule({kRead, "\" \\\n#*", "\" \\\n#+"}, R"(read "\" \\\x0a#*")");
    const std::string longest(kLargeBounds.key_size - 1, 'k');
    assert_rule({kRead, longest + 'a', longest + 'b'}, "read \"" + longest + "a\"");
    assert_named({kRead, longest + "aa", longest + "ab"}, "read on the keys from \"kkk");
    CPPUNIT_ASSERT_EQUAL(std::size_t{0}, files_with({{3, "a", "b"}}).rules);
  }

  void other_ranges_are_named() {
    assert_named({kBoth, "a", ""},
                 R"(read,write on the single key "a", of the user "ann" by the role "r": )");
    assert_named({kRead, "\xff", ""}, R"(read on the single key "\xff")");
    assert_named({kRead, zero(), ""}, R"(read on the single key "\x00")");
    assert_named({kWrite, "a", "c"}, R"(write on the keys from "a" to "c")");
    assert_named({kRead, "a", "a" + zero()}, R"(read on the keys from "a" to "a\x00")");
    assert_named({kRead, "b", "a"}, R"(read on the keys from "b" to "a")");
    assert_named({kRead, "m", zero()}, R"(read on the keys from "m" on)");
    assert_named({kRead, "", zero()}, R"(read on the keys from "" on)");
  }

  void a_right_within_a_prefix_is_not_lost() {
    const GatewayFiles files =
        files_with({{kRead, "a1", ""}, {kRead, "a", "b"}, {kRead, "a2", "a7"}, {kBoth, "a3", ""}});
    CPPUNIT_ASSERT(files.rules == 1 && files.left_out.size() == 1);
    CPPUNIT_ASSERT(files.left_out[0].starts_with("write on the single key \"a3\""));
  }

  void the_role_root_is_admin_and_the_name_is_not() {
    const GatewayFiles files = files_of({{"ops", sample_user("ops", sample_hash(), {"r", "root"})},
                                         {"root", sample_user("root", sample_hash(), {"Root"})}},
                                        {{"r", sample_role("r", {{kRead, "a", ""}})}});
    CPPUNIT_ASSERT_EQUAL(std::string("user \"ops\" admin  # role \"root\"\n"),
                         body_of(files.access));
    CPPUNIT_ASSERT_EQUAL("ops:" + sample_hash() + "\nroot:" + sample_hash() + "\n",
                         body_of(files.users));
    CPPUNIT_ASSERT(files.passwords == 2 && files.left_out.empty());
  }

  void a_user_without_a_password_is_a_common_name() {
    const std::string no_password = "\x22\2\x08\1";
    const GatewayFiles files =
        files_of({{"*:1", sample_user("*:1", "", {"root"})},
                  {"idle", sample_user("idle", "", {})},
                  {"job", sample_user("job", sample_hash(), {"root"}) + no_password}});
    CPPUNIT_ASSERT_EQUAL(
        std::string("cn \"*:1\" admin  # role \"root\"\ncn \"job\" admin  # role \"root\"\n"),
        body_of(files.access));
    CPPUNIT_ASSERT(body_of(files.users).empty() && files.passwords == 0);
    CPPUNIT_ASSERT(files.common_names == (std::vector<std::string>{"*:1", "job"}));
  }

  void a_name_or_hash_that_could_be_misread_is_left_out() {
    const auto is_left_out = [](const std::string& name, const std::string& hash) {
      const GatewayFiles files = files_of({{name, sample_user(name, hash, {"root"})}});
      return body_of(files.users).empty() && body_of(files.access).empty() &&
             files.left_out.size() == 1;
    };
    for (const char* name :
         {"", " ann", "ann ", "ann\t", "ann\r", "a\nb", "a:b", "#a", "CN=a", "\xf6"}) {
      CPPUNIT_ASSERT_MESSAGE(name, is_left_out(name, sample_hash()));
    }
    CPPUNIT_ASSERT(is_left_out(std::string(256, 'n'), sample_hash()));
    CPPUNIT_ASSERT(!is_left_out(std::string(255, 'n'), sample_hash()));
    for (const std::string& hash : std::initializer_list<std::string>{
             "plain", sample_hash() + "\nroot:" + sample_hash(), sample_hash().replace(20, 1, "\n"),
             sample_hash().replace(4, 2, "99"), "$6$salt$" + std::string(86, 'h')}) {
      CPPUNIT_ASSERT_MESSAGE(hash, is_left_out("ann", hash));
    }
  }

  void a_damaged_record_is_refused() {
    const auto reason_for = [](const SampleRecords& users, const SampleRecords& roles) {
      return read_sample_accounts(users, roles).status().reason();
    };
    const std::string user = sample_user("u", sample_hash(), {"r"});
    for (const SampleRecords& users : std::initializer_list<SampleRecords>{
             {{"u", user.substr(0, user.size() - 1)}},
             {{"u", sample_user("other", "", {})}},
             {{"u", user + "\x10\1"}},          // the hash is a number
             {{"u", user + "\x22\3\x0a\1\1"}},  // the option is bytes
             {{"u", user}, {"u", user}}}) {
      CPPUNIT_ASSERT_EQUAL(std::string("it is damaged: the record of the user u"),
                           reason_for(users, {}));
    }
    const std::string role = sample_role("r", {});
    // A type as bytes, a range end as a number, and a key that is cut off.
    for (const char* permission : {"\x12\3\x0a\1\1", "\x12\2\x18\1", "\x12\2\x12\1"}) {
      CPPUNIT_ASSERT_EQUAL(std::string("it is damaged: the record of the role r"),
                           reason_for({}, {{"r", role + permission}}));
    }
    // A later etcd may add fields.
    CPPUNIT_ASSERT(reason_for({{"u", user + "\x28\1"}}, {{"r", role + "\x1a\1x"}}).empty());
  }

  void too_many_items_are_refused() {
    std::string user = sample_user("u", "", std::vector<std::string>(Accounts::kItemsMax - 1, "r"));
    CPPUNIT_ASSERT(read_sample_accounts({{"u", user}}, {}).ok());
    append_field(user, 3, "r");
    CPPUNIT_ASSERT(
        read_sample_accounts({{"u", user}}, {}).status().reason().starts_with("it has over"));
  }

  void too_many_grants_and_bytes_are_refused() {
    Accounts accounts;
    accounts.roles["r"].resize(GatewayFiles::kGrantsMax / 2);
    accounts.users["a"].roles = accounts.users["b"].roles = {"r"};
    CPPUNIT_ASSERT(translate(accounts).ok());
    accounts.roles["r"].emplace_back();
    CPPUNIT_ASSERT(translate(accounts).status().reason().starts_with("its users have over"));

    const std::string stem(kLargeBounds.key_size - 1, 'k');
    accounts.roles["r"].assign(500, {true, true, stem + 'a', stem + 'b'});
    CPPUNIT_ASSERT(translate(accounts).ok());
    accounts.users["c"].roles = {"r"};
    CPPUNIT_ASSERT(translate(accounts).status().reason().starts_with("its rights need a file"));

    accounts = {};
    for (int i = 0; i < 15'000; ++i) {
      accounts.users[std::string(250, 'n') + std::to_string(i)].hash = sample_hash();
    }
    CPPUNIT_ASSERT(translate(accounts).status().reason().starts_with("its users need a file"));
  }
};
CPPUNIT_TEST_SUITE_REGISTRATION(AccountsTest);

}  // namespace
}  // namespace rkv::snapshot
