#pragma once

#include <etcd.pb.h>

#include "etcd/work.h"

namespace rkv::etcd {

// The calls of etcd's service KV. Each ends its work, and may move from its request.
void serve_range(const WorkPointer& work, pb::RangeCall& call);
void serve_put(const WorkPointer& work, pb::PutCall& call);
void serve_delete(const WorkPointer& work, pb::DeleteCall& call);
void serve_txn(const WorkPointer& work, pb::TxnCall& call);
void serve_compact(const WorkPointer& work, const pb::CompactCall& call);

}  // namespace rkv::etcd
