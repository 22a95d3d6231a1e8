#include "etcd/backend.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "base/bytes.h"

namespace rkv::etcd {
namespace {

constexpr Duration kStatusTimeout = milliseconds(1500);
constexpr Duration kStatusInterval = seconds(1);
constexpr Duration kFirstStatusInterval = milliseconds(100);

// A write whose condition never holds.
client::Transaction void_write() {
  return {{client::Compare::exists(Backend::kAnyKey), client::Compare::absent(Backend::kAnyKey)},
          {client::Step::del(Backend::kAnyKey)},
          {}};
}

}  // namespace

// A canceled watch leaves its last poll behind for some seconds.
Backend::Backend(net::EventLoop& loop, Logger& logger, const std::vector<client::Server>& servers,
                 std::function<void(const Status&)> on_tried)
    : loop_(loop),
      logger_(logger),
      on_tried_(std::move(on_tried)),
      calls_(loop, servers),
      ranges_(loop, servers),
      watches_(loop, servers, {.operations_max = 3 * kWatchesMax}),
      renewals_(loop, servers) {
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

Error Backend::error_for(const Status& status) {
  const Error error = error_of(status);
  const bool is_trouble = error.code == Code::kUnavailable || error.code == Code::kInternal ||
                          error.code == Code::kResourceExhausted;
  if (!is_trouble || is_closing_) return error;
  if (const auto line = warnings_.take(status.to_string(), loop_.now())) {
    logger_.warning("a call to rkv has failed: {}", *line);
  }
  return error;
}

void Backend::take_revision() {
  if (std::exchange(is_taking_revision_, true)) return;
  calls_.transact(void_write(), [this](const auto& /*outcome*/) { is_taking_revision_ = false; });
}

void Backend::ask() {
  renewals_.status(false, [this](const auto& answer) { take_status(answer); }, {kStatusTimeout});
}

void Backend::take_status(const Result<client::ReplicaStatus>& answer) {
  if (is_closing_) return;
  if (!answer.ok()) return end_attempt(Status::unavailable(answer.status().reason()));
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
  if (is_ready_) return end_attempt({});
  calls_.transact(
      void_write(),
      [this, has_revision = status.applied > 0](const client::TransactOutcome& outcome) {
        if (is_closing_) return;
        // A cluster with a full disk must serve reads and deletes.
        is_ready_ = has_revision || outcome.status.ok();
        end_attempt(is_ready_ ? Status() : Status::unavailable(outcome.status.reason()));
      },
      {kStatusTimeout});
}

void Backend::end_attempt(const Status& status) {
  timer_ = loop_.add_timer(loop_.now() + (is_ready_ ? kStatusInterval : kFirstStatusInterval),
                           [this] { ask(); });
  on_tried_(status);
}

}  // namespace rkv::etcd
