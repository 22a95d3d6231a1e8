#include "sim/joins/peer_links.h"

#include <algorithm>
#include <utility>

#include "sim/joins/replica_process.h"

namespace rkv::sim::joins {

bool PeerLinks::is_broken(Connection& connection) const {
  connection.is_broken |=
      connection.peer_alive.expired() || connection.peer->is_cut_off() || machine_.is_cut_off();
  return connection.is_broken;
}

Duration PeerLinks::delay_after(TimePoint& last) {
  const Duration mean = milliseconds(world_.chance(world_.weather.slowness / 10) ? 200 : 1);
  last = std::max(last, world_.now() + draw_exponential(world_.random, mean));
  return last - world_.now();
}

void PeerLinks::send(ReplicaId to, protocol::MessagePtr message, Done done) {
  const auto found = connections_.find(to);
  if (found == connections_.end()) {
    return machine_.after({}, [done = std::move(done)] {
      done.failed(env::SendFailure::kNotDelivered, "it is not connected");
    });
  }
  const ConnectionPtr connection = found->second;
  connection->calls[++calls_] = std::move(done);
  connection->is_broken |= world_.chance(world_.weather.loss / 100);
  if (is_broken(*connection)) return;
  const auto send_back = [this, alive = machine_.alive(), to, connection,
                          call = calls_](protocol::MessagePtr it) {
    if (!alive.expired()) answer(to, connection, call, std::move(it));
  };
  connection->peer->after(delay_after(connection->last_request),
                          [peer = connection->peer, from = cluster_.self, start = cluster_.start,
                           message = std::move(message), send_back] {
                            peer->replica()->peer_request(from, start, message, send_back);
                          });
}

void PeerLinks::answer(ReplicaId from, const ConnectionPtr& connection, std::uint64_t call,
                       protocol::MessagePtr message) {
  if (is_broken(*connection)) return;
  machine_.after(delay_after(connection->last_answer),
                 [this, from, connection, call, message = std::move(message)] {
                   const auto waiting = connection->calls.extract(call);
                   if (waiting.empty()) return;
                   ++arrivals_[from];
                   if (message != nullptr) return waiting.mapped().answered(message);
                   waiting.mapped().failed(env::SendFailure::kNotDelivered, "it refuses");
                 });
}

// Any other process at an address would refuse the envelope.
Machine* PeerLinks::find(const ReplicaAddress& member) {
  for (const Address address : machine_.look_up(member.host)) {
    Machine* const peer = world_.running_at(address);
    if (peer == nullptr || peer->replica() == nullptr || peer->is_cut_off()) continue;
    if (peer->cluster() == cluster_.id && peer->directory()->id == member.id) return peer;
  }
  return nullptr;
}

void PeerLinks::renew(Gate& gate) {
  for (const auto& [id, connection] : std::map(connections_)) {
    if (!is_broken(*connection) && cluster_.find(id) != nullptr) continue;
    connections_.erase(id);
    gate.disconnected(id, "it is not connected");
    for (const auto& [call, done] : std::exchange(connection->calls, {})) {
      done.failed(env::SendFailure::kUnknown, "the connection has ended");
    }
  }
  for (const ReplicaAddress& member : cluster_.peers()) {
    if (machine_.is_cut_off() || connections_.contains(member.id)) continue;
    Machine* const peer = find(member);
    if (peer == nullptr) continue;
    const ConnectionPtr connection = connections_[member.id] = std::make_shared<Connection>();
    connection->peer = peer;
    connection->peer_alive = peer->alive();
    gate.connected(member.id);
  }
}

}  // namespace rkv::sim::joins
