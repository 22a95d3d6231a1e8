#pragma once

#include <cstddef>

#include "replication/protocol/message.h"

namespace rkv::sim {

// The bytes of a message on the wire, with its headers. Only the content of a protocol's own
// messages counts.
std::size_t message_size(const protocol::Message& message);

}  // namespace rkv::sim
