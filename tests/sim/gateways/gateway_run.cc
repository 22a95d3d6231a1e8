#include "sim/gateways/gateway_run.h"

#include <memory>
#include <utility>
#include <vector>

#include "sim/gateways/etcd_client.h"

namespace rkv::sim::gateways {
namespace {

// Longer than the last fault, a gateway's patience with a reader, and the shared leases together.
constexpr Duration kSettlingTime = seconds(90);
constexpr Duration kStepTime = seconds(2);  // shorter than a long poll

class GatewayRun {
 public:
  explicit GatewayRun(World& world) : world_(world) {
    for (int i = world.between(2, 3); i > 0; --i)
      site_.gateways.emplace_back(world, site_.clusters, i);
    add(make_key_client(site_), world.one_of({100, 300, 1500}));
    for (const char* const user : {"root", "app", "guest"}) {
      add(make_watch_client(site_, user), world.one_of({300, 1500}));
    }
    add(make_lease_client(site_), 1000);
    for (const bool is_election : {false, true}) {
      add(make_lock_client(site_, is_election), world.one_of({400, 2000}));
    }
    add(make_observer_client(site_), 1000);
    add(make_backup_client(site_), 10'000);
    if (world.has_users) add(make_login_client(site_), 2000);
  }

  void run() {
    const TimePoint end = world_.now() + seconds(world_.between(5, 40));
    while (world_.now() < end) {
      world_.run_for(world_.up_to(seconds(2)));
      make_fault();
    }
    world_.is_calm = true;
    world_.run_for(kSettlingTime);
    for (const auto& each : clients_) each->ask_last();
    world_.run_for(seconds(6));
    for (const auto& each : clients_) each->leave();
    world_.run_for(kStepTime);
    expect_nothing_left();
    for (GatewayProcess& gateway : site_.gateways) {
      for (const auto& each : clients_) each->behave_well(gateway);
    }
    world_.run_for(kStepTime * 2);
    for (const auto& each : clients_) each->expect_all_answered();
  }

 private:
  void add(std::unique_ptr<EtcdClient> client, int pause_max_ms) {
    clients_.emplace_back(std::move(client))->act_every(milliseconds(pause_max_ms));
  }

  void make_fault() {
    GatewayProcess& gateway = site_.any_gateway();
    RkvCluster& cluster = site_.clusters.present();
    const Duration duration = world_.up_to(seconds(world_.one_of({1, 4, 20})));
    const auto happens = [&](double share, const char* name) {
      if (!world_.chance(share)) return false;
      world_.count(name);
      world_.scheduler.trace("FAULT {}: gateway {}, {} ms", name, gateway.number, duration.ms());
      return true;
    };
    if (happens(0.5, "lags")) cluster.hold_back(world_.between(1, 2), duration / 8);
    if (happens(0.2, "reloads")) gateway.reload();
    if (happens(pause_share_, "pauses")) gateway.pause(duration);
    if (happens(death_share_, "deaths")) gateway.restart();
    if (happens(outage_share_, "outages")) cluster.lose_majority(duration);
    if (happens(new_cluster_share_, "new clusters")) site_.clusters.replace();
  }

  void expect_nothing_left() {
    for (GatewayProcess& gateway : site_.gateways) gateway.expect_nothing_left();
    for (int i = 0; i < RkvCluster::kReplicas; ++i) {
      const std::uint64_t polls = site_.clusters.present().manager(i).counters().watches;
      world_.expect(polls == 0, "no poll is left", "replica {} has {}", i + 1, polls);
    }
    for (const auto& each : clients_) each->expect_nothing_left();
  }

  World& world_;
  const double pause_share_ = world_.one_of({0.0, 0.2});
  const double death_share_ = world_.one_of({0.0, 0.0, 0.1});
  const double outage_share_ = world_.one_of({0.0, 0.1});
  const double new_cluster_share_ = world_.one_of({0.0, 0.0, 0.0, 0.1});
  Site site_{world_};
  std::vector<std::unique_ptr<EtcdClient>> clients_;
};

}  // namespace

Findings run_gateways(std::uint64_t seed, bool wants_transcript) {
  World world(seed);
  world.scheduler.set_transcript(wants_transcript);
  GatewayRun(world).run();
  world.findings.trace_hash = world.scheduler.trace_hash();
  return world.findings;
}

}  // namespace rkv::sim::gateways
