#pragma once

#include <functional>

#include "base/log.h"
#include "base/replicas_config.h"
#include "model/cluster/cluster.h"
#include "os/net/event_loop.h"
#include "os/net/resolver.h"
#include "rpc/channel.h"

namespace rkv::peers {

// Finds out whether a member answers at an address: its client port must name this cluster and that
// member, and the peer port must serve KV_PEER_PROG. Takes at most a few seconds. `options` are
// those of connections to peers. For the loop's thread.
class AddressProbe {
 public:
  // Everything passed by reference must outlive the object, except the address and the options.
  // `done` runs once, in a later turn or when the object is destroyed. It must not destroy it.
  AddressProbe(const Cluster& cluster, const ReplicaAddress& address, net::EventLoop& loop,
               net::Resolver& resolver, Logger& logger, const rpc::ChannelOptions& options,
               const rpc::ChannelTls& client_port_tls, std::function<void(bool answers)> done);

  bool is_done() const { return missing_ == 0; }

 private:
  void take(bool is_right);

  const std::function<void(bool answers)> done_;
  int missing_ = 2;  // answers
  bool is_right_ = true;
  rpc::Channel client_port_;
  rpc::Channel peer_port_;
};

}  // namespace rkv::peers
