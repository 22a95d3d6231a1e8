#include "server/peers/member_addresses.h"

#include <algorithm>
#include <utility>

#include "os/net/last_addresses.h"

namespace rkv::peers {
namespace {

constexpr Duration kLookUpInterval = seconds(30);
constexpr Duration kLookUpPause = seconds(1);  // at least, between two look-ups

std::string host_of(const std::vector<ReplicaAddress>& replicas, ReplicaId id) {
  const auto found =
      std::ranges::find_if(replicas, [id](const ReplicaAddress& each) { return each.id == id; });
  return found == replicas.end() ? std::string() : found->host;
}

std::vector<net::Address> addresses_of_host(const std::string& host) {
  const Result<net::Address> numeric = net::Address::parse(host, 0);
  return numeric.ok() ? std::vector{numeric.value()} : net::last_addresses(host, 0);
}

}  // namespace

MemberAddresses::MemberAddresses(const std::vector<ReplicaAddress>& replicas, ReplicaId self,
                                 net::EventLoop& loop, net::Resolver& resolver, Logger& logger,
                                 std::function<void()> found)
    : loop_(loop), resolver_(resolver), logger_(logger), self_(self), found_(std::move(found)) {
  set_replicas(replicas);
}

void MemberAddresses::set_replicas(const std::vector<ReplicaAddress>& replicas) {
  own_host_ = host_of(replicas, self_);
  hosts_.clear();
  for (const ReplicaAddress& replica : replicas) hosts_.insert(replica.host);
  look_up();
}

MemberAddresses::~MemberAddresses() { loop_.cancel_timer(timer_); }

bool MemberAddresses::admits(const net::Address& address) {
  for (const std::string& host : hosts_) {
    if (std::ranges::contains(addresses_of_host(host), address.host(), &net::Address::host))
      return true;
  }
  if (loop_.now() >= looked_up_at_ + kLookUpPause) look_up();
  return false;
}

// A loopback address is used only to connect to loopback addresses, because other machines cannot
// answer it. Debian gives 127.0.1.1 to a machine's own name.
std::optional<net::Address> MemberAddresses::source_for(const net::Address& to) const {
  for (const net::Address& own : addresses_of_host(own_host_)) {
    if (own.family() == to.family() && net::is_loopback(own) == net::is_loopback(to)) return own;
  }
  return std::nullopt;
}

void MemberAddresses::look_up() {
  looked_up_at_ = loop_.now();
  loop_.cancel_timer(timer_);
  timer_ = loop_.add_timer(loop_.now() + kLookUpInterval, [this] { look_up(); });
  const std::weak_ptr<bool> alive = alive_;
  for (const std::string& host : hosts_) {
    if (net::Address::parse(host, 0).ok()) continue;
    resolver_.resolve(host, 0, [this, alive](const Result<std::vector<net::Address>>& found) {
      if (alive.expired()) return;
      if (found.ok()) return found_();
      logger_.info("peer port: {}", found.status().reason());
    });
  }
}

}  // namespace rkv::peers
