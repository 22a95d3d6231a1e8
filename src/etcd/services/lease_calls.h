#pragma once

#include <etcd.pb.h>

#include "etcd/auth/principal.h"
#include "etcd/upstream/unary_call.h"

namespace rkv::etcd {

// The calls of etcd's service Lease. Each ends its call. A negative id is rkv's with the same bits.
void serve_grant(const UnaryCallPointer& call, const pb::LeaseGrantRequest& request);
void serve_revoke(const UnaryCallPointer& call, const pb::LeaseRevokeRequest& request);
void serve_time_to_live(const UnaryCallPointer& call, const pb::LeaseTimeToLiveRequest& request,
                        const Principal& principal);
void serve_leases(const UnaryCallPointer& call);

}  // namespace rkv::etcd
