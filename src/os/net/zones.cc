#include "os/net/zones.h"

#include <ifaddrs.h>
#include <netinet/in.h>

#include <algorithm>
#include <bit>
#include <fstream>
#include <limits>
#include <span>
#include <utility>

#include "base/bytes.h"
#include "base/host_name.h"
#include "base/plain_text.h"
#include "os/net/host_list.h"
#include "os/net/last_addresses.h"

namespace rkv::net {
namespace {

constexpr Duration kZonesRefreshInterval = seconds(30);
constexpr std::string_view kLoopbackNetworks = "127.0.0.0/8, ::1";
// RFC 1918, 6598, 3927, 4193 and 4291.
constexpr std::string_view kPrivateNetworks =
    "10.0.0.0/8, 172.16.0.0/12, 192.168.0.0/16, 100.64.0.0/10, 169.254.0.0/16, fc00::/7, fe80::/10";

Address address_in(const sockaddr* address, int family) {
  return family == AF_INET ? Address(address, sizeof(sockaddr_in))
                           : Address(address, sizeof(sockaddr_in6));
}

// The length of the prefix, as in Network.
unsigned bits_of_mask(const Address& mask) {
  const Network::Bytes bytes = Network::of(mask).bytes;
  unsigned host_bits = 0;
  for (const std::uint8_t byte : std::span(bytes).last(mask.family() == AF_INET ? 4 : 16)) {
    host_bits += static_cast<unsigned>(std::popcount(static_cast<std::uint8_t>(~byte)));
  }
  return Network::kAddressBits - host_bits;
}

// After a failure, both stay as they are.
void read_interfaces(std::vector<Network>& addresses, std::vector<Network>& subnets) {
  ifaddrs* first = nullptr;
  if (getifaddrs(&first) != 0) return;
  const std::unique_ptr<ifaddrs, decltype(&freeifaddrs)> owner(first, freeifaddrs);
  addresses.clear();
  subnets.clear();
  for (const ifaddrs* each = first; each != nullptr; each = each->ifa_next) {
    const int family = each->ifa_addr == nullptr ? AF_UNSPEC : each->ifa_addr->sa_family;
    if (family != AF_INET && family != AF_INET6) continue;
    const Address address = address_in(each->ifa_addr, family);
    addresses.push_back(Network::of(address));
    if (each->ifa_netmask == nullptr) continue;
    subnets.push_back(Network::of(address, bits_of_mask(address_in(each->ifa_netmask, family))));
  }
}

// A line of that file begins with the interface, the destination and the next hop.
std::vector<Address> default_routers() {
  std::vector<Address> routers;
  std::ifstream table("/proc/net/route");
  std::string interface;
  in_addr_t destination = 0;
  sockaddr_in router{};
  router.sin_family = AF_INET;
  while (table.ignore(std::numeric_limits<std::streamsize>::max(), '\n') >> interface >> std::hex >>
         destination >> router.sin_addr.s_addr) {
    if (destination != INADDR_ANY || router.sin_addr.s_addr == INADDR_ANY) continue;
    routers.emplace_back(reinterpret_cast<const sockaddr*>(&router), sizeof router);
  }
  return routers;
}

// Without a look-up.
std::vector<Address> known_addresses_of(const std::string& host) {
  if (host == TrustList::kRouter) return default_routers();
  const Result<Address> numeric = Address::parse(host, 0);
  return numeric.ok() ? std::vector{numeric.value()} : last_addresses(host, 0);
}

}  // namespace

Result<TrustList> TrustList::parse(std::string_view text) {
  TrustList list;
  if (text.empty()) return list;
  for (const std::string_view item : list_items(text)) {
    if (item.empty()) return Status::invalid("an item between the commas is empty");
    const Result<Network> network = Network::parse(item);
    if (network.ok()) {
      list.networks.push_back(network.value());
    } else if (check_host(item).ok()) {
      list.names.emplace_back(item);
    } else {
      return network.status();
    }
  }
  return list;
}

Zones::Zones(TrustList trusted, EventLoop& loop, Resolver& resolver, std::function<void()> changed)
    : given_(std::move(trusted)), resolver_(resolver), changed_([] {}), timers_(loop) {
  look_again();
  changed_ = std::move(changed);
}

void Zones::set_cluster_hosts(const std::set<std::string>& hosts) {
  if (std::exchange(cluster_hosts_, hosts) != hosts) look_again();
}

bool Zones::is_cluster_host(std::string_view name) const {
  return std::ranges::contains(cluster_hosts_, in_lower_case(name),
                               [](const std::string& host) { return in_lower_case(host); });
}

void Zones::refresh(std::move_only_function<void()> done) {
  if (timers_.now() >= refreshed_at_ + kRefreshPause) {
    look_again();
  } else if (!pending_names_.empty()) {
    // The look-ups under way may be older than the caller's name.
    refresh_timer_.stop();
    refresh_timer_.start(refreshed_at_ + kRefreshPause - timers_.now(), [this] { look_again(); });
  }
  if (pending_names_.empty() || waiters_.size() >= kWaitersMax) return done();
  if (waiters_.empty()) wait_timer_.start(kWaitMax, [this] { release_waiters(); });
  waiters_.push_back(std::move(done));
}

void Zones::look_again() {
  if (std::ranges::contains(given_.networks, Network())) return rebuild();  // all are trusted
  refreshed_at_ = timers_.now();
  refresh_timer_.start(kZonesRefreshInterval, [this] { look_again(); });
  read_interfaces(own_addresses_, own_subnets_);
  for (const std::string& name : given_.names) look_up(name);
  for (const std::string& host : cluster_hosts_) look_up(host);
  rebuild();
}

void Zones::look_up(const std::string& name) {
  if (name == TrustList::kRouter || Address::parse(name, 0).ok()) return;
  // The resolver merges look-ups of the same name and port, so the tag serves as the port.
  std::uint16_t tag = 0;
  if (pending_names_.contains(name)) {
    if (overtaken_count_ >= kOvertakenMax) return;
    ++overtaken_count_;
    tag = ++last_tag_;
  }
  pending_names_[name] = tag;
  resolver_.resolve(name, tag, [this, name, tag, alive = std::weak_ptr(alive_)](const auto&) {
    if (alive.expired()) return;
    const auto newest = pending_names_.find(name);
    if (newest != pending_names_.end() && newest->second == tag) {
      pending_names_.erase(newest);
    } else {
      --overtaken_count_;
    }
    rebuild();
    if (pending_names_.empty()) release_waiters();
  });
}

void Zones::rebuild() {
  std::vector<Network> trusted = TrustList::parse(kLoopbackNetworks).value().networks;
  trusted.append_range(given_.networks);
  trusted.append_range(own_addresses_);
  const auto add_host = [&trusted](const std::string& host) {
    for (const Address& each : known_addresses_of(host)) trusted.push_back(Network::of(each));
  };
  std::ranges::for_each(given_.names, add_host);
  std::ranges::for_each(cluster_hosts_, add_host);
  std::vector<Network> nearby = TrustList::parse(kPrivateNetworks).value().networks;
  nearby.append_range(own_subnets_);
  const NetworkSet old_trusted = std::exchange(trusted_, NetworkSet(std::move(trusted)));
  const NetworkSet old_private = std::exchange(private_, NetworkSet(std::move(nearby)));
  if (trusted_ != old_trusted || private_ != old_private) changed_();
}

void Zones::release_waiters() {
  wait_timer_.stop();
  for (auto& done : std::exchange(waiters_, {})) done();
}

}  // namespace rkv::net
