// The part of a coordinator that makes an abort final before a client hears of it.

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "replication/twopc/coordinator.h"

namespace rkv::twopc {

// Tells the members that have voted yes, or may have. One that is down hears it when it is back.
void Coordinator::abort(const Write& write) {
  const TxnId& id = write.transaction->id;
  open_.erase(id.number);
  for (std::size_t i = 0; i < outboxes_.size(); ++i) {
    if ((write.sent & ~write.no & (1U << i)) == 0) continue;
    outboxes_[i].outcomes.push_back({id, Decision::kAbort});
  }
}

// Commits are sent again from `unfinished_`. Only the outbox has the aborts.
void Coordinator::drop_commits_to_send(Outbox& outbox) {
  std::erase_if(outbox.outcomes,
                [](const OutcomeOf& each) { return each.decision == Decision::kCommit; });
}

// A member that has voted no, or was never asked, prevents that for good.
bool Coordinator::may_be_committed_by_others(const Write& write) const {
  return write.sent != 0 && write.sent == all_members() && write.no == 0;
}

void Coordinator::keep_abort_open(const Write& write, const Status& status) {
  open_aborts_[write.transaction->id.number] = {claim_of(write), write.origin, status,
                                                context_.now + context_.options.vote_timeout,
                                                write.transaction};
  context_.locks.move_keys(claim_of(write), write.transaction->keys);
  erase(write);
}

// From now on a retry may get the locks. It cannot commit before that member has the abort on disk.
void Coordinator::abort_is_heard(const TxnId& id) {
  const auto found = open_aborts_.find(id.number);
  if (found == open_aborts_.end()) return;
  auto& [claim, origin, status, deadline, transaction] = found->second;
  if (claim) context_.locks.release(*std::exchange(claim, std::nullopt), woken_);
  if (!origin) open_aborts_.erase(found);
}

void Coordinator::abort_is_final(const TxnId& id) {
  const auto found = open_aborts_.find(id.number);
  if (found == open_aborts_.end()) return;
  auto& [claim, origin, status, deadline, transaction] = found->second;
  if (origin) tell_origin(*std::exchange(origin, std::nullopt), status, false);
  abort_is_heard(id);
}

// TxnEnded cannot say "unknown". So another origin gets no report, and its own timeout says that.
void Coordinator::give_up_aborts(TimePoint deadline_max) {
  for (auto each = open_aborts_.begin(); each != open_aborts_.end();) {
    auto& [claim, origin, status, deadline, transaction] = each->second;
    if (origin && deadline <= deadline_max) {
      if (origin->replica == context_.options.self) {
        context_.finish(origin->proposal,
                        {StatusCode::kUnknown,
                         status.reason() + ", and no other replica has confirmed the abort"});
      }
      origin.reset();
    }
    each = claim || origin ? std::next(each) : open_aborts_.erase(each);
  }
}

TimePoint Coordinator::next_abort_deadline() const {
  TimePoint next = kNever;
  for (const auto& [number, each] : open_aborts_) {
    if (each.origin) next = std::min(next, each.deadline);
  }
  return next;
}

}  // namespace rkv::twopc
