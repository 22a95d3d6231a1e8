#include "server/members/member_edits.h"

#include <cppunit/extensions/HelperMacros.h>

#include <cstdint>
#include <string>
#include <vector>

#include "replication/protocol/list_change.h"

namespace rkv::members {
namespace {

ReplicaAddress at(const std::string& host) { return {{}, host}; }

DiskId disk_numbered(std::uint32_t number) {
  DiskId disk;
  disk.bytes[0] = static_cast<std::uint8_t>(number);
  return disk;
}

// Voters on the hosts kv1, kv2 and kv3, as the replicas file has them.
MemberList three_voters() {
  MemberList list;
  for (std::uint32_t id = 1; id <= 3; ++id) {
    list.members.push_back({{{id}, "kv" + std::to_string(id)}, disk_numbered(id), true, {}});
  }
  list.last_id = {3};
  return list;
}

class MemberEditsTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(MemberEditsTest);
  CPPUNIT_TEST(an_addition_may_be_repeated);
  CPPUNIT_TEST(the_address_of_another_member_is_refused);
  CPPUNIT_TEST(a_new_replica_owns_the_address_of_the_one_that_it_replaces);
  CPPUNIT_TEST(a_member_has_one_successor);
  CPPUNIT_TEST(a_lost_member_leaves_at_once);
  CPPUNIT_TEST(a_member_that_is_down_cannot_lead);
  CPPUNIT_TEST(outcomes_reach_a_member_that_has_missed_lists);
  CPPUNIT_TEST_SUITE_END();

  // "new 4", "same 4", or the reason of the refusal.
  std::string told(const Result<bool>& is_new) {
    if (!is_new.ok()) return is_new.status().reason();
    CPPUNIT_ASSERT(list_.validate().ok());
    if (is_new.value()) ++list_.after;
    return (is_new.value() ? "new " : "same ") + std::to_string(id_.value);
  }
  std::string add(const ReplicaAddress& address, std::uint32_t replaces = 0) {
    return told(add_member(address, {replaces}, peers_, list_, id_));
  }
  void give_vote(std::uint32_t id) {
    CPPUNIT_ASSERT(join_member({id}, disk_numbered(id), list_, id_).value());
    list_ = with_vote(list_, {id});
  }
  static void expect(const std::string& expected, const std::string& text) {
    CPPUNIT_ASSERT_EQUAL(expected, text);
  }

  void an_addition_may_be_repeated() {
    expect("new 4", add(at("kv4")));
    expect("same 4", add(at("kv4")));
    give_vote(4);
    expect("same 4", add(at("kv4")));
    expect("new 5", add(at("kv5"), 1));
    give_vote(5);
    expect("same 5", add(at("kv5"), 1));
  }

  void the_address_of_another_member_is_refused() {
    expect("replica 2 has this address", add(at("kv2")));
    expect("replica 2 has this address", add(at("KV2"), 1));
    expect("replica 2 has this address", add({{}, "kv2", kDefaultClientPort + 1, 9000}));
    expect(
        "replica 3 has this address, and is down. If its disk is lost: rkv member replace 3 HOST"
        ". Under 2pc and forward, add --lost",
        add(at("kv3")));
    expect("replica 2 has this address", told(replace_lost({3}, at("kv2"), peers_, list_, id_)));
    expect("replica 2 is at this address", told(move_member({1}, at("kv2"), list_)));
    CPPUNIT_ASSERT(list_ == three_voters());
  }

  void a_new_replica_owns_the_address_of_the_one_that_it_replaces() {
    expect("new 4", add(at("kv3"), 3));
    expect("same 4", add(at("kv3")));
    expect("same 4", add(at("kv3"), 3));
    expect("new 5", add(at("kv3"), 4));
    expect("same 5", add(at("kv3"), 4));
    give_vote(5);
    CPPUNIT_ASSERT((list_.voters() == std::vector<ReplicaId>{{1}, {2}, {5}}));
    CPPUNIT_ASSERT_EQUAL(std::size_t{3}, list_.members.size());
  }

  void a_member_has_one_successor() {
    expect("new 4", add(at("kv4"), 3));
    expect(
        "replica 4 is to replace replica 3 already. To take another host: rkv member replace 4 "
        "HOST",
        add(at("kv5"), 3));
    expect("new 5", add(at("kv5"), 4));
    CPPUNIT_ASSERT(list_.find({5})->replaces == ReplicaId{3} && list_.find({4}) == nullptr);
  }

  void a_lost_member_leaves_at_once() {
    expect("new 4", told(replace_lost({3}, at("kv3"), peers_, list_, id_)));
    CPPUNIT_ASSERT(list_.find({3}) == nullptr && list_.find({4})->replaces == ReplicaId{});
    expect("same 4", told(replace_lost({3}, at("kv3"), peers_, list_, id_)));
  }

  void a_member_that_is_down_cannot_lead() {
    id_ = {3};
    expect("replica 3 is down, and cannot lead", told(let_lead({1}, peers_, list_, id_)));
    id_ = {};
    expect("new 2", told(let_lead({1}, peers_, list_, id_)));
  }

  void outcomes_reach_a_member_that_has_missed_lists() {
    protocol::ListRecord record{{1, list_}, {}, 77, {1}, {2, list_}, {{5, 6}}};
    CPPUNIT_ASSERT(remove_member({3}, record.next.list).value());
    MembersAt moved{4, record.next.list};
    CPPUNIT_ASSERT(move_member({2}, at("kv6"), moved.list).value());
    CPPUNIT_ASSERT(protocol::with_decided(record, moved).committed == record.next_committed);
    // The removal was aborted, and another change has its slot.
    CPPUNIT_ASSERT(protocol::with_decided(record, {2, list_}).committed.empty());
  }

  MemberList list_ = three_voters();
  const std::vector<env::PeerState> peers_ = {{{2}, true, "", {}}, {{3}, false, "refused", {}}};
  ReplicaId id_;
};

CPPUNIT_TEST_SUITE_REGISTRATION(MemberEditsTest);

}  // namespace
}  // namespace rkv::members
