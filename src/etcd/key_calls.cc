#include "etcd/key_calls.h"

#include <algorithm>
#include <utility>

#include "etcd/range_read.h"
#include "etcd/ranges.h"
#include "etcd/txn_run.h"

namespace rkv::etcd {

void serve_range(const WorkPointer& work, pb::RangeCall& call) {
  if (const Error error = check_range(call); !error.ok()) return work->fail(error);
  answer_range(work, std::move(call));
}

// A plain put costs a replica less than a transaction.
void serve_put(const WorkPointer& work, pb::PutCall& call) {
  const bool is_plain = !call.key().empty() && call.lease() == 0 && !call.prev_kv() &&
                        !call.ignore_value() && !call.ignore_lease();
  if (is_plain) {
    const auto answer = [work, mark = work->backend.mark()](const client::WriteOutcome& put) {
      work->backend.check(mark, put, put.status.ok());
      pb::PutReply reply;
      put.status.ok() ? work->answer(reply, put.position) : work->fail(put.status);
    };
    return work->backend.calls().call(
        client::Put{std::move(*call.mutable_key()), std::move(*call.mutable_value())}, answer,
        work->options());
  }
  pb::TxnCall txn;
  txn.add_success()->mutable_request_put()->Swap(&call);
  run_txn(work, std::move(txn), LongDelete::kRefuse,
          [work](const Error& error, const pb::TxnReply& reply) {
            error.ok() ? work->answer(reply.responses(0).response_put()) : work->fail(error);
          });
}

void serve_delete(const WorkPointer& work, pb::DeleteCall& call) {
  pb::TxnCall txn;
  txn.add_success()->mutable_request_delete_range()->Swap(&call);
  run_txn(work, std::move(txn), LongDelete::kRepeat,
          [work](const Error& error, const pb::TxnReply& reply) {
            error.ok() ? work->answer(reply.responses(0).response_delete_range())
                       : work->fail(error);
          });
}

void serve_txn(const WorkPointer& work, pb::TxnCall& call) {
  run_txn(work, std::move(call), LongDelete::kRefuse,
          [work](const Error& error, const pb::TxnReply& reply) {
            error.ok() ? work->answer(reply) : work->fail(error);
          });
}

void serve_compact(const WorkPointer& work, const pb::CompactCall& call) {
  if (call.revision() < 0) return work->fail(kCompacted);
  const auto revision = static_cast<Position>(call.revision());
  const auto answer = [work, revision,
                       mark = work->backend.mark()](const client::NumberOutcome& earlier) {
    const bool is_of_this_era = work->backend.check(mark, earlier, false);
    if (earlier.status.code() == StatusCode::kInvalid) return work->fail(kFutureRevision);
    if (!earlier.status.ok()) return work->fail(earlier.status);
    if (is_of_this_era) work->backend.saw_compaction(std::max<Position>(revision, earlier.number));
    if (earlier.number != 0 && revision <= earlier.number) return work->fail(kCompacted);
    pb::HeadOnly reply;
    work->answer(reply, earlier.position);
  };
  work->backend.calls().call(client::Compact{revision}, answer, work->options());
}

}  // namespace rkv::etcd
