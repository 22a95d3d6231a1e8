#include "systems.h"

#include <cstdlib>

#include "bench/fail.h"
#include "etcd_store.h"
#include "redis_store.h"
#include "rkv_store.h"
#include "table.h"
#include "zookeeper_store.h"

namespace rkv::bench {
namespace {

std::string new_cluster_folder(const std::string& parent, const std::string& name) {
  std::string folder = parent + "/" + name + "-XXXXXX";
  if (mkdtemp(folder.data()) == nullptr) fail_errno("cannot make a folder");
  return folder;
}

}  // namespace

bool is_installed(const std::string& system) {
  if (system == "etcd") return EtcdStore::installed();
  if (system == "zookeeper") return ZookeeperStore::installed();
  if (system == "redis") return RedisStore::installed();
  return true;
}

std::unique_ptr<Store> start_store(const std::string& system, const Options& options,
                                   const std::string& parent, std::size_t replicas) {
  const std::string folder = new_cluster_folder(parent, system);
  if (system == "etcd") return std::make_unique<EtcdStore>(folder, replicas);
  if (system == "zookeeper") return std::make_unique<ZookeeperStore>(folder, replicas);
  if (system == "redis") return std::make_unique<RedisStore>(folder, replicas);
  return std::make_unique<RkvStore>(options.rkvd, options.replications.front(), folder, replicas);
}

std::unique_ptr<Store> start_etcd_api(const std::string& system, const Options& options,
                                      const std::string& parent) {
  if (system != "rkv") return start_store(system, options, parent, kReplicas);
  return std::make_unique<GatewayStore>(options.rkvd, options.gateway_program,
                                        new_cluster_folder(parent, "gateways"), kReplicas);
}

}  // namespace rkv::bench
