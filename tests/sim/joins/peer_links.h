#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "model/cluster/cluster.h"
#include "sim/gate.h"
#include "sim/joins/machine.h"

namespace rkv::sim::joins {

// The connections of one process to the other members. It finds them by their names, so a number
// may be at any host. A connection keeps the order of its messages, and breaks if it loses one.
class PeerLinks final : public Network::Transport {
 public:
  // All arguments must outlive the object.
  PeerLinks(World& world, Machine& machine, const Cluster& cluster)
      : world_(world), machine_(machine), cluster_(cluster) {}

  void send(ReplicaId to, protocol::MessagePtr message, Done done) override;
  // Closes broken connections, opens missing ones, and tells the gate.
  void renew(Gate& gate);
  std::uint64_t& arrivals_from(ReplicaId peer) { return arrivals_[peer]; }

 private:
  struct Connection {
    Machine* peer = nullptr;
    std::weak_ptr<bool> peer_alive;
    bool is_broken = false;
    std::map<std::uint64_t, Done> calls;
    TimePoint last_request;  // the times of arrival
    TimePoint last_answer;
  };
  using ConnectionPtr = std::shared_ptr<Connection>;

  bool is_broken(Connection& connection) const;
  Duration delay_after(TimePoint& last);
  void answer(ReplicaId from, const ConnectionPtr& connection, std::uint64_t call,
              protocol::MessagePtr message);
  Machine* find(const ReplicaAddress& member);

  World& world_;
  Machine& machine_;
  const Cluster& cluster_;
  std::map<ReplicaId, ConnectionPtr> connections_;
  std::map<ReplicaId, std::uint64_t> arrivals_;
  std::uint64_t calls_ = 0;
};

}  // namespace rkv::sim::joins
