#pragma once

#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/limits.h"
#include "base/status.h"
#include "base/xdr.h"
#include "replication/protocol/message.h"

namespace rkv::forward {

enum Tag : int { kWrites = 1, kWritten = 101 };

// Apply these commands, in this order. At least one.
struct WritesFields {
  std::vector<SharedBytes> commands;
  static void fields(auto& io, auto& it) {
    io(xdr::list(it.commands, kBatchCommandsMax, kCommandSizeMax));
  }
};

// The answer to Writes: all of them are applied and durable here.
struct WrittenFields {
  Position position = 0;  // of the last command, as counted by the replica that answers
  static void fields(auto& io, auto& it) { io(it.position); }
};

using protocol::as;
using Writes = protocol::MessageOf<kWrites, WritesFields>;
using Written = protocol::MessageOf<kWritten, WrittenFields>;

using Exchanges = protocol::Exchanges<protocol::Exchange<Writes, Written>>;

// Checks that a correct replica can have sent this request or answer. If not, returns kInvalid with
// a reason. Does not check the commands.
inline Status check(const protocol::Message& message, ReplicaId /*sender*/) {
  const bool is_empty = message.tag() == kWrites && as<Writes>(message).commands.empty();
  return is_empty ? Status::invalid("a message without commands") : Status();
}

}  // namespace rkv::forward
