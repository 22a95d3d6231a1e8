#pragma once

#include <memory>

#include "etcd/auth/service_stream.h"

namespace rkv::etcd {

// Lease.LeaseKeepAlive. Many holders may share the stream, so it outlasts a passing failure unless
// its client has sent its last request. A denied lease ends the stream, but only after the leases
// that were sent with it are renewed.
std::shared_ptr<Stream> open_keep_alive(StreamParts parts);

}  // namespace rkv::etcd
