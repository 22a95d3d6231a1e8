#include "etcd/auth/required_rights.h"

#include <cppunit/extensions/HelperMacros.h>
#include <fmt/format.h>
#include <google/protobuf/text_format.h>

#include <memory>
#include <string>

namespace rkv::etcd {
namespace {

class RequiredRightsTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(RequiredRightsTest);
  CPPUNIT_TEST(each_call_needs_what_the_manual_says);
  CPPUNIT_TEST(all_branches_of_a_txn_count);
  CPPUNIT_TEST_SUITE_END();

  void each_call_needs_what_the_manual_says() {
    expect("kv/range", "key: 'a' range_end: 'c'", "read a-c ");
    expect("kv/put", "key: 'a' lease: 5", "write a lease 5 ");
    expect("kv/put", "key: 'a' prev_kv: true", "write a read a ");
    expect("kv/put", "key: 'a' ignore_value: true", "write a ");
    expect("kv/deleterange", "key: 'a' range_end: '\\0'", "write a- ");
    expect("kv/deleterange", "key: 'a' prev_kv: true", "write a read a ");
    expect("kv/compaction", "", "write - ");
    expect("lease/revoke", "ID: 5", "lease 5 ");
    expect("lease/leases", "", "admin");
    expect("lock/lock", "name: 'a' lease: 5", "read a/-a0 write a/-a0 lease 5 ");
    expect("lock/unlock", "key: 'a/5'", "write a/5 ");
    expect("election/observe", "name: 'a'", "read a/-a0 ");
    expect("election/proclaim", "leader { key: 'a/5' lease: 5 }", "read a/5 write a/5 lease 5 ");
    expect("maintenance/alarm", "action: GET", "");
    expect("maintenance/alarm", "action: DEACTIVATE", "admin");
    expect("maintenance/snapshot", "", "admin");
  }

  void all_branches_of_a_txn_count() {
    expect("kv/txn",
           "compare { key: 'a' } success { request_put { key: 'b' lease: 5 } }"
           "failure { request_txn { failure { request_put { key: 'c' lease: 5 } } } }",
           "read a write b write c lease 5 ");
  }

  static void expect(const std::string& path, const std::string& text, const std::string& wanted) {
    const Method& method = *find_http_method("/v3/" + path);
    const std::unique_ptr<Message> request(method.request.New());
    CPPUNIT_ASSERT(google::protobuf::TextFormat::ParseFromString(text, request.get()));
    const RequiredRights rights = rights_for(method, *request);
    std::string found = rights.standing == access::Needs::Standing::kAdmin ? "admin" : "";
    for (const auto& [right, range, is_one] : rights.keys) {
      found += fmt::format("{} {}{} ", right == access::Right::kRead ? "read" : "write",
                           range.first, is_one ? "" : "-" + range.end);
    }
    for (const kv::LeaseId lease : rights.leases) found += fmt::format("lease {} ", lease);
    CPPUNIT_ASSERT_EQUAL_MESSAGE(path, wanted, found);
  }
};
CPPUNIT_TEST_SUITE_REGISTRATION(RequiredRightsTest);

}  // namespace
}  // namespace rkv::etcd
