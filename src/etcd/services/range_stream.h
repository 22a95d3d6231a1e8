#pragma once

#include <memory>

#include "etcd/keys/range_reader.h"
#include "etcd/services/page_turns.h"
#include "etcd/services/server_stream.h"

namespace rkv::etcd {

// KV.RangeStream: sends a range at one revision, one page of rkv in each message. It reads the next
// page when the client has room for it. Only the last message has header, more and count. Only that
// one may lack keys, and then `more` is false: Kubernetes fails any other list. `ranges` and
// `turns` must outlive the stream, and be destroyed in the same turn as the Upstream.
std::shared_ptr<Stream> open_range_stream(StreamParts parts, RangeReader& ranges, PageTurns& turns);

}  // namespace rkv::etcd
