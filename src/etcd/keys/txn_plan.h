#pragma once

#include <etcd.pb.h>

#include <cstddef>
#include <cstdint>
#include <optional>

#include "etcd/proto/errors.h"
#include "model/kv/transaction.h"

namespace rkv::etcd {

// How a Txn of etcd becomes a transaction of rkv. All of this is pure.
//
// rkv's transactions read single keys only. So the ranges of a Txn are read afterwards from the
// history, at the revision of the transaction or at the one before it.

using Steps = google::protobuf::RepeatedPtrField<pb::RequestOp>;

// Steps of a Txn with all its branches and nested calls. One path through it has
// kLargeBounds.steps.
constexpr std::size_t kNestedStepsMax = 1024;

// The functions below take only calls that have passed this, and that need no probes (txn_path.h).
Error check_txn(const pb::TxnRequest& request);

// Whether the transaction of rkv has a step for this one. If not, it is a read of the history.
bool has_native_step(const pb::RequestOp& step);
bool is_range_delete(const pb::RequestOp& step);
bool has_writes(const Steps& steps);
// Whether it has steps, and all are serializable reads. It then needs no majority.
bool is_serializable(const pb::TxnRequest& request);
// The result may be over rkv's limits.
kv::Transaction native_of(const pb::TxnRequest& request);

// Fills in the reply to a step that has_native_step().
void fill_step(const pb::RequestOp& step, kv::StepResult result, pb::ResponseOp& reply);

// What a step needs from the history.
struct LateRead {
  pb::RangeRequest request;
  bool lacks_earlier_steps = false;  // redo_steps() must follow
};
// For steps[index] of a branch that ran at this revision; nothing if it needs no read.
std::optional<LateRead> late_read_of(const Steps& steps, int index, std::int64_t revision);
// Applies the steps before steps[index] to all entries of a range.
void redo_steps(const Steps& steps, int index, std::int64_t revision, const pb::RangeRequest& range,
                pb::RangeResponse& reply);

}  // namespace rkv::etcd
