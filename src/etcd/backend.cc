#include "etcd/backend.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "client/cluster_verdict.h"

namespace rkv::etcd {
namespace {

constexpr Duration kStatusTimeout = milliseconds(1500);
constexpr Duration kStatusInterval = seconds(1);
constexpr Duration kFirstStatusInterval = milliseconds(100);

// kInvalid has another meaning for an attempt.
Status failed_attempt(const Status& status) {
  return status.code() == StatusCode::kDenied ? status : Status::unavailable(status.reason());
}

}  // namespace

// A canceled watch leaves its last poll behind for some seconds.
Backend::Backend(net::EventLoop& loop, Logger& logger, const client::Target& target,
                 std::function<void(const Status&)> on_tried)
    : loop_(loop),
      logger_(logger),
      on_tried_(std::move(on_tried)),
      calls_(loop, target, {.prefers_leader = true}),
      ranges_(loop, target),
      watches_(loop, target, {.operations_max = 3 * kWatchesMax}),
      renewals_(loop, target) {
  ask();
}

Backend::~Backend() {
  is_closing_ = true;
  loop_.cancel_timer(timer_);
}

Position Backend::seen() const {
  return std::max({calls_.seen(), ranges_.seen(), watches_.seen(), renewals_.seen()});
}

void Backend::fill(pb::Head& head, Position revision) const {
  head.set_cluster_id(head_.cluster_id());
  head.set_member_id(head_.member_id());
  head.set_revision(static_cast<std::int64_t>(revision));
  head.set_raft_term(head_.raft_term());
}

// While the gateway itself is shut out, its clients should go on to another one.
Error Backend::error_for(const Status& status) {
  const Error error =
      is_shut_out_ && status.code() == StatusCode::kDenied ? kNoLeader : error_of(status);
  const bool is_trouble = error.code == Code::kUnavailable || error.code == Code::kInternal ||
                          error.code == Code::kResourceExhausted || error == kNoPermission;
  if (!is_trouble || is_closing_) return error;
  if (const auto line = warnings_.take(status.to_string(), loop_.now())) {
    logger_.warning("a call to rkv has failed: {}", *line);
  }
  return error;
}

void Backend::take_revision() {
  if (std::exchange(is_taking_revision_, true)) return;
  calls_.call(client::TryHealth{true},
              [this](const auto& /*outcome*/) { is_taking_revision_ = false; });
}

void Backend::saw_compaction(Position revision) { compacted_ = std::max(compacted_, revision); }

void Backend::ask() {
  renewals_.call(client::AskStatus(), [this](const auto& answer) { take_status(answer); },
                 {kStatusTimeout});
}

void Backend::take_status(const Result<client::ReplicaStatus>& answer) {
  if (is_closing_) return;
  if (!answer.ok()) return end_attempt(failed_attempt(answer.status()));
  const client::ReplicaStatus& status = answer.value();
  if (!status.paxos) {
    return end_attempt(Status::invalid("the cluster has replication " +
                                       printable(status.replication) + ", but paxos is needed"));
  }
  const auto* const id = reinterpret_cast<const char*>(status.cluster.bytes.data());
  const std::uint64_t cluster = XdrReader({id, status.cluster.bytes.size()}).read_uint64() | 1U;
  // A restored cluster has higher revisions. With lower ones, clients would miss changes.
  if (is_ready_ && cluster != head_.cluster_id() && status.applied < seen()) {
    return end_attempt(Status::invalid(
        "another cluster with lower revisions answers now: start rkv-etcd and its clients again"));
  }
  head_.set_cluster_id(cluster);
  head_.set_member_id(status.replica.value);
  head_.set_raft_term(std::max<std::uint64_t>(status.paxos->ballot.round, 1));
  renewals_.saw(status.applied);
  check_history(status);
  const bool has_revision = status.applied > 0;
  if (is_ready_ || has_written_) {
    has_written_ = false;
    is_ready_ = is_ready_ || has_revision;
    return end_attempt(is_ready_ ? Status() : Status::unavailable("it has applied no write yet"));
  }
  calls_.call(client::TryHealth{true},
              [this, has_revision](const auto& trial) { take_first_write(trial, has_revision); },
              {kStatusTimeout});
}

// The answer has no revision, so the status is asked again.
void Backend::take_first_write(const Result<client::HealthTrial>& trial, bool has_revision) {
  if (is_closing_) return;
  has_written_ = trial.ok();
  if (has_written_) return ask();
  // A cluster with a full disk must serve reads and deletes.
  is_ready_ = has_revision;
  end_attempt(is_ready_ ? Status() : failed_attempt(trial.status()));
}

// A history is empty after a start too, but only until the next write.
void Backend::check_history(const client::ReplicaStatus& status) {
  const std::optional<client::ReplicaStatus> last = std::exchange(last_status_, status);
  const bool has_gone_on = last && last->replica == status.replica &&
                           last->incarnation == status.incarnation &&
                           last->applied < status.applied;
  if (!has_gone_on || counter_of(status, "history_oldest").value_or(0) <= status.applied) return;
  const std::string line = fmt::format(
      "replica {} keeps no history, so watches and long ranges fail: raise its --history-mb",
      status.replica.value);
  if (const auto due = warnings_.take(line, loop_.now())) logger_.error("{}", *due);
}

void Backend::end_attempt(const Status& status) {
  is_shut_out_ = status.code() == StatusCode::kDenied;
  timer_ = loop_.add_timer(
      loop_.now() + (is_ready_ || is_shut_out_ ? kStatusInterval : kFirstStatusInterval),
      [this] { ask(); });
  on_tried_(status);
}

}  // namespace rkv::etcd
