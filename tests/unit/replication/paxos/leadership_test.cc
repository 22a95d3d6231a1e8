#include "replication/paxos/leadership.h"

#include <cppunit/extensions/HelperMacros.h>

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "replication/paxos/paxos.h"
#include "values.h"

namespace rkv::paxos {
namespace {

// A replica of three that leads, or follows, driven by events alone.
class LeadershipTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(LeadershipTest);
  CPPUNIT_TEST(a_majority_of_promises_makes_a_leader);
  CPPUNIT_TEST(values_that_wait_for_a_slow_disk_leave_room_for_heartbeats);
  CPPUNIT_TEST(a_leader_without_a_majority_steps_down_and_says_why);
  CPPUNIT_TEST(a_heartbeat_is_answered_before_earlier_votes_are_durable);
  CPPUNIT_TEST(a_leader_that_learns_another_value_than_its_own_is_preempted);
  CPPUNIT_TEST(a_leader_does_not_wait_for_a_slow_voter);
  CPPUNIT_TEST(a_leader_waits_for_a_slow_learner_and_not_for_a_dead_one);
  CPPUNIT_TEST(short_values_pass_a_long_one_that_waits);
  CPPUNIT_TEST(a_leader_without_room_makes_way_once_a_minute);
  CPPUNIT_TEST(news_wait_a_little_for_the_next_values);
  CPPUNIT_TEST(a_follower_with_clients_gets_news_at_once);
  CPPUNIT_TEST(the_only_replica_leads_on_with_a_slow_disk);
  CPPUNIT_TEST_SUITE_END();

 public:
  void setUp() override {
    effects_.clear();
    now_ = kStart;
    persists_ = 0;
    unanswered_.clear();
    options_ = Options();
    options_.self = kSelf;
    options_.replicas = {kSelf, kSecond, kThird};
    start();
  }

  void a_majority_of_promises_makes_a_leader() {
    lead();
    CPPUNIT_ASSERT(paxos_->view().leading);
    CPPUNIT_ASSERT_EQUAL(std::uint64_t{1}, paxos_->view().elections);
    CPPUNIT_ASSERT(paxos_->role().leader == kSelf);
  }

  void values_that_wait_for_a_slow_disk_leave_room_for_heartbeats() {
    lead();
    sent_to(kSecond);
    std::size_t with_values = 0;
    for (protocol::ProposalId id = 1; id <= 3 * options_.messages_in_flight_max; ++id) {
      step(protocol::Propose{id, std::make_shared<const std::string>("x")});
      for (const Accept* accept : sent_to(kSecond)) with_values += accept->values.empty() ? 0 : 1;
    }
    CPPUNIT_ASSERT_EQUAL(options_.messages_in_flight_max, with_values);
    now_ = now_ + options_.heartbeat;
    tick();
    const std::vector<const Accept*> heartbeats = sent_to(kSecond);
    CPPUNIT_ASSERT_EQUAL(std::size_t{1}, heartbeats.size());
    CPPUNIT_ASSERT(heartbeats.front()->values.empty());
  }

  void a_leader_without_a_majority_steps_down_and_says_why() {
    lead();
    CPPUNIT_ASSERT_EQUAL(std::string(), paxos_->view().stepped_down_because);
    now_ = now_ + options_.election_max + milliseconds(1);
    tick();
    CPPUNIT_ASSERT(!paxos_->view().leading);
    CPPUNIT_ASSERT_EQUAL(std::string("no majority answers"), paxos_->view().stepped_down_because);
  }

  void a_heartbeat_is_answered_before_earlier_votes_are_durable() {
    const Ballot ballot{5, kSecond};
    const auto accept = [this, ballot](protocol::CallId call, Slot first,
                                       const std::vector<Value>& values) {
      step(protocol::Request{kSecond, call,
                             std::make_shared<Accept>(AcceptFields{ballot, first, values, 0})});
      return answered_after(call);
    };
    const protocol::SyncPoint promise = accept(1, 1, {});
    CPPUNIT_ASSERT_EQUAL(persists_, promise);
    const protocol::SyncPoint vote = accept(2, 1, {value_of("a")});
    CPPUNIT_ASSERT_EQUAL(persists_, vote);
    CPPUNIT_ASSERT(vote > promise);
    CPPUNIT_ASSERT_EQUAL(promise, accept(3, 2, {}));
    CPPUNIT_ASSERT_EQUAL(vote, accept(4, 1, {value_of("a")}));  // the same vote again: it waits
  }

  // Slot 2 was voted for with "a" below this ballot, and chosen with "b" above it.
  void a_leader_that_learns_another_value_than_its_own_is_preempted() {
    PromiseFields promise;
    promise.chosen = 1;
    promise.accepted = {{2, Ballot{1, kThird}, value_of("a")}};
    lead(promise);
    CPPUNIT_ASSERT(paxos_->view().leading);
    const protocol::CallId asked = call_of(kFetch, kSecond);
    step(protocol::Answer{
        kSecond, asked,
        std::make_shared<Fetched>(FetchedFields{1, {value_of("one"), value_of("b")}, 2, 0})});
    CPPUNIT_ASSERT(!paxos_->view().leading);
    CPPUNIT_ASSERT_EQUAL(Slot{2}, paxos_->view().applied);
    for (const ReplicaId peer : {kSecond, kThird}) {
      for (const Accept* accept : sent_to(peer)) CPPUNIT_ASSERT(accept->chosen < 2);
    }
  }

  void write_seven_beside_slow_third() {
    options_.kept_slots = 8;
    options_.lag_patience = options_.election_max / 2;
    start();
    lead();
    for (protocol::ProposalId id = 1; id <= 6; ++id) propose_and_choose(id);
    CPPUNIT_ASSERT_EQUAL(Slot{6}, paxos_->view().applied);
    answer_all(kThird, 1);
    propose_and_choose(7);
  }

  void a_leader_does_not_wait_for_a_slow_voter() {
    write_seven_beside_slow_third();
    CPPUNIT_ASSERT_EQUAL(Slot{7}, paxos_->view().applied);
  }

  void short_values_pass_a_long_one_that_waits() {
    lead();
    const std::size_t most = options_.short_value_bytes;
    protocol::ProposalId id = 0;
    for (const std::size_t size : {kValueSizeMax, most + 1, most}) {
      step(protocol::Propose{++id, std::make_shared<const std::string>(size, 'v')});
    }
    answer_all(kSecond, 0);
    std::vector<std::size_t> sent;
    for (const Sent& each : unanswered_[kThird]) {
      for (const Value& value : each.accept->values) sent.push_back(value.size());
    }
    CPPUNIT_ASSERT((sent == std::vector<std::size_t>{kValueSizeMax, most, most + 1}));
  }

  void a_leader_waits_for_a_slow_learner_and_not_for_a_dead_one() {
    options_.replicas = {kSelf, kSecond};
    options_.members.list.members = {{{kThird, "new", 1, 2}, DiskId{{1}}, false, {}}};
    write_seven_beside_slow_third();
    CPPUNIT_ASSERT_EQUAL(Slot{6}, paxos_->view().applied);
    now_ = now_ + options_.lag_patience;
    tick();
    answer_all(kSecond, 6);
    tick();
    answer_all(kSecond, 7);
    CPPUNIT_ASSERT_EQUAL(Slot{7}, paxos_->view().applied);
  }

  void a_leader_without_room_makes_way_once_a_minute() {
    lead();
    step(protocol::LogRoom{false});
    CPPUNIT_ASSERT(paxos_->view().leading);  // nobody has shown that it has room
    step(protocol::PeerRoom{kSecond, true});
    CPPUNIT_ASSERT(!paxos_->view().leading);
    CPPUNIT_ASSERT_EQUAL(std::string("the disk of replica 1 is nearly full, and another replica "
                                     "has room"),
                         paxos_->view().stepped_down_because);
    step(protocol::LogRoom{true});
    now_ = now_ + options_.election_max;
    lead();
    step(protocol::LogRoom{false});
    CPPUNIT_ASSERT(paxos_->view().leading);
    step(protocol::Propose{3, std::make_shared<const std::string>("x")});
    const auto* const refused = std::get_if<protocol::Finish>(&effects_.front());
    CPPUNIT_ASSERT(refused != nullptr && refused->status.code() == StatusCode::kUnavailable);
  }

  void news_wait_a_little_for_the_next_values() {
    lead_with_followers_at_slot_one();
    propose_and_choose(2);
    CPPUNIT_ASSERT(sent_to(kThird).empty());
    CPPUNIT_ASSERT(paxos_->next_tick() == now_ + options_.news_delay);
    now_ = now_ + options_.news_delay;
    tick();
    CPPUNIT_ASSERT_EQUAL(Slot{2}, sent_to(kThird).at(0)->chosen);
  }

  void a_follower_with_clients_gets_news_at_once() {
    lead_with_followers_at_slot_one();
    propose_and_choose(2);
    step(protocol::Request{kThird, 1, std::make_shared<ReadIndex>(ReadIndexFields{})});
    CPPUNIT_ASSERT_EQUAL(Slot{2}, sent_to(kThird).at(0)->chosen);
    propose_and_choose(3);
    CPPUNIT_ASSERT_EQUAL(Slot{3}, sent_to(kThird).at(0)->chosen);
    CPPUNIT_ASSERT(sent_to(kSecond).empty());
  }

  void the_only_replica_leads_on_with_a_slow_disk() {
    options_.replicas = {kSelf};
    start();
    now_ = now_ + options_.lease + options_.election_max;
    tick();
    step(protocol::Persisted{persists_});
    step(protocol::Propose{1, std::make_shared<const std::string>("x")});
    now_ = now_ + options_.disk_stall_max * 4;
    tick();
    CPPUNIT_ASSERT(paxos_->view().leading);
    step(protocol::Persisted{persists_});
    CPPUNIT_ASSERT_EQUAL(Slot{1}, paxos_->view().applied);
  }

 private:
  void start() {
    paxos_ = std::make_unique<Paxos>(options_);
    protocol::Recovery recovery;
    recovery.incarnation = 1;
    paxos_->recover(std::move(recovery), now_, effects_);
    effects_.clear();
  }

  void lead_with_followers_at_slot_one() {
    lead();
    propose_and_choose(1);
    for (const ReplicaId follower : {kSecond, kThird}) answer_all(follower, 1);
  }
  // A client's write, which this replica and the second one vote for.
  void propose_and_choose(protocol::ProposalId id) {
    step(protocol::Propose{id, std::make_shared<const std::string>("x")});
    answer_all(kSecond, paxos_->view().applied);
  }
  // This replica takes everything that it was sent, and says how far it has learned.
  void answer_all(ReplicaId from, Slot learned) {
    const std::vector<Sent> sent = std::exchange(unanswered_[from], {});
    for (const Sent& each : sent) {
      const auto taken = static_cast<std::uint32_t>(each.accept->values.size());
      step(protocol::Answer{
          from, each.call,
          std::make_shared<Accepted>(AcceptedFields{taken, each.accept->ballot, learned})});
    }
    step(protocol::Persisted{persists_});
  }

  void end_turn() {
    paxos_->flush(now_, effects_);
    for (const protocol::Effect& effect : effects_) {
      if (std::holds_alternative<protocol::Persist>(effect)) ++persists_;
      const auto* send = std::get_if<protocol::Send>(&effect);
      if (send == nullptr || send->message->tag() != kAccept) continue;
      unanswered_[send->to].push_back(
          {send->call, std::static_pointer_cast<const Accept>(send->message)});
    }
  }
  void step(protocol::Event event) {
    effects_.clear();
    paxos_->step(std::move(event), now_, effects_);
    end_turn();
  }
  void tick() {
    effects_.clear();
    paxos_->tick(now_, effects_);
    end_turn();
  }

  // The messages that went to this replica in the last turn, as Accepts.
  std::vector<const Accept*> sent_to(ReplicaId to) const {
    std::vector<const Accept*> accepts;
    for (const protocol::Effect& effect : effects_) {
      const auto* send = std::get_if<protocol::Send>(&effect);
      if (send == nullptr || send->to != to || send->message->tag() != kAccept) continue;
      accepts.push_back(&as<Accept>(*send->message));
    }
    return accepts;
  }
  protocol::SyncPoint answered_after(protocol::CallId call) const {
    for (const protocol::Effect& effect : effects_) {
      const auto* respond = std::get_if<protocol::Respond>(&effect);
      if (respond != nullptr && respond->call == call) return respond->after;
    }
    CPPUNIT_FAIL("there is no answer");
    return 0;
  }
  protocol::CallId call_of(Tag tag, ReplicaId to) const {
    for (const protocol::Effect& effect : effects_) {
      const auto* send = std::get_if<protocol::Send>(&effect);
      if (send != nullptr && send->to == to && send->message->tag() == tag) return send->call;
    }
    CPPUNIT_FAIL("it was not sent");
    return 0;
  }

  // The silence of a new acceptor and the time of waiting for a leader pass; the second replica
  // would promise, then does, and this one's own promise is durable.
  void lead(PromiseFields promise = {}) {
    now_ = now_ + options_.lease + options_.election_max;
    tick();
    const protocol::CallId asked = call_of(kPreVote, kSecond);
    step(protocol::Answer{kSecond, asked,
                          std::make_shared<PreVoteAnswer>(PreVoteAnswerFields{true, {}, 0, 0})});
    const protocol::SyncPoint promised = persists_;
    const protocol::CallId prepared = call_of(kPrepare, kSecond);
    step(protocol::Persisted{promised});
    const Ballot ballot = paxos_->view().promised;
    promise.granted = true;
    promise.promised = ballot;
    step(protocol::Answer{kSecond, prepared, std::make_shared<Promise>(std::move(promise))});
  }

  struct Sent {
    protocol::CallId call = 0;
    std::shared_ptr<const Accept> accept;
  };

  Options options_;
  std::map<ReplicaId, std::vector<Sent>> unanswered_;
  std::unique_ptr<Paxos> paxos_;
  protocol::Effects effects_;
  TimePoint now_;
  protocol::SyncPoint persists_ = 0;  // so far
};

CPPUNIT_TEST_SUITE_REGISTRATION(LeadershipTest);

}  // namespace
}  // namespace rkv::paxos
