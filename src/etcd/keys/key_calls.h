#pragma once

#include <etcd.pb.h>

#include "etcd/keys/range_reader.h"
#include "etcd/upstream/unary_call.h"

namespace rkv::etcd {

// The calls of etcd's service KV. Each ends its call, and may move from its request.
void serve_range(RangeReader& ranges, const UnaryCallPointer& call, pb::RangeRequest& request);
void serve_put(RangeReader& ranges, const UnaryCallPointer& call, pb::PutRequest& request);
void serve_delete(RangeReader& ranges, const UnaryCallPointer& call,
                  pb::DeleteRangeRequest& request);
void serve_txn(RangeReader& ranges, const UnaryCallPointer& call, pb::TxnRequest& request);
void serve_compact(const UnaryCallPointer& call, const pb::CompactionRequest& request);

}  // namespace rkv::etcd
