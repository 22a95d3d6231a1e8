#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "base/env/state_files.h"
#include "base/env/timers.h"
#include "base/log.h"
#include "model/cluster/cluster.h"
#include "replication/admission/admission.h"
#include "replication/protocol/list_change.h"
#include "server/replica/manager.h"
#include "server/transfer/peer_calls.h"
#include "store/cache/store.h"

namespace rkv::members {

// All that the changes of members under 2pc and forward use of their replica. rkvd and the
// simulator each fill it in. Everything passed by reference must outlive its users.
struct ListEnvironment {
  const Cluster& cluster;
  replica::Manager& manager;
  const kv::Store& store;
  const admission::Admission& admission;
  transfer::PeerCalls& peers;
  env::Timers& timers;
  env::StateSource& source;  // of this replica's state
  env::StateSink& sink;      // for the state of another one
  Logger& logger;

  // As on disk at the start.
  protocol::ListRecord record;
  protocol::StateOrigin origin;
  // Each makes a value durable, and then calls `done`, in the order of the calls.
  std::function<void(const protocol::ListRecord& record, std::function<void()> done)> save_list;
  std::function<void(const protocol::StateOrigin& origin, std::function<void()> done)> save_origin;

  // From now on this replica serves no clients, for this reason; empty: it serves them again.
  std::function<void(const std::string& reason)> refuse_clients;
  // The next start takes the state that the sink has.
  std::function<void(const char* why)> wants_restart;
  std::function<std::uint64_t()> draw;  // a random number other than 0
};

}  // namespace rkv::members
