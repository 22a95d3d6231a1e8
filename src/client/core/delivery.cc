#include "client/core/delivery.h"

#include <kv.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "client/core/outcome.h"
#include "rpc/channel.h"

namespace rkv::client {
namespace {

// For one connection attempt: a server that takes longer is treated as down, so that others are
// tried.
constexpr Duration kConnectTimeoutMax = seconds(5);
// Pauses before an operation is sent again: the first one, and the longest one that doubling leads
// to. Each is shortened at random by up to half.
constexpr Duration kPauseMin = milliseconds(10);
constexpr Duration kPauseMax = milliseconds(500);
// Time for one answer if there are other servers to ask; doubled with each round through all
// servers.
constexpr Duration kAnswerTimeout = seconds(2);
constexpr int kAnswerTimeoutDoublingsMax = 8;
// A busy server is asked this many times before the next one is.
constexpr int kBusyInARowMax = 3;
// After this many connections have ended before an operation was sent, that is a failure.
constexpr int kMissedConnectionsMax = 3;

ServerPoolOptions pool_options(const ClientOptions& options) {
  ServerPoolOptions result;
  result.discover = options.discover;
  result.known = options.known;
  result.connect_timeout = std::min(kConnectTimeoutMax, options.timeout);
  return result;
}

std::string why_too_old(const Operation& operation, const std::string& server) {
  return server + (operation.needs_undo
                       ? " runs a release before 0.4.0: upgrade it"
                       : " runs an older version without watches and leases: upgrade it");
}

}  // namespace

Delivery::Delivery(net::EventLoop& loop, Target target, const ClientOptions& options,
                   const WriteIds& ids, Listener& listener)
    : loop_(loop), target_(std::move(target)), options_(options), ids_(ids), listener_(listener) {
  pool_.emplace(loop, target_, pool_options(options));
  if (options.prefers_leader) finder_.emplace(loop, *pool_);
}

void Delivery::close() {
  is_closing_ = true;
  pool_.reset();
  finder_.reset();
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

// A server without version 2 lacks CANCEL. It answers the copy when its wait is over.
void Delivery::cancel(Operation& operation) {
  operation.is_canceled = true;
  if (is_closing_ || !operation.sent || !operation.is_large) return;
  Call<Cancel>::send(pool_->channel(operation.sent->server), {operation.sent->xid},
                     {.is_large = true}, operation.deadline,
                     [](const rpc::CallOutcome& /*outcome*/, const NumberOutcome& /*ended*/) {});
}

void Delivery::send(Operation& operation) {
  if (operation.is_canceled) return listener_.ended(operation, Status::unavailable("canceled"));
  const std::optional<ServerPool::Index> server = choose_server(operation);
  const bool may_give_up =
      (!options_.retry_until_deadline || operation.is_for_one_replica || operation.is_too_new()) &&
      !operation.may_have_run && !operation.was_busy;
  // Every server that answers has said that the history is gone.
  const bool is_gone =
      !server && !operation.gone.ok() && !std::exchange(operation.was_unavailable, false);
  if (is_gone || (!server && (may_give_up || operation.is_refused_by_tls())) ||
      would_end_in_doubt(operation)) {
    listener_.gave_up(operation);
    return;
  }
  if (!server || net::EventLoop::read_clock() >= operation.deadline) {
    ++operation.rounds;
    operation.tried.clear();
    pause(operation);
    return;
  }
  operation.tried.push_back(*server);
  operation.is_at_leader = finder_ && operation.wants_leader() && finder_->sent(*server);
  send_if_trusted(operation, *server);
}

// A read goes out right behind the question for the cluster, which so costs no round trip. A write
// and a watch wait for its answer.
void Delivery::send_if_trusted(Operation& operation, ServerPool::Index server) {
  ClusterGuard& guard = pool_->guard();
  const TimePoint until = answer_deadline(operation);
  const bool is_tcp = target_.transport() == net::Transport::kTcp;
  if (guard.is_on() || (operation.options.wants_cluster && is_tcp)) guard.identify(server, until);
  const bool is_read = !operation.can_end_in_doubt() && operation.wait == Duration();
  if (guard.trusts(server) || (is_read && guard.cluster(server) == ClusterId())) {
    return send_to(operation, server, until);
  }
  guard.check(server, until, [this, &operation, server](const rpc::CallOutcome& checked) {
    if (!checked.answered()) return distrusted(operation, server, checked);
    operation.is_canceled ? send(operation)
                          : send_to(operation, server, answer_deadline(operation));
  });
}

void Delivery::send_to(Operation& operation, ServerPool::Index server, TimePoint until) {
  const OperationId id =
      operation.effect == Effect::kWrites ? ids_.id_of(operation.sequence) : OperationId{};
  const bool is_sequential = operation.effect == Effect::kReads &&
                             operation.options.consistency == Consistency::kSequential;
  const Position seen = is_sequential || ids_.tell_seen() ? seen_ : 0;
  rpc::CallChannel& channel = pool_->channel(server);
  operation.is_large =
      options_.is_large && (!channel.has_refused(KV_V2) || !operation.over_plain_bounds.ok());
  operation.send(
      channel, id, seen, until,
      [this, seen, &operation, server](const rpc::CallOutcome& outcome,
                                       const Operation::Answer& answer) {
        if (outcome.answered() && !operation.can_end_in_doubt() && !pool_->guard().trusts(server)) {
          return judge_answer(operation, server, answer);
        }
        // Redis has lost what this client has seen. It goes on from the store's
        // position, which may be lower: a former primary counts on its own.
        const bool is_loss =
            answer.status.code() == StatusCode::kRevisionGone && !operation.reads_history;
        if (is_loss && answer.position != 0 && seen == seen_) seen_ = answer.position;
        copy_ended(operation, server, outcome, answer);
      });
  if (operation.tag != 0) operation.sent = {server, channel.last_xid()};
}

// The answer counts only if its server turns out to be of the right cluster.
void Delivery::judge_answer(Operation& read, ServerPool::Index server,
                            const Operation::Answer& answer) {
  read.sent.reset();
  pool_->guard().check(server, answer_deadline(read),
                       [this, &read, server, answer](const rpc::CallOutcome& checked) {
                         checked.answered() ? copy_ended(read, server, checked, answer)
                                            : distrusted(read, server, checked);
                       });
}

void Delivery::distrusted(Operation& operation, ServerPool::Index server,
                          const rpc::CallOutcome& outcome) {
  if (!is_closing_ && pool_->guard().is_torn() && pool_->guard().cluster(server) != ClusterId()) {
    // Each other server would be refused for the same reason.
    operation.reasons.clear();
    operation.tried.clear();
    for (ServerPool::Index i = 0; i < pool_->size(); ++i) operation.tried.push_back(i);
  }
  copy_ended(operation, server, outcome, {});
}

// The latest copy does not count as a try of this server.
void Delivery::send_again(Operation& operation, ServerPool::Index server) {
  operation.tried.pop_back();
  operation.first_server = pool_->name(server);
  send(operation);
}

// True if a write cannot have been applied, every server has been tried, and a copy that is sent
// now would probably get no answer in time. Then the write ends, so that the caller knows that
// nothing happened. A change of the members counts as a write here.
bool Delivery::would_end_in_doubt(const Operation& operation) const {
  if (!operation.can_end_in_doubt() || operation.may_have_run || operation.rounds == 0) {
    return false;
  }
  const Duration least = std::min(kAnswerTimeout, (operation.deadline - operation.begun) / 4);
  return operation.deadline - net::EventLoop::read_clock() < least;
}

// Each server that has not been tried keeps its share of the time. If there is only one server, its
// answer is awaited until the deadline.
TimePoint Delivery::answer_deadline(const Operation& operation) const {
  const std::size_t servers = pool_->size();
  if (servers == 1) return operation.deadline;
  const TimePoint start = net::EventLoop::read_clock();
  const auto left = static_cast<std::int64_t>(servers - operation.tried.size() + 1);
  const Duration share = (operation.deadline - start) / left;
  if (operation.is_slow) return start + share;
  if (operation.wait != Duration())
    return std::min(operation.deadline, start + operation.wait + kAnswerTimeout);
  const int doublings = std::min(operation.rounds, kAnswerTimeoutDoublingsMax);
  const Duration longest = kAnswerTimeout * (std::int64_t{1} << doublings);
  // Every server has had its share. From now on a write gets more time: if it is cut off while a
  // server works on it, its outcome is in doubt.
  const bool has_shared = operation.rounds > 0 && operation.can_end_in_doubt();
  return start + std::min(has_shared ? operation.deadline - start : share, longest);
}

void Delivery::pause(Operation& operation) {
  Duration duration = kPauseMin;
  for (int i = 0; i < operation.pauses && duration < kPauseMax; ++i) duration = duration * 2;
  ++operation.pauses;
  const TimePoint until =
      net::EventLoop::read_clock() + pool_->jittered(std::min(duration, kPauseMax));
  operation.timer = loop_.add_timer(std::min(until, operation.deadline), [this, &operation] {
    operation.timer = 0;
    if (net::EventLoop::read_clock() >= operation.deadline) {
      listener_.gave_up(operation);
    } else {
      send(operation);
    }
  });
}

void Delivery::copy_ended(Operation& operation, ServerPool::Index server,
                          const rpc::CallOutcome& outcome, const Operation::Answer& answer) {
  if (is_closing_) {
    operation.may_have_run |= outcome.kind == rpc::CallOutcome::Kind::kUnknown;
    listener_.gave_up(operation);
    return;
  }
  operation.sent.reset();
  if (operation.is_canceled) return send(operation);
  if (operation.is_repeatable_change) {
    operation.may_have_run |= outcome.kind == rpc::CallOutcome::Kind::kUnknown ||
                              answer.status.code() == StatusCode::kUnknown;
  }
  if (finder_ && operation.wants_leader()) {
    finder_->ended(operation.is_at_leader);
    if (outcome.answered()) finder_->answered(server);
  }
  if (rpc::has_missed_connection(outcome) &&
      ++operation.missed_connections <= kMissedConnectionsMax) {
    return send_again(operation, server);
  }
  if (operation.is_large && outcome.error.re_status == RPC_PROGVERSMISMATCH) {
    return fall_back(operation, server);
  }
  const bool is_older = outcome.error.re_status == RPC_CANTDECODEARGS;
  if (!std::exchange(operation.is_for_older_server, false) && is_older &&
      operation.can_forgo_extension) {
    operation.is_for_older_server = true;
    return send_again(operation, server);
  }
  const bool lacks_features = (operation.needs_features || operation.needs_undo) &&
                              (is_older || outcome.error.re_status == RPC_PROCUNAVAIL);
  std::string reason = outcome.answered() ? answer.status.reason() : outcome.reason;
  if (lacks_features) reason = why_too_old(operation, pool_->name(server));
  std::erase_if(operation.reasons, [server](const auto& each) { return each.server == server; });
  if (!reason.empty()) {
    operation.reasons.push_back({server, std::move(reason), outcome.answered(),
                                 outcome.error.re_status == RPC_AUTHERROR,
                                 outcome.answered() ? answer.status.cause() : cause_of(outcome),
                                 lacks_features && operation.needs_undo});
  }
  if (lacks_features) {
    operation.answerer = {};
    send(operation);
  } else if (outcome.answered()) {
    answered(operation, server, answer);
  } else {
    not_answered(operation, server, outcome);
  }
}

// The server lacks version 2. A cluster with such a member has nothing over kPlainBounds.
void Delivery::fall_back(Operation& operation, ServerPool::Index server) {
  const Status& refusal = operation.over_plain_bounds;
  if (refusal.ok()) return send_again(operation, server);
  const std::string reason =
      refusal.reason() + " (" + pool_->name(server) + " runs a version before 0.3.0)";
  operation.answerer = {};
  listener_.ended(operation,
                  operation.may_have_run ? Status::unknown(reason) : refusal.with_reason(reason));
}

void Delivery::not_answered(Operation& operation, ServerPool::Index server,
                            const rpc::CallOutcome& outcome) {
  operation.was_busy = false;
  operation.busy_in_a_row = 0;
  operation.answerer = {};
  const bool in_doubt =
      operation.effect == Effect::kWrites && outcome.kind == rpc::CallOutcome::Kind::kUnknown;
  if (!in_doubt && !may_try_elsewhere(outcome, operation.effect)) {
    // The server refused the request itself, which says nothing about an earlier copy.
    const Status status = failure_of(outcome, operation.effect);
    listener_.ended(operation, operation.may_have_run ? Status::unknown(status.reason()) : status);
    return;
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
  if (net::EventLoop::read_clock() >= operation.deadline || !ids_.protect()) {
    listener_.gave_up(operation);
  } else {
    send(operation);
  }
}

void Delivery::answered(Operation& operation, ServerPool::Index server,
                        const Operation::Answer& answer) {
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
  if (operation.was_busy) {
    busy(operation, server);
    return;
  }
  operation.busy_in_a_row = 0;
  if (code == StatusCode::kUnavailable) {
    pool_->failed(server);
    send(operation);
    return;
  }
  pool_->served(server);
  if (operation.begun > forgot_at_) saw(answer.position);
  const bool is_write = operation.effect == Effect::kWrites;
  if (code == StatusCode::kUnknown) {
    operation.may_have_run |= is_write;
    is_write ? go_on_in_doubt(operation) : send(operation);
  } else if (code == StatusCode::kRevisionGone && operation.reads_history) {
    operation.gone = answer.status;
    send(operation);
  } else if (code == StatusCode::kNotFound && operation.is_for_one_replica) {
    std::erase_if(operation.reasons, [server](const auto& each) { return each.server == server; });
    operation.answerer = {};
    send(operation);
  } else if (code == StatusCode::kExpired && is_write) {
    expired(operation, answer.status);
  } else if (code == StatusCode::kDenied && operation.may_have_run) {
    // This answer applies to this copy only; an earlier one may have been run.
    listener_.ended(operation, Status::unknown(answer.status.reason()));
  } else {
    listener_.ended(operation, answer.status);
  }
}

void Delivery::busy(Operation& operation, ServerPool::Index server) {
  ++operation.busy_in_a_row;
  if (operation.busy_in_a_row < kBusyInARowMax || operation.is_of_first_server) {
    operation.tried.pop_back();
    operation.first_server = pool_->name(server);
  } else {
    operation.busy_in_a_row = 0;
  }
  pause(operation);
}

// This copy was not run. The operation starts again with a new id if no other copy can have been
// run. Over UDP the network may have made more copies than were sent here.
void Delivery::expired(Operation& operation, const Status& status) {
  if (operation.may_have_run || target_.transport() == net::Transport::kUdp) {
    listener_.ended(operation, status);
    return;
  }
  ++operation.rounds;
  operation.tried.clear();
  listener_.expired(operation);
}

}  // namespace rkv::client
