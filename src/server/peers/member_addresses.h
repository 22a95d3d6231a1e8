#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/log.h"
#include "base/replicas_config.h"
#include "base/time.h"
#include "os/net/address.h"
#include "os/net/event_loop.h"
#include "os/net/resolver.h"

namespace rkv::peers {

// The addresses of the hosts of the cluster's replicas. Only they may connect to the peer port.
// Names are looked up in the background: every 30 s, because a host may move, and when an unknown
// address connects.
class MemberAddresses {
 public:
  // The arguments passed by reference must outlive the object. `found` runs after each look-up.
  MemberAddresses(const std::vector<ReplicaAddress>& replicas, ReplicaId self, net::EventLoop& loop,
                  net::Resolver& resolver, Logger& logger, std::function<void()> found);
  ~MemberAddresses();
  MemberAddresses(const MemberAddresses&) = delete;
  MemberAddresses& operator=(const MemberAddresses&) = delete;

  // The replicas have changed.
  void set_replicas(const std::vector<ReplicaAddress>& replicas);

  // Whether it is the address of a member. If not, the names are looked up again, so the next
  // attempt may succeed.
  bool admits(const net::Address& address);
  // This replica's own address, to connect from to `to`: the other replicas refuse other addresses.
  // None if it is not known yet, or cannot reach `to`.
  std::optional<net::Address> source_for(const net::Address& to) const;

 private:
  void look_up();

  net::EventLoop& loop_;
  net::Resolver& resolver_;
  Logger& logger_;
  const ReplicaId self_;
  const std::function<void()> found_;
  std::string own_host_;
  std::set<std::string> hosts_;
  net::EventLoop::TimerId timer_ = 0;
  TimePoint looked_up_at_;
  // Callbacks of the resolver hold a weak pointer to it, so that none runs after the object is
  // gone.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace rkv::peers
