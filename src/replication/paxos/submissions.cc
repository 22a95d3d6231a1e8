#include "replication/paxos/submissions.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace rkv::paxos {

void Submissions::add(protocol::Propose&& propose) {
  const Options& options = context_.options;
  if (pending_.size() >= options.waiting_max || pending_bytes_ >= options.waiting_bytes_max) {
    const Status busy(StatusCode::kBusy, "too many writes are waiting at this replica");
    context_.effects->emplace_back(protocol::Finish{propose.proposal, busy, {}, 0});
    return;
  }
  pending_bytes_ += propose.command->size();
  Pending& pending = pending_[propose.proposal];
  pending.value = {options.self, incarnation_, propose.proposal, std::move(propose.command)};
  pending.deadline = context_.now + options.request_timeout;
  waiting_.insert(propose.proposal);
}

Value Submissions::give_next(const Ballot& ballot) {
  Pending& pending = pending_.at(*waiting_.begin());
  waiting_.erase(waiting_.begin());
  pending.given_to = ballot;
  pending.may_have_run = true;
  return pending.value;
}

void Submissions::submit(ReplicaId leader, const Ballot& ballot) {
  const Options& options = context_.options;
  // The leader passes a message on only when it has all of it. Shorter ones keep both links busy.
  constexpr std::size_t kMessageBytesMin = std::size_t{32} << 10;
  const std::size_t bytes_max =
      std::min(options.message_bytes_max,
               std::max(pending_bytes_ / options.messages_in_flight_max, kMessageBytesMin));
  while (!waiting_.empty() && in_flight_.size() < options.messages_in_flight_max &&
         context_.now >= submit_again_at_) {
    SubmitFields fields;
    Outgoing outgoing{kSubmit, leader, ballot, context_.now};
    std::size_t bytes = 0;
    while (!waiting_.empty() && fields.values.size() < options.message_values_max &&
           (bytes == 0 || bytes + next_waiting().size() <= bytes_max)) {
      const protocol::ProposalId proposal = *waiting_.begin();
      Pending& pending = pending_.at(proposal);
      waiting_.erase(waiting_.begin());
      pending.given_to = ballot;
      bytes += pending.value.size();
      fields.values.push_back(pending.value);
      outgoing.proposals.push_back(proposal);
    }
    in_flight_.emplace(
        context_.send(std::make_shared<Submit>(std::move(fields)), std::move(outgoing)), ballot);
  }
}

void Submissions::submitted(const Outgoing& outgoing, const SubmittedFields& answer) {
  if (in_flight_.erase(outgoing.call) == 0) return;
  for (std::size_t i = 0; i < outgoing.proposals.size(); ++i) {
    const auto found = pending_.find(outgoing.proposals[i]);
    if (found == pending_.end()) continue;
    Pending& pending = found->second;
    if (i < answer.taken) {
      pending.may_have_run = true;
    } else if (pending.given_to == outgoing.ballot) {
      wait_again(found->first, pending.may_have_run);
    }
  }
  refusal_ = answer.reason;
  if (answer.taken == outgoing.proposals.size()) {
    refused_since_ = kNever;
    return;
  }
  submit_again_at_ = context_.now + context_.options.heartbeat;
  if (refused_since_ == kNever || refused_by_ != outgoing.ballot) {
    refused_since_ = context_.now;
    refused_by_ = outgoing.ballot;
  }
  // If one leader has refused writes for this long, it will not take them soon: its disk is nearly
  // full.
  if (context_.now >= refused_since_ + context_.options.leaderless_max) refuse_waiting(refusal_);
}

void Submissions::submit_failed(const Outgoing& outgoing, bool may_have_arrived) {
  if (in_flight_.erase(outgoing.call) == 0) return;
  for (const protocol::ProposalId proposal : outgoing.proposals) {
    const auto found = pending_.find(proposal);
    if (found == pending_.end()) continue;
    Pending& pending = found->second;
    pending.may_have_run = pending.may_have_run || may_have_arrived;
    if (pending.given_to == outgoing.ballot) wait_again(proposal, pending.may_have_run);
  }
  submit_again_at_ = context_.now + context_.options.heartbeat;
}

void Submissions::wait_again(protocol::ProposalId proposal, bool may_have_run) {
  Pending& pending = pending_.at(proposal);
  pending.given_to = Ballot{};
  pending.may_have_run = may_have_run;
  waiting_.insert(proposal);
}

void Submissions::requeue_unless_sent_to(const Ballot& ballot) {
  std::erase_if(in_flight_, [&ballot](const auto& each) { return each.second != ballot; });
  submit_again_at_ = context_.now;
  for (const auto& [proposal, pending] : pending_) {
    if (pending.given_to == Ballot{} || pending.given_to == ballot) continue;
    // It is on its way to the old leader, or there already, and that leader may have proposed it.
    wait_again(proposal, true);
  }
}

protocol::ProposalId Submissions::applied(const Value& value) {
  if (value.origin != context_.options.self || value.incarnation != incarnation_) return 0;
  const auto found = pending_.find(value.proposal);
  if (found == pending_.end()) return 0;
  pending_bytes_ -= found->second.value.size();
  waiting_.erase(found->first);
  pending_.erase(found);
  return value.proposal;
}

void Submissions::finish(Iterator pending, Status status) {
  context_.effects->emplace_back(protocol::Finish{pending->first, std::move(status), {}, 0});
  pending_bytes_ -= pending->second.value.size();
  waiting_.erase(pending->first);
  pending_.erase(pending);
}

void Submissions::expire(const std::string& why) {
  const std::string reason = refusal_.empty() ? why : why + " (" + refusal_ + ")";
  while (!pending_.empty() && pending_.begin()->second.deadline <= context_.now) {
    const auto oldest = pending_.begin();
    // Given to a leader and not answered: it may be on its way.
    if (oldest->second.may_have_run || oldest->second.given_to != Ballot{}) {
      finish(oldest,
             Status(StatusCode::kUnknown,
                    "the write was sent to a leader, and its outcome is unknown: " + reason));
    } else {
      finish(oldest, Status::unavailable(reason));
    }
  }
}

void Submissions::refuse_waiting(const std::string& reason,
                                 const std::function<bool(const Value&)>& may_wait) {
  for (auto it = waiting_.begin(); it != waiting_.end();) {
    const auto pending = pending_.find(*it++);
    if (pending->second.may_have_run || (may_wait && may_wait(pending->second.value))) continue;
    finish(pending, Status::unavailable(reason));
  }
}

TimePoint Submissions::next_tick() const {
  TimePoint next = pending_.empty() ? kNever : pending_.begin()->second.deadline;
  if (!waiting_.empty() && submit_again_at_ > context_.now) {
    next = std::min(next, submit_again_at_);
  }
  return next;
}

}  // namespace rkv::paxos
