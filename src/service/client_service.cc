#include "service/client_service.h"

#include <utility>

#include "api/replica_backend.h"
#include "kv/session_table.h"
#include "rpc/datagram.h"
#include "wire/wire.h"

extern "C" void kv_prog_1(svc_req* request, SVCXPRT* transport);

namespace rkv::service {
namespace {

using DatagramReply = rpc::Server::DatagramReply;

// Sets the replies of a procedure for an overloaded server, and for a call or an answer that does
// not fit a datagram.
template <typename WireResult, typename WireUnion>
void set_replies(rpc::Server& server, std::uint32_t procedure, DatagramReply use,
                 rpc::XdrRoutine<WireResult> routine, WireUnion WireResult::*arms,
                 ReplicaId replica) {
  WireResult result{};
  std::string busy =
      "this replica takes no more calls now: too many are waiting, or it is stopping";
  result.status = KV_BUSY;
  (result.*arms).failure = wire::failure_to_wire(busy, replica);
  server.set_overload_reply(KV_PROG, KV_V1, procedure, rpc::untyped(routine), &result);

  const bool is_read = use == DatagramReply::kOrResultsTooLong;
  std::string too_long = "the call " + std::string(is_read ? "or its answer " : "") +
                         "is longer than the " + std::to_string(rpc::kDatagramSizeMax) +
                         " bytes that go over UDP";
  result.status = KV_USE_TCP;
  (result.*arms).failure = wire::failure_to_wire(too_long, replica);
  server.set_datagram_reply(KV_PROG, KV_V1, procedure, use, rpc::untyped(routine), &result);
}

}  // namespace

ClientService::ClientService(const Cluster& cluster, replica::Manager& manager, kv::Store& store,
                             peers::Peers& peers, const peers::Meetings& meetings,
                             const rpc::Server& server, net::EventLoop& loop, Logger& logger)
    : own_backend_(std::make_unique<api::ReplicaBackend>(manager, store)),
      context_{cluster, *own_backend_, loop, logger},
      peers_(&peers),
      writes_(context_),
      reads_(context_),
      transactions_(context_),
      ranges_(context_),
      status_(context_, &peers, server),
      members_(std::in_place, context_, store, peers, meetings) {}

ClientService::ClientService(const Cluster& cluster, api::Backend& backend,
                             const rpc::Server& server, net::EventLoop& loop, Logger& logger)
    : context_{cluster, backend, loop, logger},
      peers_(nullptr),
      writes_(context_),
      reads_(context_),
      transactions_(context_),
      ranges_(context_),
      status_(context_, nullptr, server) {}

void ClientService::serve_on(rpc::Server& server) {
  const ReplicaId self = context_.cluster.self;
  // The longest result of a write fits a datagram, so a write that was executed is never answered
  // with KV_USE_TCP. The result of a transaction may not fit: ClientTransactions refuses beforehand
  // those that write and might not fit.
  constexpr auto kWrite = DatagramReply::kCallTooLong;
  constexpr auto kRead = DatagramReply::kOrResultsTooLong;
  server.add_program(KV_PROG, KV_V1, kv_prog_1, this);
  set_replies(server, PUT, kWrite, xdr_kv_put_result, &kv_put_result::kv_put_result_u, self);
  set_replies(server, DEL, kWrite, xdr_kv_del_result, &kv_del_result::kv_del_result_u, self);
  set_replies(server, GET, kRead, xdr_kv_get_result, &kv_get_result::kv_get_result_u, self);
  set_replies(server, TXN, kRead, xdr_kv_transact_result, &kv_transact_result::kv_transact_result_u,
              self);
  set_replies(server, RANGE, kRead, xdr_kv_range_result, &kv_range_result::kv_range_result_u, self);
  set_replies(server, SESSION, kRead, xdr_kv_session_result,
              &kv_session_result::kv_session_result_u, self);
  set_replies(server, REPLICAS, kRead, xdr_kv_replicas_result,
              &kv_replicas_result::kv_replicas_result_u, self);
  set_replies(server, MEMBERS, kRead, xdr_kv_members_result,
              &kv_members_result::kv_members_result_u, self);
  set_replies(server, CHANGE_MEMBERS, kWrite, xdr_kv_change_members_result,
              &kv_change_members_result::kv_change_members_result_u, self);
  set_replies(server, JOIN, kRead, xdr_kv_join_result, &kv_join_result::kv_join_result_u, self);
  set_replies(server, STATUS, kRead, xdr_kv_status_result, &kv_status_result::kv_status_result_u,
              self);
  // The procedures that can write: plain rpcgen stubs give their writes no operation id.
  for (const std::uint32_t procedure : {PUT, DEL, TXN}) {
    server.remember_duplicates(KV_PROG, KV_V1, procedure);
  }
}

void ClientService::add_counter(std::string name, std::function<std::uint64_t()> read) {
  status_.add_counter(std::move(name), std::move(read), false);
}

void ClientService::add_tcp_counter(std::string name, std::function<std::uint64_t()> read) {
  status_.add_counter(std::move(name), std::move(read), true);
}

void ClientService::show_paxos(const paxos::Paxos& paxos, const env::LogDevice& log) {
  if (members_) members_->use(paxos);
  status_.show_paxos(paxos, log);
}

void ClientService::show_twopc(const twopc::TwoPc& twopc, const env::LogDevice& log) {
  status_.show_twopc(twopc, log);
}

// Answers from memory and so at once, because every client program begins with it.
void ClientService::session(rpc::Reply<kv_session_result> reply) {
  kv_session_result result{};
  result.status = KV_OK;
  kv_session_ok& ok = result.kv_session_result_u.ok;
  ok.first_sequence = kv::first_sequence_of(context_.manager.epoch());
  ok.replication = static_cast<kv_replication>(context_.cluster.replication);
  reply.send(result);
}

}  // namespace rkv::service
