#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "closed_loop.h"

namespace rkv::bench {

constexpr Workload kWorkloads[] = {{"read-leader", 100, true},
                                   {"read", 100, false},
                                   {"mixed", 95, false},
                                   {"write-leader", 0, true},
                                   {"write", 0, false}};

constexpr std::size_t kFewKeys = 10'000;  // of most lines of the table

// What the command line of bench_replicated says.
struct Options {
  double seconds = 2;
  std::size_t runs = 3;
  std::vector<std::size_t> in_flight = {1, 16, 64, 256, 1024};
  std::vector<std::size_t> replicas = {3, 5};
  std::vector<Workload> workloads = {std::begin(kWorkloads), std::end(kWorkloads)};
  std::size_t connections = 12;
  std::vector<std::string> replications = {"paxos", "2pc"};  // a cluster of rkvd for each
  bool etcd = true;
  std::string rkvd;             // the program
  std::string gateway_program;  // rkv-etcd, in the folder of rkvd
  std::string folder;           // where the clusters have their data
  std::string json;             // file; empty: none
  std::string table;            // the page whose table is to be written; empty: none
  std::vector<std::string> systems = {"rkv", "etcd", "zookeeper", "redis"};  // of the table
  bool rates = true;  // the sections of that page
  bool watches = true;
  bool gateway = true;
  bool lists = true;
  bool tls = true;
  std::size_t many_keys = 1'000'000;  // in the table
  std::string beside;                 // the folder of another build; empty: none
  std::vector<std::string> parts = {"calls", "lists", "large"};  // of the comparison with it
  std::size_t large_keys = 2'500'000;
};

// Ends the bench with its usage if that makes no sense.
Options parse_options(int argc, char** argv);

}  // namespace rkv::bench
