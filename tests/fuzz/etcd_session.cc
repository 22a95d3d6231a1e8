// Compiled alone: kv.h has macros with the names of etcd's constants.

// A connection to rkv-etcd, with a service that plans each transaction and echoes each request.
// Input: a byte for the size of the pieces, then what the client sends. If that byte is odd, the
// rest is instead the message of a Txn.

#include <etcd.pb.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "etcd/keys/txn_path.h"
#include "etcd/keys/txn_plan.h"
#include "etcd/proto/ranges.h"
#include "etcd/transport/request_parser.h"
#include "etcd/transport/session.h"
#include "fuzz.h"

namespace rkv::fuzz {
namespace {

void plan_late_reads(const etcd::Steps& steps) {
  for (int i = 0; i < steps.size(); ++i) {
    const std::optional<etcd::LateRead> read = etcd::late_read_of(steps, i, 9);
    if (!read) continue;
    RKV_CHECK(etcd::check_range(read->request).ok() && read->request.revision() > 0,
              "a read is valid");
    etcd::pb::RangeResponse reply;
    etcd::redo_steps(steps, i, 9, read->request, reply);
    const kv::Range span = etcd::span_of(read->request.key(), read->request.range_end());
    for (const etcd::pb::KeyValue& pair : reply.kvs()) {
      RKV_CHECK(span.contains(pair.key()), "a range has only its keys");
    }
    etcd::finish_range(steps[i].request_range(), reply);
  }
}

void plan_txn(const etcd::pb::TxnRequest& call) {
  if (!etcd::check_txn(call).ok()) return;
  etcd::TxnPath path(call);
  std::optional<etcd::pb::TxnRequest> probe = path.next_probe();
  const etcd::pb::TxnRequest plain = !etcd::needs_probes(call) ? call
                                     : probe                   ? std::move(*probe)
                                                               : path.take_plain();
  const StatusCode code = kv::validate_transaction(etcd::native_of(plain), kLargeBounds).code();
  RKV_CHECK(code == StatusCode::kOk || code == StatusCode::kOverLimit, "rkv takes the plan");
  plan_late_reads(plain.success());
  plan_late_reads(plain.failure());
}

class EchoStream final : public etcd::Stream {
 public:
  explicit EchoStream(etcd::Call& call) : call_(call) {}
  void on_request(etcd::Message& request) override { call_.send(request); }
  void on_input_end() override { call_.end(etcd::kStopping); }
  void on_room() override {}
  std::size_t bytes() const override { return 0; }

 private:
  etcd::Call& call_;
};

class EchoService final : public etcd::Service {
 public:
  void run(const etcd::Method& method, etcd::Message& request, etcd::CallPointer call) override {
    if (method.id == etcd::Method::Id::kTxn) plan_txn(static_cast<etcd::pb::TxnRequest&>(request));
    if (method.id == etcd::Method::Id::kPut) return late.push_back(std::move(call));
    call->answer(request);
  }
  std::shared_ptr<etcd::Stream> open(const etcd::Method&, etcd::Call& call) override {
    return std::make_shared<EchoStream>(call);
  }

  std::vector<etcd::CallPointer> late;  // are answered after their session has ended
};

void run_etcd_session(std::string_view input) {
  constexpr std::size_t kOutputMax = 1 << 20;
#if GOOGLE_PROTOBUF_VERSION < 4022000
  google::protobuf::SetLogHandler(nullptr);
#endif
  Taker taker(input);
  const std::size_t piece = 1 + std::size_t{taker.take_byte()};
  if (piece % 2 == 0) {
    etcd::pb::TxnRequest call;
    if (etcd::parse_binary(taker.rest(), call).ok()) plan_txn(call);
    return;
  }
  EchoService service;
  const bool is_grpc = taker.rest().starts_with(etcd::kGrpcBeginning);
  auto session = (is_grpc ? etcd::make_grpc_session : etcd::make_json_session)({service, [] {}});
  std::string output;
  while (!taker.empty() && !session->is_over()) {
    session->take(ExactCopy(taker.take(piece)).view(), TimePoint{1});
    session->produce(output, kOutputMax);
    RKV_CHECK(session->bytes() <= kOutputMax + 200 * input.size(), "memory follows the input");
  }
  session->end_late_calls(TimePoint{seconds(1).ns});
  session->stop();
  session->produce(output, kOutputMax);
  RKV_CHECK(is_grpc || output.empty() || output.starts_with("HTTP/1.1 "), "it answers in HTTP");
  session.reset();
  for (const etcd::CallPointer& call : service.late) {
    RKV_CHECK(!call->is_open(), "a call ends with its session");
    call->answer(etcd::pb::Empty());
  }
}

}  // namespace
}  // namespace rkv::fuzz

RKV_FUZZ_TARGET(etcd_session, rkv::fuzz::run_etcd_session)
