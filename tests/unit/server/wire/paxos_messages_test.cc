#include <cppunit/extensions/HelperMacros.h>
#include <kv.h>

#include <cstdint>
#include <limits>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/limits.h"
#include "model/cluster/cluster.h"
#include "model/kv/command.h"
#include "replication/forward/forward_messages.h"
#include "replication/paxos/paxos_messages.h"
#include "replication/paxos/paxos_options.h"
#include "unit/server/wire/peer_wire.h"

namespace rkv::wire {
namespace {

using paxos::Ballot;
using paxos::Slot;
using paxos::Value;

constexpr ReplicaId kSender{2};
constexpr Ballot kOwn{7, kSender};  // a ballot of the sender
constexpr Ballot kOther{9, ReplicaId{3}};
constexpr Slot kSlotMax = Slot{1} << 62;

SharedBytes put_command(std::size_t value_size) {
  return std::make_shared<const std::string>(kv::encode_command(
      {kv::Command::Kind::kPut, {11, 22, 21}, "key", std::string(value_size, 'v')}));
}

Value write(std::uint64_t proposal, std::size_t value_size = 3) {
  return {ReplicaId{3}, 5, proposal, put_command(value_size)};
}

Value no_op() { return {kSender, 6, 0, nullptr}; }

template <typename Message>
Result<protocol::MessagePtr> sent(typename Message::Fields fields) {
  return send_to(Replication::kPaxos, kSender, std::make_shared<Message>(std::move(fields)));
}

template <typename Answer>
Result<protocol::MessagePtr> answered(kv_phase phase, typename Answer::Fields fields) {
  return answer_to(Replication::kPaxos, kSender, phase, phase,
                   std::make_shared<Answer>(std::move(fields)));
}

void assert_same(const Value& expected, const Value& found) {
  CPPUNIT_ASSERT(expected.origin == found.origin);
  CPPUNIT_ASSERT_EQUAL(expected.incarnation, found.incarnation);
  CPPUNIT_ASSERT_EQUAL(expected.proposal, found.proposal);
  CPPUNIT_ASSERT_EQUAL(expected.is_no_op(), found.is_no_op());
  CPPUNIT_ASSERT(expected.is_no_op() || *expected.command == *found.command);
}

void assert_same(const std::vector<Value>& expected, const std::vector<Value>& found) {
  CPPUNIT_ASSERT_EQUAL(expected.size(), found.size());
  for (std::size_t i = 0; i < expected.size(); ++i) assert_same(expected[i], found[i]);
}

// As many votes as an acceptor may hold: twice a leader's window, in number and in bytes.
paxos::PromiseFields largest_promise() {
  const std::size_t bytes_max = 2 * paxos::Options().window_bytes_max;
  paxos::PromiseFields fields{true, kOwn, 1000, 900, {}};
  fields.accepted.reserve(kVotesMax);
  std::size_t bytes = 0;
  for (std::size_t i = 0; i < kVotesMax; ++i) {
    // All but the last seven are of one byte: those fill what is left, as largest values do.
    const bool is_large = i >= kVotesMax - 7;
    Value value = write(i, is_large ? kValueSizeMax : 1);
    bytes += value.size();
    fields.accepted.push_back({fields.chosen + 1 + i, kOther, std::move(value)});
  }
  CPPUNIT_ASSERT(bytes <= bytes_max && bytes + kValueSizeMax > bytes_max);
  return fields;
}

std::vector<Value> values_of(std::size_t count, std::size_t bytes_max) {
  std::vector<Value> values;
  values.reserve(count);
  const std::size_t overhead = put_command(0)->size() + 3;  // 3: what XDR fills up with
  for (std::size_t i = 0; i < count; ++i) values.push_back(write(i, bytes_max / count - overhead));
  return values;
}

class PaxosMessagesTest : public CppUnit::TestFixture {
  CPPUNIT_TEST_SUITE(PaxosMessagesTest);
  CPPUNIT_TEST(requests_survive_the_wire);
  CPPUNIT_TEST(an_accept_survives_the_wire);
  CPPUNIT_TEST(a_submit_survives_the_wire);
  CPPUNIT_TEST(answers_survive_the_wire);
  CPPUNIT_TEST(a_promise_survives_the_wire);
  CPPUNIT_TEST(what_was_fetched_survives_the_wire);
  CPPUNIT_TEST(the_largest_promise_fits_a_record);
  CPPUNIT_TEST(the_largest_batches_fit_a_record);
  CPPUNIT_TEST(a_long_reason_is_cut_to_the_wire);
  CPPUNIT_TEST(a_ballot_is_of_its_sender);
  CPPUNIT_TEST(slots_of_requests_are_within_their_bound);
  CPPUNIT_TEST(slots_of_answers_are_within_their_bound);
  CPPUNIT_TEST(votes_are_within_the_window);
  CPPUNIT_TEST(commands_are_validated);
  CPPUNIT_TEST(a_submit_has_a_command_for_each_value);
  CPPUNIT_TEST(a_phase_of_the_other_protocol_is_refused);
  CPPUNIT_TEST(an_answer_is_of_the_phase_of_its_request);
  CPPUNIT_TEST_SUITE_END();

 public:
  void requests_survive_the_wire() {
    const auto pre_vote = sent<paxos::PreVote>(paxos::PreVoteFields{kOwn});
    CPPUNIT_ASSERT(as_of<paxos::PreVote>(pre_vote).ballot == kOwn);
    const auto prepare = sent<paxos::Prepare>(paxos::PrepareFields{kOwn});
    CPPUNIT_ASSERT(as_of<paxos::Prepare>(prepare).ballot == kOwn);
    for (const Slot first : {Slot{1}, Slot{12345678901}, kSlotMax}) {
      const auto fetch = sent<paxos::Fetch>(paxos::FetchFields{first});
      CPPUNIT_ASSERT_EQUAL(first, as_of<paxos::Fetch>(fetch).first);
    }
    const auto read_index = sent<paxos::ReadIndex>(paxos::ReadIndexFields{});
    as_of<paxos::ReadIndex>(read_index);
  }

  void an_accept_survives_the_wire() {
    for (const std::vector<Value>& values :
         {std::vector<Value>{}, {write(1), no_op(), write(3, 0)}, {write(8, kValueSizeMax)}}) {
      const auto result = sent<paxos::Accept>(paxos::AcceptFields{kOwn, 41, values, 40});
      const auto& accept = as_of<paxos::Accept>(result);
      CPPUNIT_ASSERT(accept.ballot == kOwn);
      CPPUNIT_ASSERT_EQUAL(Slot{41}, accept.first);
      CPPUNIT_ASSERT_EQUAL(Slot{40}, accept.chosen);
      assert_same(values, accept.values);
    }
  }

  void a_submit_survives_the_wire() {
    const std::vector<Value> values = {write(1), write(2, 1000), write(3, kValueSizeMax)};
    const auto result = sent<paxos::Submit>(paxos::SubmitFields{values});
    assert_same(values, as_of<paxos::Submit>(result).values);
  }

  void answers_survive_the_wire() {
    for (const bool granted : {false, true}) {
      const auto pre_vote = answered<paxos::PreVoteAnswer>(
          KV_PHASE_PAXOS_PRE_VOTE, paxos::PreVoteAnswerFields{granted, kOther, 30, 20});
      const auto& it = as_of<paxos::PreVoteAnswer>(pre_vote);
      CPPUNIT_ASSERT(it.granted == granted && it.promised == kOther);
      CPPUNIT_ASSERT(it.chosen == 30 && it.truncated == 20);
      const auto read_index = answered<paxos::ReadIndexAnswer>(
          KV_PHASE_PAXOS_READ_INDEX, paxos::ReadIndexAnswerFields{granted, kSlotMax});
      const auto& index = as_of<paxos::ReadIndexAnswer>(read_index);
      CPPUNIT_ASSERT(index.granted == granted && index.slot == kSlotMax);
    }
    const auto accept =
        answered<paxos::Accepted>(KV_PHASE_PAXOS_ACCEPT, paxos::AcceptedFields{512, kOther, 77});
    const auto& accepted = as_of<paxos::Accepted>(accept);
    CPPUNIT_ASSERT(accepted.taken == 512 && accepted.promised == kOther && accepted.chosen == 77);
    const auto submit = answered<paxos::Submitted>(KV_PHASE_PAXOS_SUBMIT,
                                                   paxos::SubmittedFields{3, kOther, "no room"});
    const auto& submitted = as_of<paxos::Submitted>(submit);
    CPPUNIT_ASSERT(submitted.taken == 3 && submitted.ballot == kOther);
    CPPUNIT_ASSERT_EQUAL(std::string("no room"), submitted.reason);
  }

  void a_promise_survives_the_wire() {
    const paxos::PromiseFields fields{
        true, kOwn, 30, 20, {{31, kOther, write(1)}, {33, Ballot{2, ReplicaId{1}}, no_op()}}};
    const auto result = answered<paxos::Promise>(KV_PHASE_PAXOS_PREPARE, fields);
    const auto& promise = as_of<paxos::Promise>(result);
    CPPUNIT_ASSERT(promise.granted && promise.promised == kOwn);
    CPPUNIT_ASSERT(promise.chosen == 30 && promise.truncated == 20);
    CPPUNIT_ASSERT_EQUAL(fields.accepted.size(), promise.accepted.size());
    for (std::size_t i = 0; i < fields.accepted.size(); ++i) {
      CPPUNIT_ASSERT_EQUAL(fields.accepted[i].slot, promise.accepted[i].slot);
      CPPUNIT_ASSERT(fields.accepted[i].ballot == promise.accepted[i].ballot);
      assert_same(fields.accepted[i].value, promise.accepted[i].value);
    }
    const auto refusal = answered<paxos::Promise>(KV_PHASE_PAXOS_PREPARE,
                                                  paxos::PromiseFields{false, kOther, 30, 20, {}});
    const auto& refused = as_of<paxos::Promise>(refusal);
    CPPUNIT_ASSERT(!refused.granted && refused.promised == kOther && refused.accepted.empty());
  }

  void what_was_fetched_survives_the_wire() {
    for (const std::vector<Value>& values : {std::vector<Value>{}, {write(1), no_op()}}) {
      const auto result =
          answered<paxos::Fetched>(KV_PHASE_PAXOS_FETCH, paxos::FetchedFields{21, values, 30, 20});
      const auto& fetched = as_of<paxos::Fetched>(result);
      CPPUNIT_ASSERT(fetched.first == 21 && fetched.chosen == 30 && fetched.truncated == 20);
      assert_same(values, fetched.values);
    }
  }

  void the_largest_promise_fits_a_record() {
    const paxos::PromiseFields fields = largest_promise();
    CPPUNIT_ASSERT(
        answer_record_size(KV_PHASE_PAXOS_PREPARE, std::make_shared<paxos::Promise>(fields)) <=
        peers::kPeerRecordSizeMax);
    const auto result = answered<paxos::Promise>(KV_PHASE_PAXOS_PREPARE, fields);
    const auto& promise = as_of<paxos::Promise>(result);
    CPPUNIT_ASSERT_EQUAL(kVotesMax, promise.accepted.size());
    CPPUNIT_ASSERT_EQUAL(fields.chosen + kVotesMax, promise.accepted.back().slot);
    assert_same(fields.accepted.back().value, promise.accepted.back().value);
  }

  void the_largest_batches_fit_a_record() {
    const paxos::Options options;
    CPPUNIT_ASSERT_EQUAL(kBatchCommandsMax, options.message_values_max);
    const std::vector<Value> many = values_of(kBatchCommandsMax, options.message_bytes_max);
    // One value always fits, also behind others that nearly fill the message.
    std::vector<Value> large = values_of(kBatchCommandsMax - 1, options.message_bytes_max);
    large.push_back(write(1, kValueSizeMax));
    for (const std::vector<Value>& values : {many, large}) {
      const paxos::AcceptFields accept{kOwn, 1, values, 0};
      CPPUNIT_ASSERT(record_size(std::make_shared<paxos::Accept>(accept)) <=
                     peers::kPeerRecordSizeMax);
      const auto accepted = sent<paxos::Accept>(accept);
      assert_same(values, as_of<paxos::Accept>(accepted).values);
      const paxos::SubmitFields submit{values};
      CPPUNIT_ASSERT(record_size(std::make_shared<paxos::Submit>(submit)) <=
                     peers::kPeerRecordSizeMax);
      const auto submitted = sent<paxos::Submit>(submit);
      assert_same(values, as_of<paxos::Submit>(submitted).values);
      const paxos::FetchedFields fetched{1, values, values.size(), 0};
      CPPUNIT_ASSERT(
          answer_record_size(KV_PHASE_PAXOS_FETCH, std::make_shared<paxos::Fetched>(fetched)) <=
          peers::kPeerRecordSizeMax);
      const auto told = answered<paxos::Fetched>(KV_PHASE_PAXOS_FETCH, fetched);
      assert_same(values, as_of<paxos::Fetched>(told).values);
    }
  }

  void a_long_reason_is_cut_to_the_wire() {
    const auto result = answered<paxos::Submitted>(
        KV_PHASE_PAXOS_SUBMIT,
        paxos::SubmittedFields{0, kOther, std::string(kReasonSizeMax + 1, 'r')});
    CPPUNIT_ASSERT_EQUAL(std::string(kReasonSizeMax, 'r'), as_of<paxos::Submitted>(result).reason);
  }

  void a_ballot_is_of_its_sender() {
    const std::string reason = "a ballot that is not of the sender";
    for (const Ballot& ballot : {kOther, Ballot{0, kSender}, Ballot{}}) {
      assert_refused(sent<paxos::PreVote>(paxos::PreVoteFields{ballot}), reason);
      assert_refused(sent<paxos::Prepare>(paxos::PrepareFields{ballot}), reason);
      assert_refused(sent<paxos::Accept>(paxos::AcceptFields{ballot, 1, {write(1)}, 0}), reason);
    }
  }

  void slots_of_requests_are_within_their_bound() {
    CPPUNIT_ASSERT(sent<paxos::Accept>(paxos::AcceptFields{kOwn, kSlotMax, {}, kSlotMax}).ok());
    const std::string beyond = "a slot beyond every bound";
    for (const Slot slot : {kSlotMax + 1, std::numeric_limits<Slot>::max()}) {
      assert_refused(sent<paxos::Accept>(paxos::AcceptFields{kOwn, slot, {}, 0}), beyond);
      assert_refused(sent<paxos::Accept>(paxos::AcceptFields{kOwn, 1, {}, slot}), beyond);
      assert_refused(sent<paxos::Fetch>(paxos::FetchFields{slot}), beyond);
    }
    const std::string zero = "there is no slot 0";
    assert_refused(sent<paxos::Accept>(paxos::AcceptFields{kOwn, 0, {}, 0}), zero);
    assert_refused(sent<paxos::Fetch>(paxos::FetchFields{0}), zero);
  }

  void slots_of_answers_are_within_their_bound() {
    const std::string beyond = "a slot beyond every bound";
    for (const Slot slot : {kSlotMax + 1, std::numeric_limits<Slot>::max()}) {
      const auto pre_vote = [](Slot chosen, Slot truncated) {
        return answered<paxos::PreVoteAnswer>(
            KV_PHASE_PAXOS_PRE_VOTE, paxos::PreVoteAnswerFields{true, kOwn, chosen, truncated});
      };
      assert_refused(pre_vote(slot, 0), beyond);
      assert_refused(pre_vote(0, slot), beyond);
      const auto promise = [](Slot chosen, Slot truncated) {
        return answered<paxos::Promise>(KV_PHASE_PAXOS_PREPARE,
                                        paxos::PromiseFields{true, kOwn, chosen, truncated, {}});
      };
      assert_refused(promise(slot, 0), beyond);
      assert_refused(promise(0, slot), beyond);
      assert_refused(
          answered<paxos::Accepted>(KV_PHASE_PAXOS_ACCEPT, paxos::AcceptedFields{1, kOwn, slot}),
          beyond);
      const auto fetched = [](Slot first, Slot chosen, Slot truncated) {
        return answered<paxos::Fetched>(KV_PHASE_PAXOS_FETCH,
                                        paxos::FetchedFields{first, {}, chosen, truncated});
      };
      assert_refused(fetched(slot, 0, 0), beyond);
      assert_refused(fetched(1, slot, 0), beyond);
      assert_refused(fetched(1, 0, slot), beyond);
      assert_refused(answered<paxos::ReadIndexAnswer>(KV_PHASE_PAXOS_READ_INDEX,
                                                      paxos::ReadIndexAnswerFields{true, slot}),
                     beyond);
    }
  }

  void votes_are_within_the_window() {
    const auto with_vote_for = [](Slot slot) {
      return answered<paxos::Promise>(
          KV_PHASE_PAXOS_PREPARE,
          paxos::PromiseFields{true, kOwn, 100, 90, {{slot, kOther, write(1)}}});
    };
    CPPUNIT_ASSERT(with_vote_for(101).ok());
    CPPUNIT_ASSERT(with_vote_for(100 + kVotesMax).ok());
    const std::string beyond = "a vote for a slot beyond the window";
    for (const Slot slot :
         {Slot{0}, Slot{100}, Slot{101} + kVotesMax, std::numeric_limits<Slot>::max()}) {
      assert_refused(with_vote_for(slot), beyond);
    }
  }

  void commands_are_validated() {
    const std::string good = *put_command(3);
    for (const std::string& bad :
         {std::string("nonsense"), good.substr(0, good.size() - 4), good + std::string(4, '\0')}) {
      const std::vector<Value> values = {write(1),
                                         {kSender, 1, 2, std::make_shared<const std::string>(bad)}};
      CPPUNIT_ASSERT(!sent<paxos::Accept>(paxos::AcceptFields{kOwn, 1, values, 0}).ok());
      CPPUNIT_ASSERT(!sent<paxos::Submit>(paxos::SubmitFields{values}).ok());
      CPPUNIT_ASSERT(
          !answered<paxos::Fetched>(KV_PHASE_PAXOS_FETCH, paxos::FetchedFields{1, values, 2, 0})
               .ok());
      CPPUNIT_ASSERT(!answered<paxos::Promise>(
                          KV_PHASE_PAXOS_PREPARE,
                          paxos::PromiseFields{true, kOwn, 0, 0, {{1, kOther, values.back()}}})
                          .ok());
    }
  }

  void a_submit_has_a_command_for_each_value() {
    assert_refused(sent<paxos::Submit>(paxos::SubmitFields{{write(1), no_op()}}),
                   "a write without a command");
  }

  void a_phase_of_the_other_protocol_is_refused() {
    const std::string reason = "a message that this replication protocol does not have";
    const auto writes = std::make_shared<forward::Writes>(forward::WritesFields{{put_command(3)}});
    assert_refused(send_to(Replication::kPaxos, kSender, writes), reason);
    const auto prepare = std::make_shared<paxos::Prepare>(paxos::PrepareFields{kOwn});
    assert_refused(send_to(Replication::kForward, kSender, prepare), reason);
  }

  void an_answer_is_of_the_phase_of_its_request() {
    const auto accepted = std::make_shared<paxos::Accepted>(paxos::AcceptedFields{1, kOwn, 0});
    for (const kv_phase request :
         {KV_PHASE_FORWARD, KV_PHASE_PAXOS_PRE_VOTE, KV_PHASE_PAXOS_PREPARE, KV_PHASE_PAXOS_FETCH,
          KV_PHASE_PAXOS_SUBMIT, KV_PHASE_PAXOS_READ_INDEX}) {
      assert_refused(
          answer_to(Replication::kPaxos, kSender, request, KV_PHASE_PAXOS_ACCEPT, accepted),
          "an answer to another request");
    }
  }
};

CPPUNIT_TEST_SUITE_REGISTRATION(PaxosMessagesTest);

}  // namespace
}  // namespace rkv::wire
