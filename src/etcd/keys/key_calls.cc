#include "etcd/keys/key_calls.h"

#include <algorithm>
#include <utility>

#include "etcd/keys/txn_run.h"
#include "etcd/proto/ranges.h"
#include "etcd/upstream/purge_run.h"

namespace rkv::etcd {

void serve_range(RangeReader& ranges, const UnaryCallPointer& call, pb::RangeRequest& request) {
  if (const Error error = check_range(request); !error.ok()) return call->fail(error);
  ranges.answer(call, std::move(request));
}

// A plain put costs a replica less than a transaction.
void serve_put(RangeReader& ranges, const UnaryCallPointer& call, pb::PutRequest& request) {
  const bool is_plain = !request.key().empty() && request.lease() == 0 && !request.prev_kv() &&
                        !request.ignore_value() && !request.ignore_lease();
  if (is_plain) {
    const auto answer = [call](const client::WriteOutcome& put) {
      pb::PutResponse reply;
      put.status.ok() ? call->answer(reply, put.position) : call->fail(put.status);
    };
    const Channel channel = channel_for(request.key().size() + request.value().size());
    return call->ask(
        channel,
        client::Put{std::move(*request.mutable_key()), std::move(*request.mutable_value())},
        answer);
  }
  pb::TxnRequest txn;
  txn.add_success()->mutable_request_put()->Swap(&request);
  run_txn(ranges, call, std::move(txn), LongDelete::kRefuse,
          [call](const Error& error, const pb::TxnResponse& reply) {
            error.ok() ? call->answer(reply.responses(0).response_put()) : call->fail(error);
          });
}

void serve_delete(RangeReader& ranges, const UnaryCallPointer& call,
                  pb::DeleteRangeRequest& request) {
  pb::TxnRequest txn;
  txn.add_success()->mutable_request_delete_range()->Swap(&request);
  run_txn(ranges, call, std::move(txn), LongDelete::kRepeat,
          [call](const Error& error, const pb::TxnResponse& reply) {
            error.ok() ? call->answer(reply.responses(0).response_delete_range())
                       : call->fail(error);
          });
}

void serve_txn(RangeReader& ranges, const UnaryCallPointer& call, pb::TxnRequest& request) {
  run_txn(ranges, call, std::move(request), LongDelete::kRefuse,
          [call](const Error& error, const pb::TxnResponse& reply) {
            error.ok() ? call->answer(reply) : call->fail(error);
          });
}

// COMPACT has no operation id. If it was sent again and finds its revision compacted, the first
// copy counts as the cause, unless this gateway knew of that compaction before.
void serve_compact(const UnaryCallPointer& call, const pb::CompactionRequest& request) {
  if (request.revision() < 0) return call->fail(kCompacted);
  const auto revision = static_cast<Position>(request.revision());
  const ClusterView& view = call->upstream.view();
  const auto answer = [call, revision, is_physical = request.physical(), known = view.compacted(),
                       generation = view.generation()](const client::NumberOutcome& earlier) {
    if (earlier.status.code() == StatusCode::kInvalid) return call->fail(kFutureRevision);
    if (!earlier.status.ok()) {
      const Error error = call->upstream.error_for(earlier.status);
      return call->fail(earlier.may_have_run_before ? kTimedOut : error);
    }
    call->upstream.view().on_compaction(std::max<Position>(revision, earlier.number));
    const bool is_new = revision > known || generation != call->upstream.view().generation();
    const bool is_own_effect = is_new && earlier.may_have_run_before;
    if (earlier.number != 0 && revision <= earlier.number && !is_own_effect)
      return call->fail(kCompacted);
    if (is_physical) {
      return purge_and_answer(call, {kv::Purge::Scope::kHistory, revision}, earlier.position);
    }
    pb::HeaderResponse reply;
    call->answer(reply, earlier.position);
  };
  call->ask(Channel::kCalls, client::Compact{revision}, answer);
}

}  // namespace rkv::etcd
