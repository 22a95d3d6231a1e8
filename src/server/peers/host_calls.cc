#include "server/peers/host_calls.h"

#include <algorithm>
#include <utility>

#include "base/replicas_config.h"
#include "os/net/last_addresses.h"

namespace rkv::peers {

HostCalls::HostCalls(const std::vector<net::HostPort>& names, rpc::ChannelOptions options,
                     TimePoint deadline, net::EventLoop& loop, net::Resolver& resolver, Found found)
    : names_(names),
      options_(std::move(options)),
      loop_(loop),
      resolver_(resolver),
      found_(std::move(found)),
      is_taken_(names.size()) {
  for (std::size_t i = 0; i < names_.size(); ++i) {
    resolver_.resolve(names_[i].host, names_[i].port,
                      [this, alive = std::weak_ptr(alive_), i](const auto& addresses) {
                        if (!alive.expired()) take(i, addresses);
                      });
  }
  timer_ = loop_.add_timer(deadline, [this] {
    timer_ = 0;
    for (std::size_t i = 0; i < names_.size(); ++i) {
      take(i, Status::unavailable("the name server has not answered in time"));
    }
  });
}

HostCalls::~HostCalls() { loop_.cancel_timer(timer_); }

bool HostCalls::is_complete() const { return !std::ranges::contains(is_taken_, false); }

// A name with one address of each family is a single host, which may listen at only one of them.
void HostCalls::take(std::size_t name, const Result<std::vector<net::Address>>& addresses) {
  if (is_taken_[name]) return;
  is_taken_[name] = true;
  const auto& [host, port] = names_[name];
  const std::string text = port == kDefaultClientPort ? host : net::join_host_port(host, port);
  const std::size_t first = hosts_.size();
  const auto add = [&, &place = names_[name]](std::string shown, std::vector<net::Address> own) {
    rpc::ChannelOptions options = options_;
    options.addresses = std::move(own);
    hosts_.push_back({std::move(shown), Status(),
                      std::make_unique<rpc::Channel>(loop_, resolver_, no_log_, place.host,
                                                     place.port, options)});
  };
  if (!addresses.ok()) {
    hosts_.push_back({text, addresses.status(), nullptr});
  } else if (first + addresses.value().size() > kHostsMax) {
    const std::string limit = std::to_string(kHostsMax);
    hosts_.push_back(
        {text, Status::unavailable("--join has over " + limit + " addresses"), nullptr});
  } else if (net::servers_among(addresses.value()) == 1) {
    add(text, addresses.value());
  } else {
    for (const net::Address& address : addresses.value()) {
      add(text + " (" + address.host() + ")", {address});
    }
  }
  for (std::size_t number = first; number < hosts_.size(); ++number) found_(number);
}

}  // namespace rkv::peers
