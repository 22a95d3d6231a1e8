#include "model/access/access_rules.h"

#include <cppunit/extensions/HelperMacros.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/random.h"
#include "model/kv/range.h"

namespace rkv::access {
namespace {

class AccessRulesTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(AccessRulesTest);
  CPPUNIT_TEST(networks_match_by_their_bits);
  CPPUNIT_TEST(a_datagram_can_only_read);
  CPPUNIT_TEST(the_names_of_a_peer_certificate_match_no_line);
  CPPUNIT_TEST(a_range_needs_one_line_that_covers_it);
  CPPUNIT_TEST(the_form_of_a_file_does_not_count);
  CPPUNIT_TEST(a_wrong_line_is_named);
  CPPUNIT_TEST(a_caller_is_described_by_the_name_that_counts);
  CPPUNIT_TEST_SUITE_END();

  void networks_match_by_their_bits() {
    const AccessRules rules = rules_of(
        "net 192.0.2.128/25 read a\nnet 2001:db8::/33 read a\nnet 10.0.0.1 read a\nnet 0.0.0.0/0 "
        "read b");
    for (const char* host :
         {"192.0.2.128", "192.0.2.255", "::ffff:192.0.2.200", "2001:db8:7fff::1", "10.0.0.1"}) {
      CPPUNIT_ASSERT_MESSAGE(host, rules.check(from(host), on_key(Right::kRead, "a")).ok());
    }
    for (const char* host : {"192.0.2.127", "2001:db8:8000::", "10.0.0.2", "::1"}) {
      CPPUNIT_ASSERT_MESSAGE(host, !rules.check(from(host), on_key(Right::kRead, "a")).ok());
    }
    CPPUNIT_ASSERT(rules.check(from("10.9.9.9"), on_key(Right::kRead, "b")).ok());
    CPPUNIT_ASSERT(!rules.check(from("::1"), on_key(Right::kRead, "b")).ok());
  }

  void a_datagram_can_only_read() {
    const AccessRules rules = rules_of("net 10.0.0.1 admin\nnet 10.0.0.2 write \"\"");
    Caller caller = from("10.0.0.1");
    caller.transport = net::Transport::kUdp;
    CPPUNIT_ASSERT(rules.check(caller, on_key(Right::kRead, "k")).ok());
    CPPUNIT_ASSERT(!rules.check(caller, on_key(Right::kWrite, "k")).ok());
    CPPUNIT_ASSERT(!rules.is_admin(caller));
    caller.address = from("10.0.0.2").address;
    const Status status = rules.check(caller, {"STATUS", Needs::Standing::kAnyLine});
    CPPUNIT_ASSERT(status.reason().starts_with("STATUS needs the right read, write or admin,"));
  }

  void the_names_of_a_peer_certificate_match_no_line() {
    const AccessRules rules = rules_of("name KV1.example admin");
    net::TlsPeer peer{{"other", "kv1.example"}, true, false, {}};
    Caller caller = from("10.0.0.1");
    caller.tls = &peer;
    CPPUNIT_ASSERT(rules.is_admin(caller));
    peer.has_other_root = true;
    CPPUNIT_ASSERT(!rules.check(caller, on_key(Right::kRead, "k")).ok());
    CPPUNIT_ASSERT(rules.check(caller, {"STATUS", Needs::Standing::kAnyLine}).ok());
  }

  void a_range_needs_one_line_that_covers_it() {
    Random random(1);
    const auto some_bytes = [&random] {
      std::string bytes;
      for (auto size = random.below(4); size > 0; --size) bytes += "\0ab\xfe\xff"[random.below(5)];
      return bytes;
    };
    int allowed = 0;
    for (int round = 0; round < 5000; ++round) {
      std::vector<AccessLine> lines(3, {.name = {}, .network = {}, .may_read = true, .prefix = {}});
      for (AccessLine& line : lines) line.prefix = some_bytes();
      const std::string first = some_bytes();
      const std::string end = some_bytes();
      const bool is_covered = std::ranges::any_of(lines, [&](const AccessLine& line) {
        const kv::Range granted = kv::Range::of_prefix(line.prefix);
        return granted.contains(first) &&
               (granted.end.empty() || (!end.empty() && end <= granted.end));
      });
      const Needs needs{"RANGE", Needs::Standing::kOwnLine, {{Right::kRead, first, end}}};
      CPPUNIT_ASSERT_EQUAL(is_covered, AccessRules(lines).check(from("::1"), needs).ok());
      allowed += is_covered ? 1 : 0;
    }
    CPPUNIT_ASSERT(allowed > 500 && allowed < 4500);
  }

  void the_form_of_a_file_does_not_count() {
    const AccessRules plain = rules_of("name a read,write \"p q\"\nnet ::1 admin\n");
    const AccessRules saved = rules_of(
        "\xef\xbb\xbf# who\r\nNET\t[::1]\u00a0admin # us\r\n\r\nname A write, read "
        "\"p\\x20q\"\r\nnet ::1/128 admin");
    CPPUNIT_ASSERT(plain == saved && plain.hash() == saved.hash());
    CPPUNIT_ASSERT(plain.hash() != rules_of("name a read \"p q\"\nnet ::1 admin\n").hash());
  }

  void a_wrong_line_is_named() {
    const std::vector<std::pair<std::string, std::string>> cases = {
        {"group a read k", "begins with name, net, cn or user"},
        {"name a", "WHO RIGHTS PREFIX"},
        {"name a read", "prefix is missing"},
        {"name a rw k", "the rights are"},
        {"name a admin k", "takes no prefix"},
        {"name a read k/*", "no wildcards"},
        {"name *.example read k", "no wildcards"},
        {"name CN=a read k", "subjectAltName"},
        {"name a read k l", "one prefix"},
        {"name a read \"k", "not closed"},
        {"name a read ''", "double quotes"},
        {"name a read \"\\x4\"", "backslash"},
        {"name a read \"\\", "backslash"},
        {"name \"\" admin", "no DNS name"},
        {"name a.example,b.example read k", "a line for each"},
        {"net 10.0.0.1,10.0.0.2 read k", "a line for each"},
        {"name a read a/,b/", "double quotes"},
        {"name a read, write a/,b/", "double quotes"},
        {"name DNS:a.example read k", "no DNS name"},
        {"net kv1 read k", "no IP address"},
        {"net 10.0.0.1/8 read k", "behind its mask"},
        {"net 10.0.0.0/33 read k", "from 0 to 32"},
        {"net 10.0.0.0/ read k", "from 0 to 32"}};
    for (const auto& [line, cause] : cases) {
      const std::string reason = parse_access_file("# rules\n" + line, "f").status().reason();
      CPPUNIT_ASSERT_MESSAGE(line, reason.starts_with("f:2: "));
      CPPUNIT_ASSERT_MESSAGE(reason, reason.contains(cause));
    }
    CPPUNIT_ASSERT(!parse_access_file("# nothing\n", "f").ok());
    const AccessRules quoted = rules_of("net ::1 read, write \"a,b\"");
    CPPUNIT_ASSERT(quoted.check(from("::1"), on_key(Right::kRead, "a,b")).ok());
  }

  void a_caller_is_described_by_the_name_that_counts() {
    const AccessRules rules = rules_of("name app read a");
    const auto described = [&rules](std::vector<std::string> names) {
      net::TlsPeer peer;
      peer.names = std::move(names);
      peer.has_certificate = true;
      Caller caller = from("10.0.0.1");
      caller.tls = &peer;
      return describe_caller(caller, &rules);
    };
    CPPUNIT_ASSERT_EQUAL(std::string("app (10.0.0.1)"), described({"localhost", "app"}));
    CPPUNIT_ASSERT_EQUAL(std::string("localhost, b (10.0.0.1)"), described({"localhost", "b"}));
    CPPUNIT_ASSERT(described({"*.example"}).contains("wildcard"));
    CPPUNIT_ASSERT(described({}).contains("no DNS name"));
  }

 private:
  static AccessRules rules_of(const std::string& text) {
    return AccessRules(parse_access_file(text, "f").value());
  }
  static Caller from(const char* host) { return {net::Address::parse(host, 1).value()}; }
  static Needs on_key(Right right, const char* key) {
    return {"GET", Needs::Standing::kOwnLine, {{right, key, {}, true}}};
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(AccessRulesTest);

}  // namespace
}  // namespace rkv::access
