#include "replication/twopc/twopc_messages.h"

namespace rkv::twopc {
namespace {

// No cluster reaches this number. With this limit, sums of a number and a count stay within 64
// bits.
constexpr std::uint64_t kNumberMax = std::uint64_t{1} << 62;

// Keeps the first reason why a message is invalid.
class Check {
 public:
  explicit Check(ReplicaId sender) : sender_(sender) {}

  void require(bool is_right, const char* reason) {
    if (status_.ok() && !is_right) status_ = Status::invalid(reason);
  }
  void bound(std::uint64_t number) { require(number <= kNumberMax, "a number beyond every bound"); }
  void counted_from_1(std::uint64_t number) {
    require(number != 0, "a number that is 0 and is counted from 1");
    bound(number);
  }
  void mark(const TxnMark& mark) {
    bound(mark.incarnation);
    bound(mark.number);
  }
  void id(const TxnId& id) {
    require(id.coordinator != ReplicaId{}, "a transaction of no replica");
    counted_from_1(id.incarnation);
    counted_from_1(id.number);
  }
  // A coordinator reports only its own transactions.
  void own(const TxnId& own) {
    require(own.coordinator == sender_, "a transaction of another replica");
    id(own);
  }
  void transaction(const Txn& transaction) {
    own(transaction.id);
    bound(transaction.timestamp.clock);
    require(transaction.timestamp.replica != ReplicaId{}, "a timestamp of no replica");
    require(transaction.origin.replica != ReplicaId{}, "a write of no replica");
    counted_from_1(transaction.origin.incarnation);
  }
  Status status() const { return status_; }

 private:
  const ReplicaId sender_;
  Status status_;
};

void look(Check& check, const TxnPrepareFields& prepare) {
  check.mark(prepare.finished_below);
  for (const TxnPtr& each : prepare.transactions) check.transaction(*each);
}

void look(Check& check, const TxnVotesFields& votes) {
  for (const LateVote& each : votes.votes) {
    check.id(each.id);
    check.require(each.vote != Vote::kWaits, "a late vote that still waits");
  }
}

void look(Check& check, const TxnDecideFields& decide) {
  check.mark(decide.finished_below);
  for (const OutcomeOf& each : decide.outcomes) check.own(each.id);
}

void look(Check& check, const TxnQueryFields& query) {
  for (const TxnId& id : query.ids) check.id(id);
}

void look(Check& check, const TxnSubmitFields& submit) {
  check.counted_from_1(submit.incarnation);
  check.counted_from_1(submit.number);
  for (const Submission& each : submit.submissions) check.counted_from_1(each.proposal);
}

void look(Check& check, const TxnEndedFields& ended) {
  check.counted_from_1(ended.incarnation);
  for (const SubmissionEnd& each : ended.ends) check.counted_from_1(each.proposal);
}

void look(Check& /*check*/, const auto& /*answer*/) {}

// Checks the clock, and the other fields of the type.
template <typename MessageType>
void look_at(Check& check, const protocol::Message& message) {
  const typename MessageType::Fields& fields = as<MessageType>(message);
  check.bound(fields.clock);
  look(check, fields);
}

template <typename... Each>
void look_at_any(Check& check, const protocol::Message& message,
                 protocol::Exchanges<Each...> /*all*/) {
  const auto try_one = [&]<typename MessageType>() {
    if (message.tag() == MessageType::kTag) look_at<MessageType>(check, message);
  };
  (try_one.template operator()<typename Each::Request>(), ...);
  (try_one.template operator()<typename Each::Answer>(), ...);
}

}  // namespace

Status check(const protocol::Message& message, ReplicaId sender) {
  Check check(sender);
  look_at_any(check, message, Exchanges());
  return check.status();
}

}  // namespace rkv::twopc
