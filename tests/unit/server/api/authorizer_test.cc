#include "server/api/authorizer.h"

#include <cppunit/extensions/HelperMacros.h>

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace rkv::api {
namespace {

class AuthorizerTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(AuthorizerTest);
  CPPUNIT_TEST(each_caller_has_the_rights_of_the_table);
  CPPUNIT_TEST(without_rules_everybody_may_do_everything);
  CPPUNIT_TEST(a_peer_certificate_counts_while_it_names_a_member);
  CPPUNIT_TEST(a_caller_has_the_account_of_its_rule_or_address);
  CPPUNIT_TEST_SUITE_END();

 public:
  void setUp() override { cluster_.replicas = {{{1}, "kv1"}, {{2}, "kv2"}}; }

 private:
  using Standing = access::Needs::Standing;
  using enum access::Right;
  using Question = std::function<Status(const Caller&)>;
  struct Row {
    const char* what;
    std::string allowed;  // a letter for each caller of answers_to(); '-' if it is denied
    Question question;
  };

  std::vector<Row> table() const {
    // clang-format off
    return {
        {"status",                    "AUWRM--", asks(Standing::kAnyLine)},
        {"a trial",                   "A-WRM--", asks(Standing::kTrial)},
        {"a grant",                   "A-W----", asks(Standing::kAnyWrite)},
        {"a call for admins",         "A------", asks(Standing::kAdmin)},
        {"get",                       "AUWR---", uses_key(kRead, "app/k")},
        {"put",                       "A-W----", uses_key(kWrite, "app/k")},
        {"get elsewhere",             "AU-----", uses_key(kRead, "k")},
        {"an open lease",             "AUWRMOS", uses_lease("", std::nullopt, "k")},
        {"an open lease's keys",      "AUWR---", uses_lease("", kRead, "app/k")},
        {"an open lease's revoke",    "A-W----", uses_lease("", kWrite, "app/k")},
        {"an owned lease",            "A-W----", uses_lease("name writer", std::nullopt, "k")},
        {"an owned lease's keys",     "A--R---", uses_lease("address 10.0.0.2", kRead, "app/k")},
        {"revoke with a foreign key", "A------", uses_lease("name writer", kWrite, "k")},
    };
    // clang-format on
  }

  void each_caller_has_the_rights_of_the_table() {
    authorizer_.enforce(rules_);
    for (const Row& row : table()) {
      CPPUNIT_ASSERT_EQUAL_MESSAGE(row.what, row.allowed, answers_to(row.question));
    }
  }

  void without_rules_everybody_may_do_everything() {
    for (const Row& row : table()) {
      CPPUNIT_ASSERT_EQUAL_MESSAGE(row.what, std::string("AUWRMOS"), answers_to(row.question));
    }
  }

  void a_peer_certificate_counts_while_it_names_a_member() {
    authorizer_.enforce(rules_);
    cluster_.replicas.resize(1);  // a replica that never had a peer knows no host for sure
    CPPUNIT_ASSERT(authorizer_.is_known(with(outsider_)));
    cluster_.members.members = {{{{3}, "kv3"}, {}, true, {}}};
    CPPUNIT_ASSERT(authorizer_.is_known(with(outsider_)));
    CPPUNIT_ASSERT(!authorizer_.is_known(with(member_)));
    CPPUNIT_ASSERT(authorizer_.describe(with(member_)).ends_with("kv1, and no member)"));
  }

  void a_caller_has_the_account_of_its_rule_or_address() {
    CPPUNIT_ASSERT_EQUAL(std::string("10.0.0.9"), authorizer_.account_of(with(writer_)));
    authorizer_.enforce(rules_);
    CPPUNIT_ASSERT_EQUAL(std::string("writer"), authorizer_.account_of(with(writer_)));
    CPPUNIT_ASSERT_EQUAL(std::string("name writer"), authorizer_.lease_user_of(with(writer_)));
    CPPUNIT_ASSERT_EQUAL(std::string(), authorizer_.lease_user_of({at("10.0.0.1")}));
  }

  std::string answers_to(const Question& question) const {
    const std::pair<char, Caller> callers[] = {
        {'A', {at("10.0.0.1")}},                        // an admin
        {'U', {at("10.0.0.1"), net::Transport::kUdp}},  // that admin over UDP
        {'W', with(writer_)},
        {'R', {at("10.0.0.2")}},  // a reader
        {'M', with(member_)},
        {'O', with(outsider_)},
        {'S', {at("10.0.0.9")}},  // a stranger
    };
    std::string answers;
    for (const auto& [letter, caller] : callers) {
      const Status status = question(caller);
      CPPUNIT_ASSERT(status.ok() || status.code() == StatusCode::kDenied);
      answers += status.ok() ? letter : '-';
    }
    return answers;
  }

  Question asks(Standing standing) const {
    return [=, this](const Caller& caller) { return authorizer_.check(caller, {"X", standing}); };
  }
  Question uses_key(access::Right right, const char* key) const {
    return [=, this](const Caller& caller) {
      return authorizer_.check(caller, {"X", Standing::kOwnLine, {{right, key, {}, true}}});
    };
  }
  Question uses_lease(const char* owner, std::optional<access::Right> right,
                      const char* key) const {
    return [=, this](const Caller& caller) {
      return authorizer_.check_lease(caller, "X", right, 7, {{1000, 1, owner}, {key}});
    };
  }
  static net::Address at(const char* host) { return net::Address::parse(host, 1).value(); }
  static Caller with(const net::TlsPeer& certificate) {
    return {at("10.0.0.9"), net::Transport::kTcp, &certificate};
  }

  static constexpr const char* kRules =
      "net 10.0.0.1 admin\nnet 10.0.0.2 read app/\nname writer read app/\nname writer write app/";
  const access::AccessRules rules_{access::parse_access_file(kRules, "rules").value()};
  const net::TlsPeer writer_{{"writer"}, true, false, {}};
  const net::TlsPeer member_{{"kv1"}, true, true, {}};
  const net::TlsPeer outsider_{{"kv3"}, true, true, {}};
  Cluster cluster_;
  Authorizer authorizer_{cluster_};
};

CPPUNIT_TEST_SUITE_REGISTRATION(AuthorizerTest);

}  // namespace
}  // namespace rkv::api
