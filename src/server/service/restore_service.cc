#include "server/service/restore_service.h"

#include <cstdint>
#include <string>
#include <utility>

#include "base/xdr.h"
#include "rpc/xdr_stream.h"
#include "server/service/client_call.h"

namespace rkv::service {
namespace {

static_assert(restore::kPartBytesMax == KV_RESTORE_PART_MAX);
static_assert(restore::kQueuedBytesMax == KV_RESTORE_QUEUE_MAX);
static_assert(restore::kSourceSizeMax == KV_RESTORE_SOURCE_MAX);
static_assert(static_cast<int>(restore::Step::kDrop) == KV_RESTORE_DROP);
static_assert(static_cast<int>(restore::Phase::kReleasing) == KV_RESTORE_RELEASING);
static_assert(static_cast<int>(restore::Word::kNo) == KV_RESTORE_NO);

// The types of rpcgen and those of model/restore/messages.h have the same encoding.
Result<restore::Request> request_of(kv_restore_args args) {
  std::string bytes(xdr_sizeof(rpc::untyped(xdr_kv_restore_args), &args), '\0');
  XDR stream;
  xdrmem_create(&stream, bytes.data(), static_cast<u_int>(bytes.size()), XDR_ENCODE);
  restore::Request request;
  if (xdr_kv_restore_args(&stream, &args) != FALSE && xdr::decode(bytes, request).ok()) {
    return request;
  }
  return Status::invalid("this is no step of a restore");
}

}  // namespace

Result<restore::Report> RestoreService::report_after(const kv_restore_args& args,
                                                     const api::Caller& caller) {
  if (participant_ == nullptr) {
    return needs("paxos, 2pc or forward", "a restore", "use 'rkv load'", requests_.cluster());
  }
  Result<restore::Request> request = request_of(args);
  if (!request.ok()) return request.status();
  if (request.value().plan) requests_.audit().log_admin(caller, "RESTORE");
  return participant_->serve(std::move(request).value());
}

void RestoreService::take_step(const kv_restore_args& args, rpc::Reply<kv_restore_result> reply) {
  constexpr auto kArms = &kv_restore_result::kv_restore_result_u;
  const ReplicaId self = requests_.cluster().self;
  if (reply.transport() != net::Transport::kTcp) {
    return send_use_tcp(reply, kArms, "a restore goes over TCP only", self);
  }
  const Result<restore::Report> report = report_after(args, caller_of(reply));
  if (!report.ok()) return send_failure(reply, kArms, report.status(), self);
  rpc::Decoded<kv_restore_result> result(xdr_kv_restore_result);
  const bool is_decoded = rpc::decode_all(xdr::encode(std::uint32_t{KV_OK}, report.value()),
                                          xdr_kv_restore_result, result.get());
  RKV_CHECK(is_decoded, "kv.x describes a report");
  reply.send(*result);
}

}  // namespace rkv::service
