#pragma once

#include <etcd.pb.h>

#include <memory>

#include "etcd/keys/range_reader.h"
#include "etcd/services/abandoned_keys.h"
#include "etcd/services/server_stream.h"
#include "etcd/upstream/unary_call.h"

namespace rkv::etcd {

// etcd's services Lock and Election. Each waiter puts the key NAME/LEASE on its lease, and the
// key that was created first wins. etcdctl and `rkv lock` do the same by themselves, so all of them
// exclude each other.

// Lock and Campaign. A waiter outlasts an outage. If it ends before it has won, its key goes to
// `abandoned`.
std::shared_ptr<Stream> open_lock(StreamParts parts, RangeReader& ranges, AbandonedKeys& abandoned);
std::shared_ptr<Stream> open_observer(StreamParts parts, RangeReader& ranges);

// Each ends its call.
void serve_unlock(RangeReader& ranges, const UnaryCallPointer& call,
                  const pb::UnlockRequest& request);
void serve_proclaim(RangeReader& ranges, const UnaryCallPointer& call,
                    const pb::ProclaimRequest& request);
void serve_resign(RangeReader& ranges, const UnaryCallPointer& call,
                  const pb::ProclaimRequest& request);
void serve_leader(RangeReader& ranges, const UnaryCallPointer& call,
                  const pb::CampaignRequest& request);

}  // namespace rkv::etcd
