#pragma once

#include <rpc/rpc.h>

#include "fake_replica.h"

namespace rkv::client {

// Decodes the arguments of a call to a FakeReplica.
SeenCall decode_seen_call(svc_req* request, SVCXPRT* transport);

}  // namespace rkv::client
