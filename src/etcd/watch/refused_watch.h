#pragma once

#include <memory>

#include "etcd/auth/service_stream.h"

namespace rkv::etcd {

// A stream of the service Watch whose token is refused. It cancels its first watch with etcd's
// reason. Then it ends, so that the client logs in again for its other watches.
std::shared_ptr<Stream> open_refused_watch(StreamParts parts);

}  // namespace rkv::etcd
