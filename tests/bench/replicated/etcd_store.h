#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "rkv_store.h"
#include "store.h"

namespace rkv::bench {

// Servers that speak etcd's API. All kinds of them get the same client.
class EtcdApiStore : public Store {
 public:
  std::unique_ptr<StoreConnection> connect(Flusher& flusher, std::size_t replica,
                                           OperationSink& sink) override;
  std::unique_ptr<WatchConnection> watch(Flusher& flusher, std::size_t replica,
                                         const std::vector<std::string>& keys,
                                         EventSink& sink) override;
  std::uint16_t port(std::size_t replica) const override { return ports_[replica]; }

 protected:
  std::vector<std::uint16_t> ports_;  // for clients
  std::string version_;               // that the servers name, once leader() has run

 private:
  std::size_t find_leader() override;
};

// A cluster of etcd as it comes: a write is on disk before it is acknowledged, a read asks a
// majority (linearizable). Its log of errors alone is on.
class EtcdStore final : public EtcdApiStore {
 public:
  // Whether the program is on this machine.
  static bool installed();

  // `folder` exists and is empty.
  EtcdStore(const std::string& folder, std::size_t replicas);

  const char* name() const override { return "etcd"; }
  std::string peer_version() const override { return "etcd " + version_; }
};

// A cluster of rkvd under paxos, with an rkv-etcd before each replica. The gateways stand for the
// replicas.
class GatewayStore final : public EtcdApiStore {
 public:
  // `rkvd` and `gateway` are the programs, `folder` exists and is empty.
  GatewayStore(const std::string& rkvd, const std::string& gateway, const std::string& folder,
               std::size_t replicas, const std::vector<std::string>& rkvd_options = {});

  Store& cluster() { return cluster_; }
  const launch::Process& replica(std::size_t index) const override {
    return cluster_.replica(index);
  }
  const char* name() const override { return "rkv-etcd"; }
  double backend_cpu_seconds() const override { return cluster_.cpu_seconds(); }

 private:
  RkvStore cluster_;
};

}  // namespace rkv::bench
