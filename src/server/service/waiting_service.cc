#include "server/service/waiting_service.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "server/service/client_call.h"
#include "server/service/procedures.h"
#include "server/wire/peer_messages.h"

namespace rkv::service {
namespace {

static_assert(static_cast<int>(HostStanding::Kind::kEmpty) == KV_HOST_EMPTY);
static_assert(static_cast<int>(HostStanding::Kind::kFounding) == KV_HOST_FOUNDING);
static_assert(static_cast<int>(HostStanding::Kind::kReplica) == KV_HOST_REPLICA);

#define RKV_NUMBER_OF_ROW(number, ...) number,
constexpr auto kProcedureNumbers = std::to_array<std::uint32_t>(
    {RKV_PROCEDURES(RKV_NUMBER_OF_ROW, RKV_NUMBER_OF_ROW, RKV_NUMBER_OF_ROW)});
#undef RKV_NUMBER_OF_ROW

constexpr const char* kIsEmpty =
    "this host has an empty data directory: it waits to join a cluster, or for rkvd --init";

// The failures of all procedures have one encoding, so that of GREET serves for each.
void set_busy_replies(rpc::Server& server, std::uint32_t version) {
  std::string reason = kIsEmpty;
  kv_greet_result busy{};
  busy.status = KV_BUSY;
  busy.kv_greet_result_u.failure = wire::failure_to_wire(reason, {});
  kv_greet_result stopping = busy;
  if (version != KV_V1) {
    stopping.kv_greet_result_u.failure.extension = {3, {.cause = KV_CAUSE_STOPPING}};
  }
  const xdrproc_t routine = rpc::untyped(xdr_kv_greet_result);
  for (const std::uint32_t number : kProcedureNumbers) {
    server.set_overload_reply(KV_PROG, version, number, routine, &busy);
    server.set_stop_reply(KV_PROG, version, number, routine, &stopping);
  }
}

}  // namespace

void send_standing(rpc::Reply<kv_greet_result>& reply, const HostStanding& standing) {
  kv_greet_result result{};
  result.status = KV_OK;
  kv_greet_ok& ok = result.kv_greet_result_u.ok;
  ok.kind = static_cast<kv_host_kind>(standing.kind);
  ok.name = wire::string_to_wire(standing.name);
  std::memcpy(ok.disk, standing.disk.bytes.data(), sizeof ok.disk);
  std::memcpy(ok.cluster, standing.cluster.bytes.data(), sizeof ok.cluster);
  ok.slot = standing.slot;
  reply.send(result);
}

WaitingService::WaitingService(rpc::Server& server, Greeted greeted)
    : greeted_(std::move(greeted)) {
  for (const std::uint32_t version : {KV_V1, KV_V2}) {
    server.add_program(KV_PROG, version, dispatch, this);
    set_busy_replies(server, version);
  }
}

void WaitingService::dispatch(svc_req* request, SVCXPRT* transport) {
  if (request->rq_proc == NULLPROC) {
    wire::Nothing nothing;
    svc_sendreply(transport, rpc::untyped(wire::kPeerNull.decode), &nothing);
    return;
  }
  if (std::ranges::count(kProcedureNumbers, request->rq_proc) == 0) return svcerr_noproc(transport);
  if (request->rq_proc != GREET) {
    rpc::Reply<kv_greet_result> reply(request, xdr_kv_greet_result);
    return send_failure(reply, &kv_greet_result::kv_greet_result_u, Status::unavailable(kIsEmpty),
                        {});
  }
  kv_greet_args args{};
  const xdrproc_t routine = rpc::untyped(xdr_kv_greet_args);
  const bool is_decoded = svc_getargs(transport, routine, &args) != FALSE;
  const Greeting greeting{is_decoded ? printable(args.founder, KV_REASON_MAX) : ""};
  xdr_free(routine, &args);
  if (!is_decoded) return svcerr_decode(transport);
  rpc::Reply<kv_greet_result> reply(request, xdr_kv_greet_result);
  send_standing(reply, rpc::context_of<WaitingService>(request).greeted_(greeting));
}

}  // namespace rkv::service
