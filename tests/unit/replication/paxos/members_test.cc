// Changes of members: a list is a value in the log, and is in force from the next slot on.

#include "model/kv/command.h"
#include "paxos_fixture.h"

namespace rkv::paxos {
namespace {

class MembersTest : public PaxosFixture {
  CPPUNIT_TEST_SUITE(MembersTest);
  CPPUNIT_TEST(a_list_waits_for_an_entry_of_its_ballot_and_closes_it);
  CPPUNIT_TEST(a_new_list_decides_whose_votes_count);
  CPPUNIT_TEST(a_list_that_changes_an_older_one_is_void);
  CPPUNIT_TEST(a_new_leader_learns_everything_before_it_proposes);
  CPPUNIT_TEST(nothing_is_proposed_above_an_inherited_list);
  CPPUNIT_TEST(a_replica_without_a_vote_asks_and_does_not_campaign);
  CPPUNIT_TEST(two_granted_leases_are_kept);
  CPPUNIT_TEST(a_leader_makes_way_for_the_one_that_the_list_wants);
  CPPUNIT_TEST(the_wanted_leader_campaigns_when_the_lease_is_over);
  CPPUNIT_TEST(a_move_goes_on_if_a_third_replica_leads_first);
  CPPUNIT_TEST_SUITE_END();

 public:
  void setUp() override {
    PaxosFixture::setUp();
    options_.members_in = kv::members_in;
    start({});
    now_ = now_ + options_.lease;
  }

  void a_list_waits_for_an_entry_of_its_ballot_and_closes_it() {
    lead();
    propose(list_of({1, 2}, 0));
    CPPUNIT_ASSERT_EQUAL(std::string("no-op"), only_proposed());
    choose(1);
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, proposed().size());
    CPPUNIT_ASSERT(kv::members_in(proposed()[0]) != nullptr);
    propose("above");
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, proposed().size());
    choose(2);
    CPPUNIT_ASSERT_EQUAL(Slot{2}, paxos_->view().applied);
    CPPUNIT_ASSERT(!paxos_->view().leading);
    CPPUNIT_ASSERT_EQUAL(std::string(kMembersHaveChanged), paxos_->view().stepped_down_because);
  }

  // After {1, 2}, the promise and the votes of replica 3 are worth nothing.
  void a_new_list_decides_whose_votes_count() {
    learn({list_of({1, 2}, 0)});
    sent_.clear();
    now_ = now_ + options_.election_max * 3;
    tick();
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, count(kPreVote));
    answer(kPreVote, kSecond, make<PreVoteAnswer>({true, kNone, 1, 0}));
    sync();
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, count(kPrepare));
    grant(kSecond);
    CPPUNIT_ASSERT(paxos_->view().serving);
    // It finishes the change with an entry above the list, when replica 2 knows the list.
    CPPUNIT_ASSERT(proposed().empty());
    answer(kAccept, kSecond, make<Accepted>({0, paxos_->view().ballot, 1}));
    CPPUNIT_ASSERT_EQUAL(std::string("no-op"), only_proposed());
  }

  void a_list_that_changes_an_older_one_is_void() {
    learn({list_of({1, 2}, 0), list_of({1, 3}, 0)});
    sent_.clear();
    now_ = now_ + options_.election_max * 3;
    tick();
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, count(kPreVote));
    CPPUNIT_ASSERT(sent_.front().to == kSecond);
  }

  // There may be a list among the values that it lacks.
  void a_new_leader_learns_everything_before_it_proposes() {
    campaign();
    const Ballot ballot = paxos_->view().promised;
    const AcceptedValue vote{3, kTheirs, value_of("vote")};
    answer(kPrepare, kSecond, make<Promise>({true, ballot, 2, 0, {vote}}));
    CPPUNIT_ASSERT(paxos_->view().leading && !paxos_->view().serving);
    CPPUNIT_ASSERT(proposed().empty());
    answer(kFetch, kSecond, make<Fetched>({1, {value_of("one"), value_of("two")}, 2, 0}));
    CPPUNIT_ASSERT_EQUAL(std::string("vote"), only_proposed());
  }

  void nothing_is_proposed_above_an_inherited_list() {
    campaign();
    const Ballot ballot = paxos_->view().promised;
    const AcceptedValue list{1, kTheirs, value_of(list_of({1, 2}, 0))};
    const AcceptedValue above{2, kTheirs, value_of("above")};
    answer(kPrepare, kSecond, make<Promise>({true, ballot, 0, 0, {list, above}}));
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, proposed().size());
    CPPUNIT_ASSERT(paxos_->view().leading);
  }

  // The answers tell it what is chosen: perhaps a list that gives it a vote.
  void a_replica_without_a_vote_asks_and_does_not_campaign() {
    learn({list_of({2, 3}, 0)});
    sent_.clear();
    now_ = now_ + options_.election_max * 3;
    tick();
    CPPUNIT_ASSERT_EQUAL(std::size_t{2}, count(kPreVote));
    answer(kPreVote, kSecond, make<PreVoteAnswer>({true, kNone, 2, 0}));
    answer(kPreVote, kThird, make<PreVoteAnswer>({true, kNone, 2, 0}));
    sync();
    CPPUNIT_ASSERT_EQUAL(std::size_t{0}, count(kPrepare));
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, count(kFetch));
  }

  void a_leader_makes_way_for_the_one_that_the_list_wants() {
    learn({list_of({1, 2, 3}, 0, kSecond)});
    campaign();
    grant(kSecond);
    const Ballot ballot = paxos_->view().promised;
    answer(kAccept, kSecond, make<Accepted>({0, ballot, 1}));
    CPPUNIT_ASSERT_EQUAL(std::string("no-op"), only_proposed());
    choose(2);
    CPPUNIT_ASSERT(paxos_->view().leading);
    answer(kAccept, kSecond, make<Accepted>({0, ballot, 2}));  // it knows that this is chosen
    CPPUNIT_ASSERT(!paxos_->view().leading);
    CPPUNIT_ASSERT_EQUAL(std::string(kLeaderMoves), paxos_->view().stepped_down_because);
  }

  void the_wanted_leader_campaigns_when_the_lease_is_over() {
    learn({list_of({1, 2, 3}, 0, kSelf)});
    accept(kTheirs, 2, {}, 1);
    sent_.clear();
    now_ = now_ + options_.lease + options_.heartbeat;
    tick();
    CPPUNIT_ASSERT_EQUAL(std::size_t{2}, count(kPreVote));
  }

  void a_move_goes_on_if_a_third_replica_leads_first() {
    learn({list_of({1, 2, 3}, 0, kSelf)});
    accept(kHigher, 2, {"above"}, 2);
    accept(kHigher, 3, {}, 2);
    sent_.clear();
    // Without the move, its time would be random.
    pass(options_.lease + options_.heartbeat - milliseconds(1));
    CPPUNIT_ASSERT_EQUAL(std::size_t{0}, count(kPreVote));
    pass(milliseconds(1));
    CPPUNIT_ASSERT_EQUAL(std::size_t{2}, count(kPreVote));
  }

  // Where members change, this replica may be a part of the first leader's majority alone.
  void two_granted_leases_are_kept() {
    accept(kTheirs, 1, {});
    now_ = now_ + options_.lease / 2;
    accept(kHigher, 1, {});
    const Ballot next{kHigher.round + 1, kHigher.replica};
    CPPUNIT_ASSERT(!ask<Promise>(kThird, make<Prepare>({next})).granted);
    now_ = now_ + options_.lease / 2;
    CPPUNIT_ASSERT(ask<Promise>(kThird, make<Prepare>({next})).granted);
  }

 private:
  // A command that gives these of the three replicas a vote.
  static std::string list_of(const std::vector<std::uint32_t>& voters, Slot after,
                             ReplicaId leader = {}) {
    auto list = std::make_shared<MemberList>();
    list->leader = leader;
    list->after = after;
    list->last_id = kThird;
    for (const ReplicaId id : {kSelf, kSecond, kThird}) {
      DiskId disk;
      disk.bytes[0] = 1;
      const bool votes = std::find(voters.begin(), voters.end(), id.value) != voters.end();
      list->members.push_back({{id, "host"}, disk, votes, {}});
    }
    kv::Command command;
    command.kind = kv::Command::Kind::kMembers;
    command.members = std::move(list);
    return kv::encode_command(command);
  }

  // Learns these values, for the next slots, from a leader. Then that leader is gone.
  void learn(const std::vector<std::string>& commands) {
    accept(kTheirs, 1, commands);
    accept(kTheirs, commands.size() + 1, {}, commands.size());
    CPPUNIT_ASSERT_EQUAL(Slot{commands.size()}, paxos_->view().applied);
  }

  // The values that replica 2 was sent last and has not answered for.
  std::vector<std::string> proposed() {
    std::vector<std::string> texts;
    for (const protocol::Send& send : sent_) {
      if (send.to != kSecond || send.message->tag() != kAccept) continue;
      for (const Value& value : as<Accept>(*send.message).values) texts.push_back(text_of(value));
    }
    return texts;
  }
  std::string only_proposed() {
    const std::vector<std::string> texts = proposed();
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, texts.size());
    return texts[0];
  }
  // Replicas 1 and 2 have voted for this slot.
  void choose(Slot slot) {
    sync();
    const auto sent = std::find_if(sent_.begin(), sent_.end(), [](const protocol::Send& send) {
      return send.to == kSecond && send.message->tag() == kAccept &&
             !as<Accept>(*send.message).values.empty();
    });
    CPPUNIT_ASSERT(sent != sent_.end());
    const protocol::CallId call = sent->call;
    sent_.erase(sent);
    step(protocol::Answer{kSecond, call, make<Accepted>({1, paxos_->view().ballot, slot - 1})});
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(MembersTest);

}  // namespace
}  // namespace rkv::paxos
