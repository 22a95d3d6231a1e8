#include "rkv/admin/member_change.h"

#include <cppunit/extensions/HelperMacros.h>

#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "os/net/member_address.h"

namespace rkv::cli {
namespace {

using client::MemberChange;
using Texts = std::vector<std::string>;

constexpr ReplicaId kOld{3};
constexpr ReplicaId kNew{4};

Member voter(std::uint32_t id) {
  Member member;
  member.address = {ReplicaId{id}, "kv" + std::to_string(id)};
  member.disk.bytes[0] = 1;
  member.votes = true;
  return member;
}

Member newcomer(bool has_joined, ReplicaId replaces = {}) {
  Member member = voter(kNew.value);
  if (!has_joined) member.disk = {};
  member.votes = false;
  member.replaces = replaces;
  return member;
}

client::Members members(Position slot, std::vector<Member> list, bool finished = true) {
  return {slot, finished, {slot - 1, kNew, {}, std::move(list)}, ReplicaId{1}};
}

// Answers with each of the lists in turn. The time is over when there is none left.
class FakeWatch final : public ChangeWatch {
 public:
  explicit FakeWatch(std::deque<Result<client::Members>> lists) : lists_(std::move(lists)) {}
  Result<client::Members> ask() override { return lists_.front(); }
  void show(const std::string& text) override { shown.push_back(text); }
  bool pause() override {
    lists_.pop_front();
    return !lists_.empty();
  }

  Texts shown;

 private:
  std::deque<Result<client::Members>> lists_;
};

void assert_text(const std::string& text, const Status& status) {
  CPPUNIT_ASSERT_EQUAL(text, status.to_string());
}

}  // namespace

class MemberChangeTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(MemberChangeTest);
  CPPUNIT_TEST(reads_addresses);
  CPPUNIT_TEST(refuses_what_is_no_address);
  CPPUNIT_TEST(reads_changes);
  CPPUNIT_TEST(waits_until_a_new_replica_votes);
  CPPUNIT_TEST(waits_until_a_replica_is_replaced);
  CPPUNIT_TEST(waits_until_a_majority_knows);
  CPPUNIT_TEST(says_that_the_change_goes_on);
  CPPUNIT_TEST(ends_when_another_change_undoes_it);
  CPPUNIT_TEST_SUITE_END();

 public:
  void reads_addresses() {
    const std::vector<std::pair<const char*, ReplicaAddress>> cases = {
        {"kv4", {{}, "kv4", 7411, 7412}},
        {"kv4.example.org:7421", {{}, "kv4.example.org", 7421, 7422}},
        {"kv4:7421:9000", {{}, "kv4", 7421, 9000}},
        {"192.0.2.4:7421", {{}, "192.0.2.4", 7421, 7422}},
        {"::1", {{}, "::1", 7411, 7412}},
        {"2001:db8::4", {{}, "2001:db8::4", 7411, 7412}},
        {"fe80::1", {{}, "fe80::1", 7411, 7412}},
        {"[::1]", {{}, "::1", 7411, 7412}},
        {"[2001:db8::4]:7421", {{}, "2001:db8::4", 7421, 7422}},
        {"[2001:db8::4]:7421:9000", {{}, "2001:db8::4", 7421, 9000}},
    };
    for (const auto& [text, expected] : cases) {
      const Result<ReplicaAddress> address = net::parse_member_address(text);
      CPPUNIT_ASSERT_MESSAGE(text, address.ok());
      CPPUNIT_ASSERT_MESSAGE(text, address.value() == expected);
    }
  }

  void refuses_what_is_no_address() {
    for (const char* text :
         {"", ":7411", "kv4:", "kv4:0", "kv4:65535", "kv4:65536", "kv4:7411:", "kv4:7411:x",
          "kv4:7411:7412 # x", "kv4:7411:7411", "kv4:7411:7412:7413", "kv4::7412", "kv 4", "kv#4",
          "kv4 # x", "kv4\n", "[::1", "[::1]7411",

          "http://kv4:7411"}) {
      const Result<ReplicaAddress> address = net::parse_member_address(text);
      CPPUNIT_ASSERT_MESSAGE(text, address.status().code() == StatusCode::kInvalid);
      CPPUNIT_ASSERT_MESSAGE(text, address.status().reason().size() > 10);
    }
    assert_text("invalid: peer port x is not a number from 1 to 65535",
                net::parse_member_address("kv4:7411:x").status());
  }

  void reads_changes() {
    const MemberChange replace = parse_change({"replace", "3", "kv4:7421"}).value();
    CPPUNIT_ASSERT(replace.kind == MemberChange::Kind::kAdd && replace.id == kOld);
    CPPUNIT_ASSERT((replace.address == ReplicaAddress{{}, "kv4", 7421, 7422}));
    CPPUNIT_ASSERT(parse_change({"add", "kv4"}).value().id == ReplicaId{});
    CPPUNIT_ASSERT(parse_change({"move", "3", "kv4"}).value().kind == MemberChange::Kind::kMove);
    CPPUNIT_ASSERT(parse_change({"remove", "3"}).value().kind == MemberChange::Kind::kRemove);
    for (const Texts& wrong : std::vector<Texts>{{"frob"},
                                                 {"list", "3"},
                                                 {"add"},
                                                 {"add", "3", "kv4"},
                                                 {"remove"},
                                                 {"remove", "3", "kv4"},
                                                 {"remove", "kv4"},
                                                 {"remove", "0"},
                                                 {"remove", "3x"},
                                                 {"remove", "4294967296"},
                                                 {"replace", "3"},
                                                 {"replace", "kv3", "kv4"},
                                                 {"move", "kv4"}}) {
      CPPUNIT_ASSERT(parse_change(wrong).status().code() == StatusCode::kInvalid);
    }
  }

  void waits_until_a_new_replica_votes() {
    FakeWatch watch({members(6, {voter(1)}),  // of a replica that lags
                     members(7, {voter(1), newcomer(false)}),
                     members(7, {voter(1), newcomer(false)}), Status::unavailable("no route"),
                     members(8, {voter(1), newcomer(true)}), members(9, {voter(1), voter(4)})});
    assert_text("ok", wait_for_change({{}, {}, {}}, {kNew, 7}, watch));
    CPPUNIT_ASSERT((watch.shown == Texts{"replica 4 has not joined yet",
                                         "replica 4 receives the state", "replica 4 votes"}));
    FakeWatch silent(std::deque<Result<client::Members>>(100, Status::unavailable("no route")));
    CPPUNIT_ASSERT(!wait_for_change({{}, {}, {}}, {kNew, 7}, silent).ok());
    CPPUNIT_ASSERT((silent.shown == Texts{"no member with the change has answered yet"}));
  }

  void waits_until_a_replica_is_replaced() {
    FakeWatch watch(
        {members(8, {voter(1), voter(3), newcomer(true, kOld)}), members(9, {voter(1), voter(4)})});
    assert_text("ok", wait_for_change({{}, kOld, {}}, {kNew, 7}, watch));
    CPPUNIT_ASSERT_EQUAL(std::string("replica 4 votes in place of replica 3"), watch.shown.back());
    // The server takes an address that a member has already as done.
    FakeWatch other({members(8, {voter(1), voter(3), voter(4)})});
    assert_text("not available: replica 4 has this address, and does not replace replica 3",
                wait_for_change({{}, kOld, {}}, {kNew, 7}, other));
  }

  void waits_until_a_majority_knows() {
    const MemberChange remove{MemberChange::Kind::kRemove, kOld, {}};
    FakeWatch removing({members(7, {voter(1)}, false), members(7, {voter(1)})});
    assert_text("ok", wait_for_change(remove, {kOld, 7}, removing));
    CPPUNIT_ASSERT((removing.shown == Texts{"the members do not know the change yet",
                                            "replica 3 is removed, and may be switched off"}));
    const MemberChange move{MemberChange::Kind::kMove, kOld, {{}, "kv3"}};
    FakeWatch moving({members(7, {voter(1), voter(3)})});
    assert_text("ok", wait_for_change(move, {kOld, 7}, moving));
    CPPUNIT_ASSERT((moving.shown == Texts{"replica 3 is at kv3:7411"}));
  }

  void says_that_the_change_goes_on() {
    FakeWatch watch({members(8, {voter(1), newcomer(true)})});
    assert_text(
        "outcome unknown: replica 4 receives the state; the change goes on, and the command may be "
        "repeated",
        wait_for_change({{}, {}, {}}, {kNew, 7}, watch));
  }

  void ends_when_another_change_undoes_it() {
    FakeWatch adding({members(8, {voter(1)})});
    assert_text("not available: replica 4 was removed by another change",
                wait_for_change({{}, {}, {}}, {kNew, 7}, adding));
    FakeWatch moving({members(8, {voter(1), voter(3)})});
    assert_text("not available: replica 3 was removed or moved by another change",
                wait_for_change({MemberChange::Kind::kMove, kOld, {{}, "kv9"}}, {kOld, 7}, moving));
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(MemberChangeTest);

}  // namespace rkv::cli
