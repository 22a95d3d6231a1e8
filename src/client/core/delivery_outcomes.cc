// The part of Delivery that decides what the outcome of one copy means for its operation.

#include <algorithm>
#include <string>
#include <utility>

#include "client/core/delivery.h"
#include "client/core/outcome.h"
#include "rpc/channel.h"

namespace rkv::client {
namespace {

// A busy server is asked this many times before the next one is.
constexpr int kBusyInARowMax = 3;
// After this many connections have ended before an operation was sent, that is a failure.
constexpr int kMissedConnectionsMax = 3;

// Whether the server may have refused this copy by itself. Another server may then run another
// copy. A retry gets kInvalid again from replicas, but Redis remembers no refusal.
bool may_be_of_one_server(StatusCode code, bool may_run_later) {
  if (code == StatusCode::kInvalid) return may_run_later;
  return code == StatusCode::kDenied || code == StatusCode::kOverLimit ||
         code == StatusCode::kExpired || code == StatusCode::kRevisionGone;
}

}  // namespace

void Delivery::take_outcome(OpenCopy& copy, const rpc::CallOutcome& outcome,
                            const Operation::Answer& answer) {
  Operation& operation = *copy.operation;
  if (outcome.answered()) {
    ++operation.answers;
    if (answer.status.cause() == Cause::kStopping) pool_->channel(copy.server).server_is_stopping();
    if (!operation.can_end_in_doubt() && !pool_->guard().trusts(copy.server))
      return judge_answer(copy, answer);
  }
  // Redis has lost what this client has seen. It goes on from the store's position, which may be
  // lower: a former primary counts on its own.
  const bool is_loss =
      answer.status.code() == StatusCode::kRevisionGone && !operation.reads_history;
  if (is_loss && answer.position != 0 && copy.seen == seen_) seen_ = answer.position;
  copy_ended(copy, outcome, answer);
}

// The answer counts only if its server turns out to be of the right cluster. An operation keeps one
// answer, so the server is asked again if another one has come meanwhile.
void Delivery::judge_answer(OpenCopy& of_read, const Operation::Answer& answer) {
  const Operation& read = *of_read.operation;
  of_read.is_sent = false;
  auto judge = [this, copy = *std::ranges::find(read.copies, of_read.server, &OpenCopy::server),
                answer, number = read.answers,
                since = timers_.now()](const rpc::CallOutcome& checked) {
    if (!copy->is_open) return;
    if (logs_tries()) copy->held = pool_->guard().time_for_others(copy->server, since);
    if (!checked.answered()) return distrusted(*copy, checked);
    copy->operation->answers == number ? copy_ended(*copy, checked, answer) : transmit(copy);
  };
  pool_->guard().check(of_read.server, read.deadline, std::move(judge));
}

void Delivery::distrusted(OpenCopy& copy, const rpc::CallOutcome& outcome) {
  Operation& operation = *copy.operation;
  if (!is_closing_ && pool_->guard().is_torn() && !is_cut_short(copy, outcome) &&
      pool_->guard().cluster(copy.server) != ClusterId()) {
    // Each other server would be refused for the same reason.
    operation.reasons.clear();
    operation.tried.clear();
    for (ServerPool::Index i = 0; i < pool_->size(); ++i) operation.tried.push_back(i);
  }
  copy_ended(copy, outcome, {});
}

void Delivery::copy_ended(OpenCopy& copy, const rpc::CallOutcome& outcome,
                          const Operation::Answer& answer) {
  Operation& operation = *copy.operation;
  const ServerPool::Index server = copy.server;
  if (logs_tries()) log_try(copy, outcome, answer);
  close_copy(copy);
  timers_.cancel(std::exchange(operation.timer, 0));
  if (is_closing_) {
    operation.may_have_run |= outcome.kind == rpc::CallOutcome::Kind::kUnknown;
    if (operation.copies.empty()) listener_.gave_up(operation);
    return;
  }
  if (operation.is_canceled) return send(operation);
  if (is_cut_short(copy, outcome)) return give_up(operation);
  if (operation.effect == Effect::kWrites && outcome.error.re_status == RPC_TIMEDOUT)
    budgets_[budget_index(operation)].timed_out(timers_.now() - copy.opened_at);
  if (operation.is_repeatable_change) {
    operation.may_have_run |= outcome.kind == rpc::CallOutcome::Kind::kUnknown ||
                              answer.status.code() == StatusCode::kUnknown;
  }
  if (finder_ && operation.wants_leader() && outcome.answered()) finder_->answered(server);
  if (rpc::has_missed_connection(outcome) &&
      ++operation.missed_connections <= kMissedConnectionsMax) {
    return send_again(operation, server);
  }
  const bool is_older = lacks_call(outcome);
  std::string reason = outcome.answered() ? answer.status.reason() : outcome.reason;
  if (is_older) reason = older_server(pool_->name(server)).reason();
  std::erase_if(operation.reasons, [server](const auto& each) { return each.server == server; });
  if (!reason.empty()) {
    operation.reasons.push_back(
        {server, std::move(reason), outcome.answered(), outcome.error.re_status == RPC_AUTHERROR,
         outcome.answered() ? answer.status.cause() : cause_of(outcome), is_older});
  }
  if (is_older) {
    operation.answerer = {};
    send(operation);
  } else if (outcome.answered()) {
    answered(copy, answer);
  } else {
    not_answered(operation, server, outcome);
  }
}

void Delivery::not_answered(Operation& operation, ServerPool::Index server,
                            const rpc::CallOutcome& outcome) {
  operation.was_busy = false;
  operation.busy_in_a_row = 0;
  operation.answerer = {};
  const bool in_doubt =
      operation.effect == Effect::kWrites && outcome.kind == rpc::CallOutcome::Kind::kUnknown;
  if (!in_doubt && !may_try_elsewhere(outcome, operation.effect)) {
    return refused(operation, failure_of(outcome, operation.effect));
  }
  pool_->failed(server);
  if (in_doubt) {
    operation.may_have_run = true;
    go_on_in_doubt(operation);
  } else {
    send(operation);
  }
}

// A copy may have been run. Another one is sent if the operation id protects the write from
// duplicates.
void Delivery::go_on_in_doubt(Operation& operation) {
  if (timers_.now() >= operation.deadline || !ids_.protect()) {
    give_up(operation);
  } else {
    send(operation);
  }
}

void Delivery::answered(const OpenCopy& copy, const Operation::Answer& answer) {
  Operation& operation = *copy.operation;
  const ServerPool::Index server = copy.server;
  const StatusCode code = answer.status.code();
  operation.answerer = {pool_->name(server), pool_->replica(server),
                        pool_->guard().cluster(server)};
  // Events of an unknown cluster are of no use, so the call is repeated as after kBusy.
  const bool lacks_cluster = operation.options.wants_cluster && operation.reads_history &&
                             operation.answerer.cluster == ClusterId() &&
                             (code == StatusCode::kOk || code == StatusCode::kRevisionGone);
  if (lacks_cluster) {
    operation.reasons.push_back({server, pool_->name(server) + " has not named its cluster", true});
  }
  operation.was_busy = code == StatusCode::kBusy || lacks_cluster;
  operation.was_unavailable |= operation.was_busy || code == StatusCode::kUnavailable;
  pool_->answered(server);
  // The operation leaves a replica that stops, because that one waits until its clients are silent.
  const bool leaves = answer.status.cause() == Cause::kStopping && !operation.is_of_first_server;
  if (operation.was_busy && !leaves) {
    busy(operation, server);
    return;
  }
  operation.busy_in_a_row = 0;
  if (code == StatusCode::kUnavailable || leaves) {
    pool_->failed(server);
    send(operation);
    return;
  }
  pool_->served(server);
  if (operation.begun > forgot_at_) saw(answer.position);
  served(copy, answer.status);
}

void Delivery::served(const OpenCopy& copy, const Status& status) {
  Operation& operation = *copy.operation;
  const ServerPool::Index server = copy.server;
  const StatusCode code = status.code();
  const bool is_write = operation.effect == Effect::kWrites;
  if (code == StatusCode::kUnknown) {
    operation.may_have_run |= is_write;
    is_write ? go_on_in_doubt(operation) : send(operation);
  } else if (code == StatusCode::kRevisionGone && operation.reads_history) {
    operation.gone = status;
    operation.gone_at = operation.answerer;
    send(operation);
  } else if (code == StatusCode::kNotFound && operation.is_for_one_replica) {
    std::erase_if(operation.reasons, [server](const auto& each) { return each.server == server; });
    operation.answerer = {};
    send(operation);
  } else if (may_be_of_one_server(code, operation.has_sent_copy() || ids_.tell_seen())) {
    refused(operation, status);
  } else {
    copies_->served(copy);
    if (is_write) budgets_[budget_index(operation)].served(timers_.now() - copy.opened_at);
    // A server that was overtaken is asked last for a while.
    for (const SharedCopy& each : operation.copies) {
      if (each->opened_at < copy.opened_at) pool_->failed(each->server);
    }
    end(operation, status);
  }
}

void Delivery::busy(Operation& operation, ServerPool::Index server) {
  if (operation.effect == Effect::kWrites) budgets_[budget_index(operation)].refused(timers_.now());
  ++operation.busy_in_a_row;
  if (operation.busy_in_a_row < kBusyInARowMax || operation.is_of_first_server) {
    std::erase(operation.tried, server);
    operation.first_server = pool_->name(server);
  } else {
    operation.busy_in_a_row = 0;
  }
  pause(operation);
}

// This copy was not run, and a further one would be of no use.
void Delivery::refused(Operation& operation, const Status& status) {
  if (!operation.can_end_in_doubt()) return end(operation, status);
  operation.refusal = status;
  drop_unsent(operation);
  send(operation);
}

}  // namespace rkv::client
