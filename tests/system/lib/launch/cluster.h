#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "process.h"

namespace rkv::launch {

// Ports that are free for TCP and UDP. They lie below those that the kernel gives to clients, so no
// connection takes one meanwhile. Later calls return other ports. Throws std::runtime_error if too
// few are free. For one thread.
std::vector<std::uint16_t> free_ports(std::size_t count);

struct ClusterPlan {
  std::string rkvd;    // the program
  std::string folder;  // exists; it gets the data and the logs
  std::size_t replicas = 1;
  std::vector<std::string> options = {};  // of each rkvd
  std::size_t descriptors_max = 0;        // as in Command
};

struct Member {
  std::uint16_t port = 0;
  std::uint16_t peer_port = 0;  // a single replica has none
  std::unique_ptr<Process> process;
};

// Starts a new cluster of rkvd on free ports of 127.0.0.1, and does not wait until it serves. The
// members are in the order of their ids, from 1. They do not register with rpcbind.
std::vector<Member> start_cluster(const ClusterPlan& plan);

}  // namespace rkv::launch
