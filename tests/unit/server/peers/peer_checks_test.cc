#include "server/peers/peer_checks.h"

#include <cppunit/extensions/HelperMacros.h>

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/ids.h"
#include "model/cluster/cluster.h"
#include "model/kv/command.h"
#include "replication/forward/forward_messages.h"
#include "unit/server/wire/peer_wire.h"

namespace rkv::peers {
namespace {

constexpr ReplicaId kOne{1};
constexpr ReplicaId kTwo{2};

SharedBytes shared(std::string bytes) {
  return std::make_shared<const std::string>(std::move(bytes));
}

Cluster cluster_of_two(ReplicaId self) {
  Cluster cluster;
  cluster.id.bytes.fill(7);
  cluster.self = self;
  cluster.incarnation = 3;
  cluster.replication_name = "forward";
  cluster.replicas = {{kOne, "one"}, {kTwo, "two"}};
  return cluster;
}

// What replica 1 makes of a failure that replica 2 sends.
Status check_failure(int status, const char* reason) {
  wire::PeerResult result;
  result.status = static_cast<std::uint32_t>(status);
  result.reason = reason;
  return check_result(cluster_of_two(kOne), kTwo, result);
}

Result<protocol::MessagePtr> sent(std::vector<SharedBytes> commands) {
  return wire::send_to(
      Replication::kForward, kTwo,
      std::make_shared<forward::Writes>(forward::WritesFields{std::move(commands)}));
}

// Replicas that differ in one setting refuse one another, for this reason of replica 1.
void assert_refused_on_both_sides(const Cluster& one, const Cluster& two,
                                  const std::string& reason) {
  const EnvelopeCheck check = check_envelope(one, make_envelope(two, kOne));
  CPPUNIT_ASSERT_EQUAL(KV_WRONG_REPLICATION, check.status);
  CPPUNIT_ASSERT_EQUAL(reason, check.reason);
  // The sender learns that nothing happened, and passes the line on.
  wire::PeerResult refusal;
  refusal.status = check.status;
  refusal.reason = check.reason;
  const Status told = check_result(two, kOne, refusal);
  CPPUNIT_ASSERT(told.code() == StatusCode::kUnavailable);
  CPPUNIT_ASSERT_EQUAL("it refuses: " + reason, told.reason());
  // An answer of such a replica is none.
  wire::PeerResult answer;
  answer.envelope = make_envelope(two, kOne);
  const Status refused = check_result(one, kTwo, answer);
  CPPUNIT_ASSERT(refused.code() == StatusCode::kUnknown);
  CPPUNIT_ASSERT_EQUAL("its answer is refused: " + reason, refused.reason());
}

class PeerChecksTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(PeerChecksTest);
  CPPUNIT_TEST(writes_survive_the_wire);
  CPPUNIT_TEST(commands_of_a_peer_are_validated);
  CPPUNIT_TEST(a_meeting_survives_the_wire);
  CPPUNIT_TEST(envelopes_are_for_one_cluster_replica_and_replication);
  CPPUNIT_TEST(another_coordinator_is_refused_on_both_sides);
  CPPUNIT_TEST(another_lease_is_refused_on_both_sides);
  CPPUNIT_TEST(an_answer_is_of_the_replica_that_was_asked);
  CPPUNIT_TEST(a_refusal_says_whether_something_may_have_happened);
  CPPUNIT_TEST(a_reason_of_a_peer_is_one_printable_line);
  CPPUNIT_TEST_SUITE_END();

 public:
  void writes_survive_the_wire() {
    const std::vector<SharedBytes> commands = {
        shared(kv::encode_command({kv::Command::Kind::kPut, {1, 1, 1}, "a", "b"})),
        shared(kv::encode_command({kv::Command::Kind::kDel, {1, 2, 1}, "a", ""}))};
    const auto result = sent(commands);
    const std::vector<SharedBytes>& received = wire::as_of<forward::Writes>(result).commands;
    CPPUNIT_ASSERT_EQUAL(commands.size(), received.size());
    for (std::size_t i = 0; i < commands.size(); ++i) CPPUNIT_ASSERT(*received[i] == *commands[i]);
    const auto answer =
        wire::answer_to(Replication::kForward, kTwo, KV_PHASE_FORWARD, KV_PHASE_FORWARD,
                        std::make_shared<forward::Written>(forward::WrittenFields{42}));
    CPPUNIT_ASSERT_EQUAL(Position{42}, wire::as_of<forward::Written>(answer).position);
  }

  void commands_of_a_peer_are_validated() {
    for (const char* bad : {"", "nonsense", "\0\0\0\1"}) CPPUNIT_ASSERT(!sent({shared(bad)}).ok());
    wire::assert_refused(sent({}), "a message without commands");
  }

  void a_meeting_survives_the_wire() {
    admission::Meeting meeting;
    meeting.disk.bytes.fill(5);
    meeting.self = {6, 7};
    meeting.is_ready = true;
    meeting.replicas = {kOne, kTwo};
    meeting.disks = {{kOne, meeting.disk}, {kTwo, {}}};
    meeting.is_founded = true;
    meeting.known = {8, 9};
    meeting.accepts = true;
    meeting.refusal = "another disk";
    meeting.problem = "the disk is full";
    meeting.has_room = true;
    const wire::MeetArgs args{make_envelope(cluster_of_two(kOne), kTwo), meeting};
    CPPUNIT_ASSERT(wire::carried(wire::kMeet.encode, xdr_kv_meet_args, args).content == meeting);
    wire::MeetResult result;
    result.content = meeting;
    CPPUNIT_ASSERT(wire::carried(wire::kMeet.decode, xdr_kv_meet_result, result).content ==
                   meeting);
  }

  void envelopes_are_for_one_cluster_replica_and_replication() {
    const Cluster receiver = cluster_of_two(kTwo);
    const wire::Envelope good = make_envelope(cluster_of_two(kOne), kTwo);
    CPPUNIT_ASSERT_EQUAL(KV_OK, check_envelope(receiver, good).status);
    const auto status_with = [&](const std::function<void(wire::Envelope&)>& change) {
      wire::Envelope bad = good;
      change(bad);
      return check_envelope(receiver, bad).status;
    };
    CPPUNIT_ASSERT_EQUAL(KV_WRONG_CLUSTER,
                         status_with([](wire::Envelope& it) { it.cluster.bytes[0] = 8; }));
    CPPUNIT_ASSERT_EQUAL(KV_WRONG_REPLICA,
                         status_with([](wire::Envelope& it) { it.recipient = kOne; }));
    for (const std::uint32_t stranger : {0U, 2U, 3U}) {
      CPPUNIT_ASSERT_EQUAL(KV_WRONG_REPLICA, status_with([stranger](wire::Envelope& it) {
                             it.sender = ReplicaId{stranger};
                           }));
    }
    CPPUNIT_ASSERT_EQUAL(KV_WRONG_REPLICATION,
                         status_with([](wire::Envelope& it) { it.replication = 99; }));
    CPPUNIT_ASSERT_EQUAL(KV_INVALID, status_with([](wire::Envelope& it) { it.group = 1; }));
  }

  void another_coordinator_is_refused_on_both_sides() {
    Cluster one = cluster_of_two(kOne);
    Cluster two = cluster_of_two(kTwo);
    one.replication = two.replication = Replication::kTwoPc;
    one.coordinator = two.coordinator = kOne;
    CPPUNIT_ASSERT_EQUAL(KV_OK, check_envelope(one, make_envelope(two, kOne)).status);
    two.coordinator = {};
    assert_refused_on_both_sides(
        one, two,
        "this replica runs with --coordinator 1, not without --coordinator; it must be the same at "
        "all replicas");
    CPPUNIT_ASSERT_EQUAL(
        std::string("this replica runs without --coordinator, not with --coordinator 1; it must be "
                    "the same at all replicas"),
        check_envelope(two, make_envelope(one, kTwo)).reason);
  }

  void another_lease_is_refused_on_both_sides() {
    Cluster one = cluster_of_two(kOne);
    Cluster two = cluster_of_two(kTwo);
    one.replication = two.replication = Replication::kPaxos;
    one.lease_ms = two.lease_ms = 100;
    CPPUNIT_ASSERT_EQUAL(KV_OK, check_envelope(one, make_envelope(two, kOne)).status);
    two.lease_ms = 300;
    assert_refused_on_both_sides(
        one, two,
        "this replica runs with --election-ms 100, not 300; it must be the same at all replicas");
  }

  void an_answer_is_of_the_replica_that_was_asked() {
    const Cluster asker = cluster_of_two(kOne);
    wire::PeerResult result;
    result.envelope = make_envelope(cluster_of_two(kTwo), kOne);
    CPPUNIT_ASSERT(check_result(asker, kTwo, result).ok());
    const Status other = check_result(asker, ReplicaId{3}, result);
    CPPUNIT_ASSERT(other.code() == StatusCode::kUnknown);
    CPPUNIT_ASSERT_EQUAL(std::string("it answers as replica 2"), other.reason());
    result.envelope.cluster.bytes[0] = 8;
    const Status stranger = check_result(asker, kTwo, result);
    CPPUNIT_ASSERT(stranger.code() == StatusCode::kUnknown);
    CPPUNIT_ASSERT(stranger.reason().starts_with("its answer is refused: this is a replica of"));
  }

  // A status that a later release may add does not say that nothing happened.
  void a_refusal_says_whether_something_may_have_happened() {
    for (const int status : {1, 2, 3, 5, 6, 9, 10, 11, 12, 13}) {
      const Status refused = check_failure(status, "no");
      CPPUNIT_ASSERT(refused.code() == StatusCode::kUnavailable);
      CPPUNIT_ASSERT_EQUAL(std::string("it refuses: no"), refused.reason());
    }
    for (const int status : {4, 7, 8, 14, 99, -1}) {
      const Status failed = check_failure(status, "no");
      CPPUNIT_ASSERT(failed.code() == StatusCode::kUnknown);
      CPPUNIT_ASSERT_EQUAL(std::string("it fails: no"), failed.reason());
    }
  }

  void a_reason_of_a_peer_is_one_printable_line() {
    wire::RputResult result;
    result.status = KV_INVALID;
    result.reason = "a\n\x1b[2Jb\xC3";
    CPPUNIT_ASSERT_EQUAL(std::string("a\\x0a\\x1b[2Jb\\xc3"),
                         wire::carried(wire::xdr_rput_result, xdr_kv_rput_result, result).reason);
    CPPUNIT_ASSERT_EQUAL(std::string("it fails: status 99"), check_failure(99, "").reason());
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(PeerChecksTest);

}  // namespace
}  // namespace rkv::peers
