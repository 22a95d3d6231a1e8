#include "etcd/upstream/purge_run.h"

#include <etcd.pb.h>
#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "model/cluster/cluster.h"

namespace rkv::etcd {
namespace {

constexpr Duration kPurgePollPause = milliseconds(50);
// A replica that is up may be unavailable for a moment: the client has yet to learn its address.
constexpr Duration kPurgePatience = seconds(2);
constexpr Duration kPurgeWaitUsual = seconds(3);  // for a call without a deadline
constexpr Duration kPurgeWaitMax = seconds(600);

// Its callbacks own it.
class PurgeRun : public std::enable_shared_from_this<PurgeRun> {
 public:
  PurgeRun(UnaryCallPointer call, const kv::Purge& purge, Position revision)
      : call_(std::move(call)), purge_(purge) {
    upstream_.view().fill(*reply_.mutable_header(), revision);
  }

  void begin();

 private:
  void ask_all(const Result<client::ReplicaStatus>& status);
  void ask(client::Purge request);
  void ask_later(client::Purge request);
  void take(client::Purge request, const client::PurgeOutcome& outcome);
  void warn(const std::string& text) const;
  void answer();

  const UnaryCallPointer call_;
  const kv::Purge purge_;
  Upstream& upstream_ = call_->upstream;
  pb::HeaderResponse reply_;
  env::Timer deadline_{upstream_.timers()};
  std::size_t unfinished_ = 0;  // replicas
  TimePoint patient_until_;
  bool is_answered_ = false;
};

void PurgeRun::begin() {
  const TimePoint end = call_->transport().deadline;
  const Duration wait = end == kNever ? kPurgeWaitUsual : (end - upstream_.timers().now()) / 4 * 3;
  deadline_.start(std::clamp(wait, Duration(), kPurgeWaitMax), [this] {
    warn("is answered before all replicas have finished it");
    answer();
  });
  call_->ask(Channel::kCalls, client::AskStatus(),
             [self = shared_from_this()](const auto& status) { self->ask_all(status); });
}

void PurgeRun::ask_all(const Result<client::ReplicaStatus>& status) {
  if (call_->has_met_new_cluster()) return answer();
  if (!status.ok()) {
    warn("has removed nothing: " + status.status().to_string());
    return answer();
  }
  patient_until_ = upstream_.timers().now() + kPurgePatience;
  ++unfinished_;
  ask({{status.value().replica, status.value().server}, purge_});
  for (const client::PeerStatus& peer : status.value().peers) {
    if (!peer.up) {
      warn(fmt::format("leaves out {}, which is down", name_of(peer.id)));
      continue;
    }
    ++unfinished_;
    ask({{peer.id}, purge_});
  }
}

void PurgeRun::ask(client::Purge request) {
  auto done = [self = shared_from_this(), request](const client::PurgeOutcome& outcome) {
    self->take(request, outcome);
  };
  call_->ask(Channel::kCalls, std::move(request), std::move(done));
}

void PurgeRun::ask_later(client::Purge request) {
  upstream_.after(kPurgePollPause, [self = shared_from_this(), request = std::move(request)] {
    self->ask(request);
  });
}

void PurgeRun::take(client::Purge request, const client::PurgeOutcome& outcome) {
  if (outcome.status.code() == StatusCode::kUnavailable &&
      upstream_.timers().now() < patient_until_) {
    return ask_later(std::move(request));
  }
  if (!outcome.status.ok()) {
    warn(fmt::format("fails at {}: {}", name_of(request.replica.id), outcome.status.to_string()));
  }
  if (!outcome.status.ok() || outcome.is_done || is_answered_ || !call_->is_wanted()) {
    if (--unfinished_ == 0) answer();
    return;
  }
  request.replica.server = outcome.server;
  request.purge.position = outcome.revision;
  ask_later(std::move(request));
}

void PurgeRun::warn(const std::string& text) const {
  const bool is_compact = purge_.scope == kv::Purge::Scope::kHistory;
  upstream_.warn((is_compact ? "a physical Compact " : "a Defragment ") + text);
}

void PurgeRun::answer() {
  if (std::exchange(is_answered_, true)) return;
  deadline_.stop();
  call_->answer(reply_);
}

}  // namespace

void purge_and_answer(const UnaryCallPointer& call, const kv::Purge& purge, Position revision) {
  std::make_shared<PurgeRun>(call, purge, revision)->begin();
}

}  // namespace rkv::etcd
