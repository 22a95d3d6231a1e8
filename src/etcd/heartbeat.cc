#include "etcd/heartbeat.h"

#include <utility>

#include "base/recent.h"

namespace rkv::etcd {
namespace {

// For the other kinds, a replica names the gateway by the address that its calls come from.
std::string specific_host_of(const net::Address& own) {
  const std::string host = own.host();
  return host == "0.0.0.0" || host == "::" ? "" : host;
}

}  // namespace

Heartbeat::Heartbeat(net::EventLoop& loop, Gateway& gateway, client::Target target,
                     const net::Address& own, Found found)
    : loop_(loop),
      gateway_(gateway),
      upstream_(gateway.upstream()),
      target_(std::move(target)),
      call_{specific_host_of(own), own.port()},
      found_(std::move(found)) {
  ask_for_replicas();
}

void Heartbeat::ask_for_replicas() {
  timer_.start(kGatewayCallInterval, [this] { ask_for_replicas(); });
  const auto on_answer = [this,
                          alive = std::weak_ptr(alive_)](const Result<client::ReplicaList>& list) {
    if (alive.expired() || !list.ok()) return;
    found_(list.value());
    tell(client::servers_of(list.value().replicas));
  };
  upstream_.call(Channel::kRenewals, client::AskReplicas(), on_answer, {kGatewayCallInterval});
  // The gateway's own server is told too, in case the addresses of the list do not work here.
  upstream_.call(Channel::kRenewals, call_, [](const auto& /*answer*/) {}, {kGatewayCallInterval});
  tell_news();
}

void Heartbeat::tell_news() {
  using News = client::ShareNotes::News;
  failures_.add_step(gateway_.counts().totals());
  if (failures_.mostly_fails()) share(News::kGatewayFails);
  const std::uint64_t sent = gateway_.snapshots_sent();
  if (std::exchange(snapshots_told_, sent) != sent) share(News::kBackup);
}

void Heartbeat::share(client::ShareNotes::News news) {
  const auto send = [&](client::AsyncClient& to) {
    to.call(client::ShareNotes{news, call_}, [](const auto& /*answer*/) {}, {kGatewayCallInterval});
  };
  send(own_server_);
  for (const auto& each : clients_) send(*each.second);
}

void Heartbeat::tell(const std::vector<client::Server>& servers) {
  auto former = std::exchange(clients_, {});
  for (const client::Server& server : servers) {
    std::unique_ptr<client::AsyncClient>& client = clients_[server.name()];
    if (client == nullptr) client = std::move(former[server.name()]);
    if (client == nullptr) {
      client = std::make_unique<client::AsyncClient>(
          loop_, target_.with_servers({server}),
          client::ClientOptions{.retry_until_deadline = false, .discover = false});
    }
    client->call(call_, [](const auto& /*answer*/) {}, {kGatewayCallInterval});
  }
}

}  // namespace rkv::etcd
