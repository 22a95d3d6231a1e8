#pragma once

#include <cstdint>

#include "base/time.h"
#include "os/net/byte_stream.h"

namespace rkv::net {

// What the kernel knows of the other end of a connected TCP socket (tcp(7)). A machine that is cut
// off or without power does not refuse a connection: it is silent.

// Probes an idle connection at this interval of whole seconds. The connection fails when this many
// probes in a row have no answer.
void keep_alive(int descriptor, Duration interval, std::int64_t probes);

// True if the other machine has acknowledged nothing for this long, although data or probes were
// resent. Without this check TCP would try for a quarter of an hour, with pauses of up to two
// minutes even after the machine is back. TCP_USER_TIMEOUT would also end a connection to a paused
// program, whose machine still acknowledges probes.
bool is_silent(int descriptor, Duration limit);

// The bytes that were written, and that the other machine has not acknowledged yet.
std::uint64_t unacknowledged_bytes(const ByteStream& stream);

// True if the other side has closed the connection, even if some of its bytes are still unread.
bool is_closed_by_other(int descriptor);

}  // namespace rkv::net
