#include "etcd/keys/key_calls.h"

#include <algorithm>
#include <utility>

#include "etcd/keys/range_read.h"
#include "etcd/keys/txn_run.h"
#include "etcd/proto/ranges.h"

namespace rkv::etcd {

void serve_range(const UnaryCallPointer& call, pb::RangeRequest& request) {
  if (const Error error = check_range(request); !error.ok()) return call->fail(error);
  answer_range(call, std::move(request));
}

// A plain put costs a replica less than a transaction.
void serve_put(const UnaryCallPointer& call, pb::PutRequest& request) {
  const bool is_plain = !request.key().empty() && request.lease() == 0 && !request.prev_kv() &&
                        !request.ignore_value() && !request.ignore_lease();
  if (is_plain) {
    const auto answer = [call, mark = call->upstream.mark()](const client::WriteOutcome& put) {
      call->upstream.check(mark, put, put.status.ok());
      pb::PutResponse reply;
      put.status.ok() ? call->answer(reply, put.position) : call->fail(put.status);
    };
    return call->upstream.calls().call(
        client::Put{std::move(*request.mutable_key()), std::move(*request.mutable_value())}, answer,
        call->options());
  }
  pb::TxnRequest txn;
  txn.add_success()->mutable_request_put()->Swap(&request);
  run_txn(call, std::move(txn), LongDelete::kRefuse,
          [call](const Error& error, const pb::TxnResponse& reply) {
            error.ok() ? call->answer(reply.responses(0).response_put()) : call->fail(error);
          });
}

void serve_delete(const UnaryCallPointer& call, pb::DeleteRangeRequest& request) {
  pb::TxnRequest txn;
  txn.add_success()->mutable_request_delete_range()->Swap(&request);
  run_txn(call, std::move(txn), LongDelete::kRepeat,
          [call](const Error& error, const pb::TxnResponse& reply) {
            error.ok() ? call->answer(reply.responses(0).response_delete_range())
                       : call->fail(error);
          });
}

void serve_txn(const UnaryCallPointer& call, pb::TxnRequest& request) {
  run_txn(call, std::move(request), LongDelete::kRefuse,
          [call](const Error& error, const pb::TxnResponse& reply) {
            error.ok() ? call->answer(reply) : call->fail(error);
          });
}

void serve_compact(const UnaryCallPointer& call, const pb::CompactionRequest& request) {
  if (request.revision() < 0) return call->fail(kCompacted);
  const auto revision = static_cast<Position>(request.revision());
  const auto answer = [call, revision,
                       mark = call->upstream.mark()](const client::NumberOutcome& earlier) {
    const bool is_current = call->upstream.check(mark, earlier, false);
    if (earlier.status.code() == StatusCode::kInvalid) return call->fail(kFutureRevision);
    if (!earlier.status.ok()) return call->fail(earlier.status);
    if (is_current) call->upstream.saw_compaction(std::max<Position>(revision, earlier.number));
    if (earlier.number != 0 && revision <= earlier.number) return call->fail(kCompacted);
    pb::HeaderResponse reply;
    call->answer(reply, earlier.position);
  };
  call->upstream.calls().call(client::Compact{revision}, answer, call->options());
}

}  // namespace rkv::etcd
