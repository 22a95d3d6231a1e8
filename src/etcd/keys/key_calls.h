#pragma once

#include <etcd.pb.h>

#include "etcd/upstream/unary_call.h"

namespace rkv::etcd {

// The calls of etcd's service KV. Each ends its call, and may move from its request.
void serve_range(const UnaryCallPointer& call, pb::RangeRequest& request);
void serve_put(const UnaryCallPointer& call, pb::PutRequest& request);
void serve_delete(const UnaryCallPointer& call, pb::DeleteRangeRequest& request);
void serve_txn(const UnaryCallPointer& call, pb::TxnRequest& request);
void serve_compact(const UnaryCallPointer& call, const pb::CompactionRequest& request);

}  // namespace rkv::etcd
