#include "etcd/upstream/upstream.h"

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
constexpr Duration kShortStatusInterval = milliseconds(100);
// Streams end after this many attempts without a leader: 3 to 4 s after its loss, as in etcd.
constexpr std::uint64_t kLeaderlessAttemptsMax = 2;
constexpr std::string_view kOtherId = "it has another id";
constexpr std::string_view kLowerRevisions = "it has lower revisions";

bool is_of_same_process(const client::ReplicaStatus& first, const client::ReplicaStatus& later) {
  return first.cluster == later.cluster && first.replica == later.replica &&
         first.incarnation == later.incarnation && first.uptime <= later.uptime;
}

// kInvalid has another meaning for an attempt.
Status failed_attempt(const Status& status) {
  return status.code() == StatusCode::kDenied ? status : Status::unavailable(status.reason());
}

}  // namespace

// A watch may have two polls. At a replica before 0.3.0, a canceled one stays for some seconds.
Upstream::Upstream(net::EventLoop& loop, Logger& logger, const client::Target& target,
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

Upstream::~Upstream() {
  is_closing_ = true;
  loop_.cancel_timer(timer_);
}

Position Upstream::seen() const {
  return std::max({calls_.seen(), ranges_.seen(), watches_.seen(), renewals_.seen()});
}

void Upstream::fill(pb::ResponseHeader& head, Position revision) const {
  head.set_cluster_id(head_.cluster_id());
  head.set_member_id(head_.member_id());
  head.set_revision(static_cast<std::int64_t>(revision));
  head.set_raft_term(head_.raft_term());
}

bool Upstream::check(const Mark& mark, const client::Outcome& outcome, bool is_present) {
  if (is_closing_ || mark.generation != generation_) return false;
  if (is_present) leaderless_attempts_ = 0;
  if (outcome.cluster != ClusterId() && outcome.cluster != cluster_) {
    begin_generation(outcome.cluster, outcome.position, kOtherId);
  } else if (is_present && outcome.position < mark.seen) {
    begin_generation(cluster_, outcome.position, kLowerRevisions);
  }
  return true;
}

// A replica of another cluster that has no leader may be left over from a former one.
bool Upstream::check(const Mark& mark, const client::ReplicaStatus& status) {
  if (is_closing_ || mark.generation != generation_ || !status.paxos) return false;
  if (cluster_ == ClusterId()) take_id(status.cluster);
  if (status.cluster != cluster_) {
    if (status.leader == ReplicaId()) return false;
    begin_generation(status.cluster, status.applied, kOtherId);
  }
  head_.set_raft_term(std::max<std::uint64_t>(head_.raft_term(), status.paxos->ballot.round));
  renewals_.saw(status.applied);
  return true;
}

void Upstream::take_id(const ClusterId& cluster) {
  cluster_ = cluster;
  const auto* const id = reinterpret_cast<const char*>(cluster.bytes.data());
  head_.set_cluster_id(XdrReader({id, cluster.bytes.size()}).read_uint64() | 1U);
  head_.set_raft_term(1);
}

// Patroni refuses a lower term under the same id, so only another id begins the terms anew.
void Upstream::begin_generation(const ClusterId& cluster, Position revision,
                                std::string_view sign) {
  logger_.warning("another cluster answers now ({}): all watches are canceled as compacted", sign);
  ++generation_;
  seen_formerly_ = std::max(seen_formerly_, seen());
  for (client::AsyncClient* const each : {&calls_, &ranges_, &watches_, &renewals_}) {
    each->forget_seen();
  }
  renewals_.saw(revision);
  if (cluster != cluster_) take_id(cluster);
  compacted_ = 0;
  rest_counts_.clear();
  last_status_.reset();
  is_ready_ = is_ready_ && revision > 0;
  for (Observer* const observer : observers_) observer->on_new_cluster();
  if (timer_ == 0) return;
  loop_.cancel_timer(timer_);
  ask();
}

void Upstream::miss_leader() {
  if (++leaderless_attempts_ < kLeaderlessAttemptsMax) return;
  for (Observer* const observer : observers_) observer->on_no_leader();
}

// While the gateway itself is shut out, its clients should go on to another one.
Error Upstream::error_for(const Status& status) {
  const Error error =
      is_shut_out_ && status.code() == StatusCode::kDenied ? kNoLeader : error_of(status);
  const bool is_trouble = error.code == Code::kUnavailable || error.code == Code::kInternal ||
                          error.code == Code::kResourceExhausted || error == kNoPermission ||
                          error == kTooLarge;
  if (is_trouble) warn("a call to rkv has failed: " + status.to_string());
  return error;
}

void Upstream::warn(const std::string& line) {
  if (is_closing_) return;
  if (const auto due = warnings_.take(line, loop_.now())) logger_.warning("{}", *due);
}

void Upstream::note_denial(const std::string& host, const std::string& line) {
  ++denials_;
  if (denied_hosts_.take(host, loop_.now())) logger_.warning("denied: {}", line);
}

void Upstream::announce_new_rules() {
  for (Observer* const observer : observers_) observer->on_new_rules();
}

void Upstream::take_revision() {
  if (std::exchange(is_taking_revision_, true)) return;
  calls_.call(client::TryHealth{true},
              [this](const auto& /*outcome*/) { is_taking_revision_ = false; });
}

void Upstream::saw_compaction(Position revision) { compacted_ = std::max(compacted_, revision); }

void Upstream::ask() {
  timer_ = 0;
  renewals_.call(client::AskStatus(),
                 [this, begun = mark()](const auto& answer) { take_status(begun, answer); },
                 {kStatusTimeout});
}

void Upstream::take_status(const Mark& mark, const Result<client::ReplicaStatus>& answer) {
  if (is_closing_) return;
  if (!answer.ok()) {
    if (answer.status().code() != StatusCode::kBusy) miss_leader();
    return end_attempt(failed_attempt(answer.status()));
  }
  const client::ReplicaStatus& status = answer.value();
  if (!status.paxos) {
    return end_attempt(Status::invalid("the cluster has replication " +
                                       printable(status.replication) + ", but paxos is needed"));
  }
  if (mark.generation != generation_) return ask();
  if (!check(mark, status)) return try_read(mark, status);
  head_.set_member_id(status.replica.value);
  check_history(status);
  const bool knows_leader = status.leader != ReplicaId();
  if (knows_leader) leaderless_attempts_ = 0;
  const bool is_behind = mark.generation == generation_ && status.applied < mark.seen;
  const bool has_revision = status.applied > 0;
  const bool needs_read = is_ready_ ? !knows_leader || is_behind : !knows_leader && !has_revision;
  if (needs_read) return try_read(mark, status);
  if (is_ready_ || has_written_) {
    has_written_ = false;
    is_ready_ = is_ready_ || has_revision;
    return end_attempt(is_ready_ ? Status() : Status::unavailable("it has applied no write yet"));
  }
  calls_.call(client::TryHealth{true},
              [this, has_revision](const auto& trial) { take_first_write(trial, has_revision); },
              {kStatusTimeout});
}

// One replica may be cut off, or lag. A linearizable read goes on to the others, and the replica
// that serves it has caught up.
void Upstream::try_read(const Mark& mark, const client::ReplicaStatus& status) {
  const auto take = [this, mark, status](const Result<client::HealthTrial>& read) {
    if (is_closing_) return;
    if (!read.ok()) {
      const bool is_unavailable = read.status().code() == StatusCode::kUnavailable;
      if (is_unavailable && status.leader == ReplicaId()) miss_leader();
      return end_attempt(is_ready_ ? Status() : failed_attempt(read.status()));
    }
    leaderless_attempts_ = 0;
    if (!is_ready_) {
      return read.value().was_made ? ask() : end_attempt(Status::unavailable("it has no leader"));
    }
    const bool is_there = read.value().was_made && read.value().server == status.server;
    is_there&& status.applied < mark.seen ? ask_after_read(mark, status) : end_attempt({});
  };
  renewals_.call(client::TryHealth(), take, {kStatusTimeout});
}

void Upstream::ask_after_read(const Mark& mark, const client::ReplicaStatus& before) {
  const auto take = [this, mark, before](const Result<client::ReplicaStatus>& after) {
    if (is_closing_) return;
    if (mark.generation == generation_ && after.ok() && is_of_same_process(before, after.value()) &&
        after.value().applied < mark.seen) {
      begin_generation(before.cluster, after.value().applied, kLowerRevisions);
    }
    end_attempt({});
  };
  renewals_.call(client::AskStatus(), take, {kStatusTimeout});
}

// The answer has no revision, so the status is asked again.
void Upstream::take_first_write(const Result<client::HealthTrial>& trial, bool has_revision) {
  if (is_closing_) return;
  has_written_ = trial.ok();
  if (has_written_) return ask();
  // A cluster with a full disk must serve reads and deletes.
  is_ready_ = has_revision && seen() > 0;
  end_attempt(is_ready_ ? Status() : failed_attempt(trial.status()));
}

// A history is empty after a start too, but only until the next write.
void Upstream::check_history(const client::ReplicaStatus& status) {
  const std::optional<client::ReplicaStatus> last = std::exchange(last_status_, status);
  const bool has_gone_on =
      last && is_of_same_process(*last, status) && last->applied < status.applied;
  if (!has_gone_on || counter_of(status, "history_oldest").value_or(0) <= status.applied) return;
  const std::string line = fmt::format(
      "replica {} keeps no history, so watches and long ranges fail: raise its --history-mb",
      status.replica.value);
  if (const auto due = warnings_.take(line, loop_.now())) logger_.error("{}", *due);
}

void Upstream::end_attempt(const Status& status) {
  is_shut_out_ = status.code() == StatusCode::kDenied;
  const bool is_settled = (is_ready_ && has_leader()) || is_shut_out_;
  timer_ = loop_.add_timer(loop_.now() + (is_settled ? kStatusInterval : kShortStatusInterval),
                           [this] { ask(); });
  on_tried_(status);
}

}  // namespace rkv::etcd
