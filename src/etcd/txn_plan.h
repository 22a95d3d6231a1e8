#pragma once

#include <etcd.pb.h>

#include <cstdint>
#include <optional>

#include "etcd/errors.h"
#include "kv/transaction.h"

namespace rkv::etcd {

// How a Txn of etcd becomes a transaction of rkv. All of this is pure.
//
// rkv's transactions read single keys only. So the ranges of a Txn are read afterwards from the
// history, at the revision of the transaction or at the one before it.

using Steps = google::protobuf::RepeatedPtrField<pb::Step>;

// The functions below take only calls that have passed this.
Error check_txn(const pb::TxnCall& call);

// Whether the transaction of rkv has a step for this one. If not, it is a read of the history.
bool has_native_step(const pb::Step& step);
bool is_range_delete(const pb::Step& step);
bool has_writes(const Steps& steps);
// The call must have no put that keeps a value or a lease. The result may be over rkv's limits.
kv::Transaction native_of(const pb::TxnCall& call);

// Fills in the reply to a step that has_native_step().
void fill_step(const pb::Step& step, kv::StepResult result, pb::StepReply& reply);

// What a step needs from the history.
struct LateRead {
  pb::RangeCall call;
  bool lacks_earlier_steps = false;  // redo_steps() must follow
};
// For steps[index] of a branch that ran at this revision; nothing if it needs no read.
std::optional<LateRead> late_read_of(const Steps& steps, int index, std::int64_t revision);
// Applies the steps before steps[index] to all entries of a range.
void redo_steps(const Steps& steps, int index, std::int64_t revision, const pb::RangeCall& range,
                pb::RangeReply& reply);

// A put may keep the value or the lease of its key, which rkv cannot do. Such a call runs as two:
// its probe, and then a plain call that holds only if the probed keys are unchanged.
bool keeps_values_or_leases(const pb::TxnCall& call);
pb::TxnCall probe_of(const pb::TxnCall& call);
// Fills in the plain call. Its success has the steps of the branch that the probe has taken.
Error resolve_probe(const pb::TxnCall& call, const pb::TxnReply& probed, pb::TxnCall& plain);

}  // namespace rkv::etcd
