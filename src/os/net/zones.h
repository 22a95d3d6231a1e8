#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/env/timer.h"
#include "base/status.h"
#include "base/time.h"
#include "os/net/address.h"
#include "os/net/event_loop.h"
#include "os/net/loop_timers.h"
#include "os/net/network.h"
#include "os/net/resolver.h"

namespace rkv::net {

// How far a server trusts a caller of which it knows only the address. docs/security.txt says what
// each zone may do.
enum class Zone {
  kPublic,   // all other addresses
  kPrivate,  // private, link-local and shared addresses, and the subnets of this machine
  kTrusted,  // this machine, the hosts of the cluster, and those of --trust
};

// The value of --trust.
struct TrustList {
  // In the place of a host: the next hop of the IPv4 default route. In a container, that is the
  // address from which the Docker host calls.
  static constexpr std::string_view kRouter = "_router";

  std::vector<Network> networks;
  std::vector<std::string> names;

  // Reads NET|HOST,... An empty text is an empty list. kInvalid, with a reason that names the item.
  static Result<TrustList> parse(std::string_view text);
  // For a server that checks its callers in another way.
  static TrustList everybody() { return {{Network()}, {}}; }
};

// Tells the zone of an address. Interfaces come and go, and names move, so it looks at both again
// every 30 s and on request. For the loop's thread.
class Zones {
 public:
  static constexpr Duration kRefreshPause = seconds(1);  // at least, between two refreshes
  static constexpr Duration kWaitMax = seconds(2);       // of a caller of refresh()
  static constexpr std::size_t kWaitersMax = 256;
  // A name may appear while its look-up hangs, so a refresh starts another one beside that. Each
  // holds a thread of the resolver, and this many may be under way.
  static constexpr std::size_t kOvertakenMax = 8;

  // `changed` runs after the zone of some address has changed. The loop and the resolver must
  // outlive the object.
  Zones(TrustList trusted, EventLoop& loop, Resolver& resolver, std::function<void()> changed);
  Zones(const Zones&) = delete;
  Zones& operator=(const Zones&) = delete;

  // Replaces the hosts of the cluster: names or addresses.
  void set_cluster_hosts(const std::set<std::string>& hosts);
  // Letter case does not count.
  bool is_cluster_host(std::string_view name) const;

  Zone of(const Address& address) const {
    if (trusted_.contains(address)) return Zone::kTrusted;
    return private_.contains(address) ? Zone::kPrivate : Zone::kPublic;
  }

  // Call this when an address is refused, because a name may lead to it by now. `done` runs when
  // the look-ups have ended, or after kWaitMax. It runs at once if none is under way or too many
  // callers wait, and is dropped with the object.
  void refresh(std::move_only_function<void()> done = [] {});

 private:
  void look_again();
  void look_up(const std::string& name);
  void rebuild();
  void release_waiters();

  const TrustList given_;
  Resolver& resolver_;
  std::function<void()> changed_;
  std::set<std::string> cluster_hosts_;
  std::vector<Network> own_addresses_;  // of this machine, as the next one
  std::vector<Network> own_subnets_;
  NetworkSet trusted_;
  NetworkSet private_;
  // The names that are being looked up, each with the tag of its newest look-up.
  std::map<std::string, std::uint16_t> pending_names_;
  std::uint16_t last_tag_ = 0;
  std::size_t overtaken_count_ = 0;  // look-ups under way that are not the newest of their name
  std::vector<std::move_only_function<void()>> waiters_;
  TimePoint refreshed_at_ = kLongAgo;
  LoopTimers timers_;
  env::Timer refresh_timer_{timers_};
  env::Timer wait_timer_{timers_};
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();  // look-ups hold it weakly
};

}  // namespace rkv::net
