#pragma once

#include <functional>

#include "base/ids.h"
#include "base/status.h"
#include "model/access/caller.h"
#include "os/net/zones.h"
#include "rpc/reply.h"

namespace rkv::service {

// Answers a call of any procedure that was refused for the zone of its address. The caller may be a
// new host of the cluster or of --trust, so over TCP the names are looked up first. If `check` then
// lets the caller pass, the answer is KV_BUSY, and the client repeats its call. Over UDP the answer
// is no longer than the call. For the loop's thread.
void refuse_for_zone(rpc::ReplyToken token, net::Zones& zones, ReplicaId replica,
                     std::function<Status(const access::Caller& caller)> check);

}  // namespace rkv::service
