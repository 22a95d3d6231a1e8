#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <vector>

#include "base/time.h"
#include "client/core/server.h"
#include "os/net/endpoint.h"

namespace rkv::once {

struct CountersOptions {
  std::vector<client::Server> servers;
  net::Transport transport = net::Transport::kTcp;
  std::size_t clients = 64;
  std::size_t counters = 4;
  Duration run_time = seconds(5);
  const std::atomic<bool>* stop = nullptr;  // ends the run early once it is true
  Duration timeout = seconds(2);            // for one increment, with all its retries
  Duration pause;                           // of each client, after each increment
  bool discover = false;                    // learn further servers from those given
};

// The results that clients got for their increments.
struct CountersResult {
  std::uint64_t issued = 0;
  std::uint64_t acknowledged = 0;
  std::uint64_t unknown = 0;         // the others certainly did not happen
  std::vector<std::string> reasons;  // of the first few that were not acknowledged
  bool numbers_are_unique = true;    // no two increments of a counter returned the same number
};

// Many clients, each with a connection and a session of its own, increment a few counters, one
// increment after another, through all servers. Blocks for the time of the run.
CountersResult increment_counters(const CountersOptions& options);

// The sum of the counters; fails if they cannot be read within the timeout.
Result<std::int64_t> sum_of_counters(const CountersOptions& options);

}  // namespace rkv::once
