#pragma once

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "etcd/gateway.h"
#include "sim/gateways/rkv_cluster.h"

namespace rkv::sim::gateways {

class Exchange;

// One rkv-etcd over all its starts: the product's Gateway in a simulated environment.
class GatewayProcess final : public env::Timers, public etcd::Environment {
 public:
  GatewayProcess(World& world, Clusters& clusters, int ordinal);
  ~GatewayProcess() override;
  GatewayProcess(const GatewayProcess&) = delete;
  GatewayProcess& operator=(const GatewayProcess&) = delete;

  // All that happens in the process is one of its timers. They wait during a pause.
  TimePoint now() const override { return world_.now(); }
  Id after(Duration delay, std::function<void()> task) override;
  void cancel(Id timer) override { timers_.erase(timer); }

  void pause(Duration duration) { paused_until_ = std::max(paused_until_, now() + duration); }
  // It dies, and starts again at once.
  void restart();
  void reload();
  // Checks that it has no memory, poll or file of a call.
  void expect_nothing_left();

  etcd::Gateway& gateway() { return *gateway_; }
  std::string token_of(const std::string& user) const;

  const int number;
  int starts = 0;
  int auth_version = 0;
  Clusters::Moment reloaded_at;
  etcd::MemoryBudget memory;
  std::vector<std::shared_ptr<Exchange>> exchanges;  // that are attached

 private:
  env::Timers& timers() override { return *this; }
  Logger& logger() override { return logger_; }
  std::unique_ptr<etcd::ClusterClient> make_client(const client::ClientOptions& options) override;
  std::unique_ptr<etcd::Worker> make_worker() override;
  Result<int> open_spool(const std::string& directory) override;
  Position revision_by_clock() override { return 0; }
  std::string random_secret() override { return "secret"; }
  bool is_password_of(const std::string& hash, const std::string& password) const override;

  void stop();
  void run_due();
  void tick();

  World& world_;
  Clusters& clusters_;
  NullLogger logger_;
  Metrics metrics_;
  etcd::AuthConfig auth_;
  std::map<Id, std::function<void()>> timers_;
  Id last_timer_ = 0;
  TimePoint paused_until_;
  std::deque<Id> due_;    // in their order, also after a pause
  std::set<int> spools_;  // all descriptors that it has had
  std::unique_ptr<etcd::Gateway> gateway_;
};

}  // namespace rkv::sim::gateways
