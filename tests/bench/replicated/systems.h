#pragma once

#include <array>
#include <cstddef>
#include <memory>
#include <string>

#include "options.h"
#include "store.h"

namespace rkv::bench {

inline constexpr std::array kSystems = {"rkv", "etcd", "zookeeper", "redis"};

// Whether the programs of a system are on this machine; rkv is.
bool is_installed(const std::string& system);

// Starts a cluster of one of kSystems, with its data in a new folder below `parent`. Of rkv it has
// the first replication protocol of the options.
std::unique_ptr<Store> start_store(const std::string& system, const Options& options,
                                   const std::string& parent, std::size_t replicas);
// The same for three servers with etcd's API: of rkv, each replica has an rkv-etcd before it.
std::unique_ptr<Store> start_etcd_api(const std::string& system, const Options& options,
                                      const std::string& parent);

}  // namespace rkv::bench
