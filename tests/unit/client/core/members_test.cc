#include "client/core/members.h"

#include <cppunit/extensions/HelperMacros.h>

#include <string>
#include <vector>

#include "client/core/client.h"
#include "client/status/status_query.h"
#include "dead_server.h"
#include "fake_replica.h"

namespace rkv::client {
namespace {

using Kind = Reaction::Kind;

MemberChange adding(const std::string& host) {
  return {MemberChange::Kind::kAdd, ReplicaId{3}, {{}, host, 7421, 7422}};
}

StatusCode code_of(const Result<ChangedMembers>& changed) { return changed.status().code(); }

}  // namespace

class MembersTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(MembersTest);
  CPPUNIT_TEST(reads_the_members);
  CPPUNIT_TEST(takes_the_newest_list_of_several_servers);
  CPPUNIT_TEST(sends_a_change);
  CPPUNIT_TEST(repeats_a_change_until_it_is_taken);
  CPPUNIT_TEST(a_change_without_an_answer_is_unknown);
  CPPUNIT_TEST_SUITE_END();

 public:
  void reads_the_members() {
    FakeReplica replica(2);
    replica.set_position(17);
    replica.set_replicas({{ReplicaId{2}, "kv2", 7411, 7412}, {ReplicaId{4}, "::1", 7421, 0}});
    Client client(over_tcp({replica.address()}), kPatient);
    const Result<Members> members = client.call(AskMembers());
    CPPUNIT_ASSERT_MESSAGE(members.status().to_string(), members.ok());
    CPPUNIT_ASSERT_EQUAL(Position{17}, members.value().slot);
    CPPUNIT_ASSERT(members.value().finished);
    CPPUNIT_ASSERT(members.value().leader == ReplicaId{2});
    const MemberList& list = members.value().list;
    CPPUNIT_ASSERT_EQUAL(Position{16}, list.after);
    CPPUNIT_ASSERT(list.last_id == ReplicaId{9});
    CPPUNIT_ASSERT_EQUAL(std::size_t{2}, list.members.size());
    CPPUNIT_ASSERT((list.members[0].address == ReplicaAddress{ReplicaId{2}, "kv2", 7411, 7412}));
    CPPUNIT_ASSERT(list.members[0].votes && list.members[0].has_joined());
    CPPUNIT_ASSERT_EQUAL(std::string("::1"), list.members[1].address.host);
    CPPUNIT_ASSERT(!list.members[1].votes && !list.members[1].has_joined());
    CPPUNIT_ASSERT(list.members[1].replaces == ReplicaId{1});
  }

  void takes_the_newest_list_of_several_servers() {
    FakeReplica old(1);
    FakeReplica present(2);
    DeadServer dead;
    old.set_position(16);
    present.set_position(17);
    const Result<Members> members =
        ask_members(over_tcp({dead.address(), old.address(), present.address()}), seconds(5));
    CPPUNIT_ASSERT_MESSAGE(members.status().to_string(), members.ok());
    CPPUNIT_ASSERT_EQUAL(Position{17}, members.value().slot);
    const Status none =
        ask_members(over_tcp({dead.address(), dead.address()}), seconds(5)).status();
    CPPUNIT_ASSERT(none.code() == StatusCode::kUnavailable);
    CPPUNIT_ASSERT(none.reason().contains(dead.address().name()));
  }

  void sends_a_change() {
    FakeReplica replica(1);
    replica.set_position(20);
    Client client(over_tcp({replica.address()}), kPatient);
    const Result<ChangedMembers> changed = client.call(ChangeMembers{adding("kv4")});
    CPPUNIT_ASSERT_MESSAGE(changed.status().to_string(), changed.ok());
    CPPUNIT_ASSERT(changed.value().id == ReplicaId{9});
    CPPUNIT_ASSERT_EQUAL(Position{21}, changed.value().slot);
    CPPUNIT_ASSERT(
        client.call(ChangeMembers{{MemberChange::Kind::kRemove, ReplicaId{2}, {}}}).ok());
    CPPUNIT_ASSERT(client.call(ChangeMembers{{MemberChange::Kind::kMove, ReplicaId{2}, {}}}).ok());
    const std::vector<SeenCall> calls = replica.calls();
    CPPUNIT_ASSERT_EQUAL(std::string("1 3"), calls[0].key);
    CPPUNIT_ASSERT_EQUAL(std::string("kv4:7421:7422"), calls[0].value);
    CPPUNIT_ASSERT_EQUAL(std::string("2 2"), calls[1].key);
    CPPUNIT_ASSERT_EQUAL(std::string("3 2"), calls[2].key);
  }

  void repeats_a_change_until_it_is_taken() {
    FakeReplica replica(1);
    const Reaction not_yet = {Kind::kFail, kUnavailableOnWire, "try again in a moment"};
    replica.expect({not_yet, {Kind::kCrash, 0, {}}, not_yet});
    Client client(over_tcp({replica.address()}), kPatient);
    CPPUNIT_ASSERT(client.call(ChangeMembers{adding("kv4")}).ok());
    CPPUNIT_ASSERT_EQUAL(std::size_t{4}, replica.calls().size());
    replica.expect({{Kind::kFail, kInvalidOnWire, "replica 3 is not a member"}});
    CPPUNIT_ASSERT(code_of(client.call(ChangeMembers{adding("kv4")})) == StatusCode::kInvalid);
    CPPUNIT_ASSERT_EQUAL(std::size_t{5}, replica.calls().size());
  }

  void a_change_without_an_answer_is_unknown() {
    FakeReplica replica(1);
    Client client(over_tcp({replica.address()}), {seconds(2)});
    replica.always({Kind::kFail, kUnavailableOnWire, "no majority"});
    CPPUNIT_ASSERT(code_of(client.call(ChangeMembers{adding("kv4")})) == StatusCode::kUnavailable);
    replica.always({Kind::kHold, 0, {}});
    CPPUNIT_ASSERT(code_of(client.call(ChangeMembers{adding("kv4")})) == StatusCode::kUnknown);
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(MembersTest);

}  // namespace rkv::client
