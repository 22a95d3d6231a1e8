#include "server/peers/failure_detector.h"

#include <algorithm>
#include <utility>

namespace rkv::peers {
namespace {

// The rest of a longer time between two checks was a pause of this replica.
constexpr Duration kCountedStepMax = FailureDetector::kCheckInterval * 3 / 2;
// One answer may double the reported round trip, and add this.
constexpr Duration kRoundTripStep = milliseconds(5);

}  // namespace

void FailureDetector::connected(ReplicaId peer) { peers_[peer].connection = Connection{running_}; }

Duration FailureDetector::running_time(TimePoint now) const {
  return now <= checked_at_ ? running_ : running_ + std::min(now - checked_at_, kCountedStepMax);
}

void FailureDetector::check(TimePoint now) {
  running_ = running_time(now);
  checked_at_ = now;
  if (running_ >= minute_ends_) shorten_timeouts();
  for (auto& [id, peer] : peers_) {
    if (!peer.connection) continue;
    const std::uint64_t bytes = links_.bytes_from(id);
    if (std::exchange(peer.bytes, bytes) == bytes) {
      judge_silence(id, peer);
    } else {
      end_silence(id, peer);
    }
  }
}

void FailureDetector::judge_silence(ReplicaId id, Peer& peer) {
  Connection& connection = *peer.connection;
  const Duration silence = running_ - connection.heard_at;
  links_.send_probe(id);
  if (silence >= peer.timeout) {
    if (!std::exchange(connection.is_timed_out, true)) links_.time_out(id, peer.timeout);
  } else if (silence >= kSuspicion && connection.round_trip && running_ >= quick_from_) {
    if (!std::exchange(connection.is_suspected, true)) links_.suspect(id, true);
  }
}

void FailureDetector::end_silence(ReplicaId id, Peer& peer) {
  Connection& connection = *peer.connection;
  const Duration began_at = std::exchange(connection.heard_at, running_);
  const Duration silence = running_ - began_at;
  connection.is_timed_out = false;
  if (std::exchange(connection.is_suspected, false)) links_.suspect(id, false);
  if (!connection.first_answer_at || began_at < *connection.first_answer_at) return;
  if (silence >= kSuspicion) quick_from_ = running_ + kMemory;
  raise_timeout(peer, silence);
}

void FailureDetector::answered(ReplicaId id, Duration sent_at, TimePoint now) {
  Peer& peer = peers_[id];
  if (!peer.connection) return;
  Connection& connection = *peer.connection;
  const Duration answered_at = running_time(now);
  if (!connection.first_answer_at) connection.first_answer_at = answered_at;
  if (sent_at < *connection.first_answer_at) return;
  const Duration round_trip = answered_at - sent_at;
  connection.round_trip =
      std::min(round_trip, connection.round_trip.value_or(round_trip) * 2 + kRoundTripStep);
  if (round_trip >= kQuickAnswer) quick_from_ = answered_at + kMemory;
  raise_timeout(peer, round_trip);
}

void FailureDetector::raise_timeout(Peer& peer, Duration delay) {
  peer.needed = std::clamp(delay * 2, peer.needed, kTimeoutMax);
  peer.timeout = std::max(peer.timeout, peer.needed);
}

void FailureDetector::shorten_timeouts() {
  minute_ends_ = running_ + kMemory;
  for (auto& [id, peer] : peers_) {
    peer.timeout = std::max(peer.timeout / 2, std::exchange(peer.needed, kTimeoutMin));
  }
}

Duration FailureDetector::timeout(ReplicaId peer) const {
  const auto found = peers_.find(peer);
  return found == peers_.end() ? kTimeoutMin : found->second.timeout;
}

std::optional<Duration> FailureDetector::round_trip(ReplicaId peer) const {
  const auto found = peers_.find(peer);
  if (found == peers_.end() || !found->second.connection) return std::nullopt;
  return found->second.connection->round_trip;
}

}  // namespace rkv::peers
