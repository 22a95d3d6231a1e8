#include "server/service/waiting_service.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "model/access/zone_rules.h"
#include "server/service/client_call.h"
#include "server/service/procedures.h"
#include "server/service/zone_refusal.h"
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

WaitingService::WaitingService(rpc::Server& server, net::Zones& zones, Greeted greeted)
    : zones_(zones), greeted_(std::move(greeted)) {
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
  if (!std::ranges::contains(kProcedureNumbers, request->rq_proc)) return svcerr_noproc(transport);
  kv_greet_args args{};
  const xdrproc_t routine = rpc::untyped(xdr_kv_greet_args);
  const bool is_greet = request->rq_proc == GREET;
  const bool is_decoded = is_greet && svc_getargs(transport, routine, &args) != FALSE;
  const Greeting greeting{is_decoded ? printable(args.founder, KV_REASON_MAX) : ""};
  xdr_free(routine, &args);
  if (is_greet && !is_decoded) return svcerr_decode(transport);
  const auto& self = rpc::context_of<WaitingService>(request);
  rpc::Reply<kv_greet_result> reply(request, xdr_kv_greet_result);
  const auto check = [&zones = self.zones_](const access::Caller& caller) {
    return access::check_zone(zones.of(caller.address), caller, {"the call"});
  };
  const bool is_open =
      (is_greet || request->rq_proc == LINEAGE) && reply.transport() == net::Transport::kTcp;
  if (!is_open && !check(caller_of(reply)).ok()) {
    return refuse_for_zone(std::move(reply).token(), self.zones_, {}, check);
  }
  const Result<HostStanding> standing =
      is_greet ? self.greeted_(greeting) : Status::unavailable(kIsEmpty);
  if (standing.ok()) return send_standing(reply, standing.value());
  send_failure(reply, &kv_greet_result::kv_greet_result_u, standing.status(), {});
}

}  // namespace rkv::service
