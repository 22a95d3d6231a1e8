#include "sim/gateways/etcd_client.h"

#include <algorithm>

namespace rkv::sim::gateways {

void EtcdClient::act_every(Duration pause_max) {
  world_.after(world_.up_to(pause_max), [this, pause_max] {
    if (world_.is_calm) return;
    act();
    act_every(pause_max);
  });
}

void EtcdClient::expect_all_answered() const {
  world_.expect(open_calls_ == 0, "each call ends", "{} have not", open_calls_);
}

ExchangePointer EtcdClient::open_exchange(const char* path, const Manner& manner,
                                          std::function<void(const std::string&)> on_reply,
                                          std::function<void(const Error&)> on_closed) {
  GatewayProcess& process = manner.at != nullptr ? *manner.at : site_.any_gateway();
  const auto exchange = std::make_shared<Exchange>(world_, process, path);
  process.exchanges.push_back(exchange);
  exchange->token = process.token_of(manner.user);
  exchange->needs_leader = world_.chance(0.2);
  exchange->is_json = world_.chance(0.1);
  exchange->on_reply = std::move(on_reply);
  ++open_calls_;
  exchange->on_closed = [this, path, was_calm = world_.is_calm,
                         on_closed = std::move(on_closed)](const Error& error) {
    --open_calls_;
    world_.expect(!was_calm || error.ok(), kServed, "{}: {}", path, error.text);
    on_closed(error);
  };
  return exchange;
}

void EtcdClient::misbehave(const ExchangePointer& exchange) {
  if (world_.fault(0.2)) exchange->deadline = world_.now() + world_.up_to(seconds(5));
  if (world_.fault(0.05)) give_up_after(world_.up_to(world_.latency * 5), exchange);
  if (world_.fault(0.02)) exchange->stop_reading(world_.up_to(seconds(3)));
  if (world_.fault(0.001)) exchange->stop_reading(kForEver);
}

void EtcdClient::give_up_after(Duration delay, const ExchangePointer& exchange) {
  world_.after(delay, [weak = std::weak_ptr(exchange)] {
    if (const ExchangePointer call = weak.lock()) call->give_up();
  });
}

bool EtcdClient::is_unknown(const Error& error) {
  return error == etcd::kTimedOut || error == etcd::kTooLate || error == etcd::kNewCluster ||
         error == kGivenUp || error == kConnectionLost;
}

void EtcdClient::expect_final_end(const Exchange& stream, const Error& error) {
  const bool may_end = error == kGivenUp || error == kConnectionLost ||
                       (error == etcd::kNoLeader && stream.needs_leader) || stream.came_too_early();
  world_.expect(may_end, kStreamGoesOn, "{}", error.text);
}

std::int64_t EtcdClient::some_revision() {
  const int back = world_.between(-2, world_.one_of({3, 20, 100}));
  return std::max<std::int64_t>(clusters_.now().revision - back, 1);
}

}  // namespace rkv::sim::gateways
