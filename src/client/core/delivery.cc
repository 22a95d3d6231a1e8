#include "client/core/delivery.h"

#include <kv.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

namespace rkv::client {
namespace {

// For one connection attempt: a server that takes longer is treated as down, so that others are
// tried.
constexpr Duration kConnectTimeoutMax = seconds(5);
// Pauses before an operation is sent again: the first one, and the longest one that doubling leads
// to. Each is shortened at random by up to half.
constexpr Duration kPauseMin = milliseconds(10);
constexpr Duration kPauseMax = milliseconds(500);

ServerPoolOptions pool_options(const ClientOptions& options) {
  ServerPoolOptions result;
  result.discover = options.discover;
  result.known = options.known;
  result.connect_timeout = std::min(kConnectTimeoutMax, options.timeout);
  return result;
}

}  // namespace

Delivery::Delivery(Environment& environment, Target target, const ClientOptions& options,
                   const WriteIds& ids, Listener& listener)
    : timers_(environment.timers()),
      target_(std::move(target)),
      options_(options),
      ids_(ids),
      listener_(listener) {
  pool_.emplace(environment, target_, pool_options(options));
  copies_.emplace(timers_, *pool_, [this](Operation& operation) { looked_at(operation); });
  if (options.prefers_leader) finder_.emplace(timers_, *pool_);
}

void Delivery::close() {
  is_closing_ = true;
  pool_.reset();
  copies_.reset();
  finder_.reset();
}

// A server without version 2 lacks CANCEL. It answers the copy when its wait is over.
void Delivery::cancel(Operation& operation) {
  operation.is_canceled = true;
  for (const SharedCopy& copy : operation.copies) {
    if (is_closing_ || !copy->is_sent || !copy->is_large) continue;
    Call<Cancel>::send(pool_->channel(copy->server), {copy->xid}, {.is_large = true},
                       operation.deadline,
                       [](const rpc::CallOutcome& /*outcome*/, const NumberOutcome& /*ended*/) {});
  }
}

void Delivery::abandon(Operation& operation) {
  withdraw_all(operation);
  operation.answerer = {};
  listener_.ended(operation, operation.may_have_run ? Status::unknown("canceled")
                                                    : Status::unavailable("canceled"));
}

std::string Delivery::describe_open(const Operation& operation) {
  std::string text;
  for (const SharedCopy& copy : operation.copies) {
    const bool is_looking_up = pool_->channel(copy->server).flow().is_looking_up;
    if (pool_->size() == 1 && !is_looking_up) break;
    text += (text.empty() ? "" : "; ") + pool_->name(copy->server) +
            (is_looking_up ? ": the name was not found in time" : ": no answer in time");
  }
  return text;
}

// ---- Sending ----

void Delivery::send(Operation& operation) {
  if (operation.is_canceled) return end(operation, Status::unavailable("canceled"));
  if (awaits_copy(operation)) return;
  if (!operation.refusal.ok()) return end_refused(operation);
  const std::optional<ServerPool::Index> server = choose_server(operation);
  if (is_hopeless(operation, !server)) return give_up(operation);
  if (server && timers_.now() < operation.deadline && !would_end_in_doubt(operation) &&
      !is_too_late(operation))
    return open_copy(operation, *server);
  ++operation.rounds;
  operation.tried.clear();
  for (const SharedCopy& copy : operation.copies) operation.tried.push_back(copy->server);
  pause(operation);
}

// Whether a copy may follow one that may have run.
bool Delivery::may_repeat(const Operation& operation) const {
  return operation.refusal.ok() && (operation.effect != Effect::kWrites || ids_.protect());
}

// Whether an open copy is a reason to open no further one.
bool Delivery::awaits_copy(const Operation& operation) const {
  return std::ranges::any_of(operation.copies, [&](const SharedCopy& copy) {
    if (copy->is_sent && !may_repeat(operation)) return true;
    const bool is_cheap = operation.is_short() || !copy->is_sent;
    return !copy->is_silent && !(copy->is_late && is_cheap);
  });
}

// Silence alone ends no operation: the network may come back.
bool Delivery::is_hopeless(Operation& operation, bool has_tried_all) const {
  if (!std::ranges::all_of(operation.copies, &OpenCopy::is_silent)) return false;
  if (would_end_in_doubt(operation)) return true;
  if (!has_tried_all) return false;
  // Every server that answers has said that the history is gone.
  if (!operation.gone.ok() && !std::exchange(operation.was_unavailable, false)) return true;
  if (operation.copies.empty()) {
    if (operation.is_refused_by_tls() || operation.is_too_new()) return true;
  } else if (operation.answers == 0 ||
             (operation.can_end_in_doubt() && operation.has_sent_copy())) {
    return false;
  }
  return (!options_.retry_until_deadline || operation.is_for_one_replica) &&
         !operation.may_have_run && !operation.was_busy;
}

// True if a write cannot have been applied, a server was busy or all have been tried, and a copy
// that is sent now would probably get no answer in time. Then the write ends, so that the caller
// knows that nothing happened. A change of the members counts as a write here.
bool Delivery::would_end_in_doubt(const Operation& operation) const {
  if (!operation.can_end_in_doubt() || operation.may_have_run || operation.has_sent_copy() ||
      (operation.rounds == 0 && !operation.was_busy)) {
    return false;
  }
  const Duration least =
      std::min(operation.options.patience, (operation.deadline - operation.begun) / 4);
  return operation.deadline - timers_.now() < least || is_too_late(operation);
}

// True if an overloaded cluster would probably execute a new copy of a write after its deadline. A
// young write is always sent, and so is one whose outcome is unknown already.
bool Delivery::is_too_late(const Operation& operation) const {
  if (operation.effect != Effect::kWrites || operation.may_have_run) return false;
  const TimePoint now = timers_.now();
  return operation.deadline - now < std::min(budgets_[budget_index(operation)].time_needed(now),
                                             (operation.deadline - operation.begun) * 3 / 4);
}

// True if the deadline has ended a retry before its server had time to answer. The earlier reasons
// then say more than this copy can. A copy that may have changed something always counts.
bool Delivery::is_cut_short(const OpenCopy& copy, const rpc::CallOutcome& outcome) const {
  const Operation& operation = *copy.operation;
  const bool is_retry = !operation.reasons.empty() && (operation.rounds > 0 || operation.was_busy);
  const bool is_in_doubt =
      operation.can_end_in_doubt() && outcome.kind == rpc::CallOutcome::Kind::kUnknown;
  return is_retry && !outcome.answered() && !is_in_doubt && timers_.now() >= operation.deadline &&
         operation.deadline - copy.opened_at < operation.options.patience;
}

// True if the retry of a busy write must wait. A retry that may go is taken from the budget.
bool Delivery::awaits_budget(const Operation& operation) {
  return operation.effect == Effect::kWrites && operation.was_busy && !is_too_late(operation) &&
         !would_end_in_doubt(operation) && !budgets_[budget_index(operation)].spend(timers_.now());
}

std::optional<ServerPool::Index> Delivery::choose_server(Operation& operation) {
  std::optional<ServerPool::Index> server;
  if (!operation.first_server.empty()) server = pool_->find(operation.first_server);
  operation.first_server.clear();
  if (!server && finder_ && operation.wants_leader() && operation.tried.empty()) {
    server = finder_->leader();
  }
  return server ? server : pool_->choose(operation.tried);
}

// Each server that has not been tried keeps its share of the time. A read goes out right behind the
// question for the cluster, which so costs no round trip. A write and a watch wait for its answer.
void Delivery::open_copy(Operation& operation, ServerPool::Index server) {
  const auto untried = static_cast<std::int64_t>(pool_->size() - operation.tried.size());
  const Duration share = (operation.deadline - timers_.now()) / std::max<std::int64_t>(untried, 1);
  operation.tried.push_back(server);
  const SharedCopy copy =
      copies_->open(operation, server, std::min(operation.options.patience, share));
  copy->is_at_leader = finder_ && operation.wants_leader() && finder_->sent(server);
  ClusterGuard& guard = pool_->guard();
  const bool is_tcp = target_.transport() == net::Transport::kTcp;
  if (guard.is_on() || (operation.options.wants_cluster && is_tcp))
    guard.identify(server, operation.deadline);
  const bool is_read = !operation.can_end_in_doubt() && operation.wait == Duration();
  if (guard.trusts(server) || (is_read && guard.cluster(server) == ClusterId()))
    return transmit(copy);
  guard.check(server, operation.deadline, [this, copy](const rpc::CallOutcome& checked) {
    if (!copy->is_open) return;
    if (logs_tries()) copy->held = pool_->guard().time_for_others(copy->server, copy->opened_at);
    if (!checked.answered()) return distrusted(*copy, checked);
    copy->operation->is_canceled ? send(*copy->operation) : transmit(copy);
  });
}

// Several copies may wait for their connections. Unless copies are cheap, the first one wins.
void Delivery::transmit(const SharedCopy& copy) {
  Operation& operation = *copy->operation;
  copy->is_sent = true;
  if (!operation.is_short() || !may_repeat(operation)) drop_unsent(operation);
  if (operation.effect == Effect::kWrites) copy->id = ids_.id_of(operation.sequence);
  const bool is_sequential = operation.effect == Effect::kReads &&
                             operation.options.consistency == Consistency::kSequential;
  copy->seen = is_sequential || ids_.tell_seen() ? seen_ : 0;
  rpc::CallChannel& channel = pool_->channel(copy->server);
  copy->is_large = options_.is_large;
  operation.send(channel, copy, [this, &sent = *copy](const auto& outcome, const auto& answer) {
    take_outcome(sent, outcome, answer);
  });
  copy->xid = channel.last_xid();
}

// The latest copy does not count as a try of this server.
void Delivery::send_again(Operation& operation, ServerPool::Index server) {
  std::erase(operation.tried, server);
  operation.first_server = pool_->name(server);
  send(operation);
}

void Delivery::pause(Operation& operation) {
  Duration duration = kPauseMin;
  for (int i = 0; i < operation.pauses && duration < kPauseMax; ++i) duration = duration * 2;
  ++operation.pauses;
  const TimePoint until = timers_.now() + pool_->jittered(std::min(duration, kPauseMax));
  operation.timer = timers_.at(std::min(until, operation.deadline), [this, &operation] {
    operation.timer = 0;
    if (timers_.now() >= operation.deadline) {
      give_up(operation);
    } else if (awaits_budget(operation)) {
      pause(operation);
    } else {
      send(operation);
    }
  });
}

// A silent copy ends if no other one may be open beside it.
void Delivery::looked_at(Operation& operation) {
  for (const SharedCopy& copy : std::vector(operation.copies)) {
    if (!copy->is_silent) continue;
    if (copy->is_sent && !may_repeat(operation)) return copy_ended(*copy, withdraw(*copy), {});
    if (pool_->works(copy->server)) pool_->failed(copy->server);
  }
  if (operation.timer == 0) send(operation);
}

// ---- Ending ----

void Delivery::log_try(const OpenCopy& copy, const rpc::CallOutcome& outcome,
                       const Operation::Answer& answer) {
  const bool is_answered = outcome.answered();
  options_.tries->add(
      {.server = pool_->name(copy.server),
       .procedure = copy.operation->procedure_number,
       .opened_at = copy.opened_at,
       .ended_at = timers_.now(),
       .held = copy.held,
       .may_have_arrived = is_answered || outcome.kind == rpc::CallOutcome::Kind::kUnknown,
       .is_answered = is_answered,
       .was_silent = copy.is_silent,
       .status = is_answered ? answer.status : Status::unavailable(outcome.reason),
       .has_failed_condition = answer.has_failed_condition});
}

void Delivery::close_copy(OpenCopy& copy) {
  if (finder_) finder_->ended(copy.is_at_leader);
  copies_->close(copy);
}

rpc::CallOutcome Delivery::withdraw(const OpenCopy& copy) {
  if (!copy.is_sent)
    return pool_->guard().unchecked_within(copy.server, timers_.now() - copy.opened_at);
  const rpc::CallOutcome lost{rpc::CallOutcome::Kind::kUnknown,
                              pool_->name(copy.server) + ": no answer"};
  return pool_->channel(copy.server).withdraw(copy.xid).value_or(lost);
}

// They do not count as tries of their servers.
void Delivery::drop_unsent(Operation& operation) {
  for (std::size_t i = operation.copies.size(); i-- > 0;) {
    OpenCopy& copy = *operation.copies[i];
    if (copy.is_sent) continue;
    std::erase(operation.tried, copy.server);
    if (logs_tries()) log_try(copy, withdraw(copy));
    close_copy(copy);
  }
}

void Delivery::withdraw_all(Operation& operation) {
  while (!operation.copies.empty()) {
    const SharedCopy copy = operation.copies.back();
    rpc::CallOutcome outcome = withdraw(*copy);
    if (logs_tries()) log_try(*copy, outcome);
    close_copy(*copy);
    if (is_cut_short(*copy, outcome)) continue;
    operation.may_have_run |=
        operation.can_end_in_doubt() && outcome.kind == rpc::CallOutcome::Kind::kUnknown;
    std::erase_if(operation.reasons, [&](const auto& each) { return each.server == copy->server; });
    operation.reasons.insert(operation.reasons.begin(), {copy->server, std::move(outcome.reason)});
  }
}

void Delivery::end(Operation& operation, const Status& status) {
  withdraw_all(operation);
  listener_.ended(operation, status);
}

void Delivery::give_up(Operation& operation) {
  withdraw_all(operation);
  listener_.gave_up(operation);
}

// An expired write starts again with a new id if no copy can have been run. Over UDP the network
// may have made more copies than were sent here.
void Delivery::end_refused(Operation& operation) {
  const Status status = std::exchange(operation.refusal, {});
  if (status.code() != StatusCode::kExpired || operation.effect != Effect::kWrites)
    return end(operation, operation.may_have_run ? Status::unknown(status.reason()) : status);
  if (operation.may_have_run || target_.transport() == net::Transport::kUdp)
    return end(operation, status);
  ++operation.rounds;
  operation.tried.clear();
  listener_.expired(operation);
}

}  // namespace rkv::client
