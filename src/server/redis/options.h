#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "base/time.h"
#include "os/net/address.h"

namespace rkv::redis {

struct Login {
  std::string user;      // empty: Redis's default user
  std::string password;  // empty: none

  // The command that logs in.
  std::vector<std::string> command() const {
    if (user.empty()) return {"AUTH", password};
    return {"AUTH", user, password};
  }
};

struct Options {
  std::vector<net::HostPort> servers;  // the primary and its replicas, or their Sentinels
  bool is_cluster = false;             // they are some servers of a Redis Cluster
  std::string sentinel_name;  // the name of the primary at the Sentinels; empty: no Sentinels
  Login login;
  Login sentinel_login;                // sent to a Sentinel that asks for one
  bool allows_eviction = false;        // writes go to a primary that may evict any key
  bool allows_no_persistence = false;  // and to one without an append-only file or a replica
  // The number of replicas that must have a write before it succeeds.
  std::uint32_t copies = 0;
  Duration copies_timeout = seconds(2);  // after which it is partly applied
  Duration answer_timeout = seconds(5);  // a server that takes longer counts as down
  std::size_t writes_waiting_max = 16'384;
  std::size_t reads_waiting_max = 16'384;
};

}  // namespace rkv::redis
