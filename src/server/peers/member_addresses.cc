#include "server/peers/member_addresses.h"

#include <algorithm>
#include <utility>

namespace rkv::peers {
namespace {

constexpr Duration kLookUpInterval = seconds(30);
constexpr Duration kLookUpPause = seconds(1);  // at least, between two look-ups

std::string host_of(const std::vector<ReplicaAddress>& replicas, ReplicaId id) {
  const auto found = std::find_if(replicas.begin(), replicas.end(),
                                  [id](const ReplicaAddress& each) { return each.id == id; });
  return found == replicas.end() ? std::string() : found->host;
}

}  // namespace

MemberAddresses::MemberAddresses(const std::vector<ReplicaAddress>& replicas, ReplicaId self,
                                 net::EventLoop& loop, net::Resolver& resolver, Logger& logger)
    : loop_(loop), resolver_(resolver), logger_(logger), self_(self) {
  set_replicas(replicas);
}

void MemberAddresses::set_replicas(const std::vector<ReplicaAddress>& replicas) {
  own_host_ = host_of(replicas, self_);
  const auto before = std::exchange(hosts_, {});
  for (const ReplicaAddress& replica : replicas) {
    const Result<net::Address> numeric = net::Address::parse(replica.host, 0);
    std::set<std::string>& addresses = hosts_[replica.host];
    const auto known = before.find(replica.host);
    if (known != before.end()) addresses = known->second;
    if (numeric.ok()) addresses.insert(numeric.value().host());
  }
  look_up();
}

MemberAddresses::~MemberAddresses() { loop_.cancel_timer(timer_); }

bool MemberAddresses::admits(const net::Address& address) {
  const std::string host = address.host();
  if (std::any_of(hosts_.begin(), hosts_.end(),
                  [&host](const auto& known) { return known.second.contains(host); })) {
    return true;
  }
  if (loop_.now() >= looked_up_at_ + kLookUpPause) look_up();
  return false;
}

// A loopback address is used only to connect to loopback addresses, because other machines cannot
// answer it. Debian gives 127.0.1.1 to a machine's own name.
std::optional<net::Address> MemberAddresses::source_for(const net::Address& to) const {
  const auto own = hosts_.find(own_host_);
  if (own == hosts_.end()) return std::nullopt;
  for (const std::string& host : own->second) {
    const Result<net::Address> address = net::Address::parse(host, 0);
    if (address.ok() && address.value().family() == to.family() &&
        net::is_loopback(address.value()) == net::is_loopback(to)) {
      return address.value();
    }
  }
  return std::nullopt;
}

void MemberAddresses::look_up() {
  looked_up_at_ = loop_.now();
  loop_.cancel_timer(timer_);
  timer_ = loop_.add_timer(loop_.now() + kLookUpInterval, [this] { look_up(); });
  const std::weak_ptr<bool> alive = alive_;
  for (const auto& [host, addresses] : hosts_) {
    if (net::Address::parse(host, 0).ok()) continue;
    resolver_.resolve(host, 0, [this, alive, host = host](Result<std::vector<net::Address>> found) {
      if (alive.expired()) return;
      // If a look-up fails, the known addresses stay: a name server that is down must not lock
      // members out.
      if (!found.ok()) {
        logger_.info("peer port: {}", found.status().reason());
        return;
      }
      std::set<std::string>& known = hosts_[host];
      known.clear();
      for (const net::Address& address : found.value()) known.insert(address.host());
    });
  }
}

}  // namespace rkv::peers
