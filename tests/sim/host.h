#pragma once

#include <cstdint>
#include <functional>

#include "base/env/transport.h"
#include "base/ids.h"
#include "base/status.h"
#include "replication/protocol/message.h"
#include "sim/scheduler.h"

namespace rkv::sim {

// The machine that a replica runs on, as its disk and the network see it.
class Host {
 public:
  // Returns true while the process is paused, or busy with a turn. Then the event happens again
  // when the process goes on, after events that were put off earlier.
  virtual bool put_off(EventHandler& handler, EventKind kind, std::uint64_t argument) = 0;
  // The disk has failed, so the process ends.
  virtual void fatal(const Status& status) = 0;

 protected:
  ~Host() = default;
};

// Identifies one start of a replica's process.
using Start = std::uint64_t;

// Takes the messages that the network delivers to a replica.
class Endpoint {
 public:
  // Null: the message is refused, and has no effect.
  using Answer = std::move_only_function<void(protocol::MessagePtr answer)>;

  virtual void peer_request(ReplicaId from, Start start, protocol::MessagePtr message,
                            Answer answer) = 0;
  virtual void peer_up(ReplicaId peer) = 0;
  virtual void peer_down(ReplicaId peer, const std::string& reason) = 0;

 protected:
  ~Endpoint() = default;
};

}  // namespace rkv::sim
