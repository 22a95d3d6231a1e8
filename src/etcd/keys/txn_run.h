#pragma once

#include <etcd.pb.h>

#include <functional>

#include "etcd/keys/range_reader.h"
#include "etcd/upstream/unary_call.h"

namespace rkv::etcd {

// The reply has all its headers. It is valid only without an error.
using TxnDone = std::move_only_function<void(const Error& error, pb::TxnResponse& reply)>;

// What becomes of a range delete with more keys than one transaction of rkv removes.
enum class LongDelete { kRefuse, kRepeat };

// Runs a Txn, as txn_plan.h says. `done` runs once, perhaps before this returns. If anything may
// have been written, its only error is kTimedOut. kRepeat is for a call with that step alone.
void run_txn(RangeReader& ranges, const UnaryCallPointer& call, pb::TxnRequest request,
             LongDelete long_delete, TxnDone done);

}  // namespace rkv::etcd
