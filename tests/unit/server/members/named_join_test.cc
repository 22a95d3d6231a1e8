#include "server/members/named_join.h"

#include <cppunit/extensions/HelperMacros.h>

#include <cstdint>
#include <string>
#include <vector>

#include "base/limits.h"
#include "server/members/member_edits.h"

namespace rkv::members {
namespace {

class NamedJoinTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(NamedJoinTest);
  CPPUNIT_TEST(a_new_host_gets_a_row_once);
  CPPUNIT_TEST(a_new_disk_replaces_a_member_that_is_down);
  CPPUNIT_TEST(a_call_from_before_the_present_list_makes_no_row);
  CPPUNIT_TEST(the_caller_proves_its_name);
  CPPUNIT_TEST(an_unlisted_host_needs_an_admin);
  CPPUNIT_TEST(a_new_row_needs_a_list_and_an_address_of_its_own);
  CPPUNIT_TEST(a_full_list_takes_no_host);
  CPPUNIT_TEST_SUITE_END();

  using Certificate = JoinEvidence::Certificate;

 public:
  // Voters on the hosts kv1, kv2 and kv3, and a caller that may join.
  void setUp() override {
    for (std::uint8_t id = 1; id <= 3; ++id) {
      list_.members.push_back({{{id}, "kv" + std::to_string(id)}, {{id}}, true, {}});
    }
    list_.last_id = {3};
    list_.after = 10;
    evidence_.name_leads_to_caller = evidence_.is_listed = true;
  }

 private:
  // "new 4", "same 4", or the reason of the refusal.
  std::string told(const NamedJoin& call) {
    ReplicaId id;
    const MemberList before = list_;
    const Result<bool> is_new = join_by_name(call, evidence_, peers_, list_, id);
    CPPUNIT_ASSERT_EQUAL(is_new.ok() && is_new.value(), list_ != before);
    if (!is_new.ok()) return is_new.status().reason();
    CPPUNIT_ASSERT(list_.validate().ok() && list_.find(id)->disk == call.disk);
    if (is_new.value()) ++list_.after;
    return (is_new.value() ? "new " : "same ") + std::to_string(id.value);
  }
  // The call of a host that has heard of the present list.
  NamedJoin call_of(const std::string& host, std::uint8_t disk) const {
    return {{{}, host}, {{disk}}, {}, list_.after};
  }
  std::string join(const std::string& host, std::uint8_t disk) { return told(call_of(host, disk)); }
  void set_down(std::uint32_t id) { peers_.push_back({{id}, false, "", {}}); }
  static void expect_in(const std::string& part, const std::string& text) {
    CPPUNIT_ASSERT_MESSAGE(text, text.contains(part));
  }

  void a_new_host_gets_a_row_once() {
    expect_in("needs a disk", join("kv4", 0));
    expect_in("new 4", join("kv4", 4));
    expect_in("same 4", join("KV4", 4));
    CPPUNIT_ASSERT(!list_.find({4})->votes && list_.find({4})->replaces == ReplicaId());
  }

  void a_new_disk_replaces_a_member_that_is_down() {
    expect_in("replica 2 has this name, and is up", join("kv2", 4));
    set_down(2);
    expect_in("new 4", join("kv2", 4));
    CPPUNIT_ASSERT(list_.find({2})->votes && list_.find({4})->replaces == ReplicaId{2});
    set_down(4);
    expect_in("new 5", join("kv2", 5));
    CPPUNIT_ASSERT(list_.find({4}) == nullptr && list_.find({5})->replaces == ReplicaId{2});
  }

  void a_call_from_before_the_present_list_makes_no_row() {
    ReplicaId id;
    CPPUNIT_ASSERT(add_member({{}, "kv4"}, {}, peers_, list_, id).value());
    const NamedJoin late = call_of("kv4", 4);
    expect_in("new 4", join("kv4", 5));
    set_down(4);
    expect_in("the members have just changed", told(late));
    expect_in("new 5", join("kv4", 6));
  }

  void the_caller_proves_its_name() {
    const auto passes = [this](Certificate certificate) {
      evidence_.certificate = certificate;
      return join("kv1", 1) == "same 1";
    };
    CPPUNIT_ASSERT(passes(Certificate::kNone) && !passes(Certificate::kOfOtherName));
    evidence_.needs_certificate = true;
    CPPUNIT_ASSERT(!passes(Certificate::kNone) && passes(Certificate::kOfName));
    evidence_.name_leads_to_caller = false;
    CPPUNIT_ASSERT(!passes(Certificate::kOfName));
    evidence_.takes_any_address = true;
    evidence_.needs_certificate = false;
    CPPUNIT_ASSERT(passes(Certificate::kOfName));
    CPPUNIT_ASSERT(!passes(Certificate::kNone) && !passes(Certificate::kOfOtherName));
  }

  void an_unlisted_host_needs_an_admin() {
    evidence_.is_listed = false;
    expect_in("rkv member add", join("kv4", 4));
    ReplicaId id;
    CPPUNIT_ASSERT(add_member({{}, "kv4"}, {}, peers_, list_, id).value());
    NamedJoin other_port = call_of("kv4", 4);
    ++other_port.name.peer_port;
    expect_in("was added with the peer port 7412", told(other_port));
    expect_in("new 4", join("kv4", 4));
    set_down(4);
    expect_in("rkv member add", join("kv4", 5));
  }

  void a_new_row_needs_a_list_and_an_address_of_its_own() {
    evidence_.alias = {2};
    expect_in("replica 2 has this address under another name", join("kv4", 4));
    set_down(3);
    expect_in("new 4", join("kv3", 4));
    evidence_.alias = {};
    list_.after = 0;
    expect_in("the first member list is not written yet", join("kv5", 5));
  }

  void a_full_list_takes_no_host() {
    for (std::uint8_t id = 4; id <= kReplicasMax; ++id) {
      expect_in("new", join("kv" + std::to_string(id), id));
    }
    expect_in("a cluster has at most", join("one-more", 99));
  }

  MemberList list_;
  JoinEvidence evidence_;
  std::vector<env::PeerState> peers_;
};

CPPUNIT_TEST_SUITE_REGISTRATION(NamedJoinTest);

}  // namespace
}  // namespace rkv::members
