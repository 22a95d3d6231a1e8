// TXN.

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "model/kv/transaction.h"
#include "rpc/datagram.h"
#include "rpc/rpc_header.h"
#include "server/service/client_call.h"
#include "server/service/procedures.h"
#include "server/wire/transaction_codec.h"

namespace rkv::service {
namespace {

constexpr auto kTransactArms = &kv_transact_result::kv_transact_result_u;

// The bytes of a successful reply besides kv_steps_result: the RPC header, the status, the
// position, the extension.
constexpr std::size_t kReplyOverhead = rpc::kSuccessHeaderSize + 4 + 8 + 4;

// A transaction that was executed must not be answered with KV_USE_TCP, which means that it was
// not.
bool may_be_too_long(const kv::Transaction& transaction, net::Transport transport) {
  return transport == net::Transport::kUdp && !kv::only_reads(transaction) &&
         kReplyOverhead + wire::steps_result_size_max(transaction) > rpc::kDatagramSizeMax;
}

void send_steps(rpc::Reply<kv_transact_result>& reply, const kv::Applied& applied,
                bool wants_leases, ReplicaId self) {
  // If a client uses the operation id of another write again, it gets the reply to that write. A
  // PUT or DEL has no steps in its reply.
  wire::OutgoingSteps steps(applied.result == nullptr ? std::string_view() : *applied.result);
  if (!steps.ok()) {
    send_failure(reply, kTransactArms,
                 Status::invalid("the operation id is that of an earlier PUT or DEL"), self);
    return;
  }
  if (!takes_large(reply) && !steps.fit_plain_bounds()) {
    return send_failure(reply, kTransactArms,
                        Status::invalid("the operation id is that of a call of version 2"), self);
  }
  kv_transact_result result{};
  result.status = KV_OK;
  result.kv_transact_result_u.ok.steps = steps.wire();
  result.kv_transact_result_u.ok.position = applied.position;
  std::vector<kv_lease_id> leases;
  if (wants_leases) leases = steps.leases();
  if (!leases.empty()) {
    kv_transact_ok_extension& extension = result.kv_transact_result_u.ok.extension;
    extension.revision = 1;
    extension.kv_transact_ok_extension_u.leases = {static_cast<u_int>(leases.size()),
                                                   leases.data()};
  }
  reply.send(result);
}

// A result that finds no room in the output is read again when there is some, as that of a GET is.
// The result of a write is sent even without room, because the write cannot be done again. The
// server limits the memory for such answers, and answers SYSTEM_ERR beyond that.
void run_transaction(api::Requests& requests, api::Transact request, bool wants_leases,
                     rpc::Reply<kv_transact_result> reply) {
  const api::Caller caller = caller_of(reply);
  api::Transact again = kv::only_reads(*request.transaction) ? request : api::Transact();
  const Position seen = api::used_options(request.options).seen;
  request.options.caller = reply.probe();
  requests.transact(
      caller, std::move(request),
      [&requests, seen, wants_leases, again = std::move(again), reply = std::move(reply)](
          const Status& status, const kv::Applied& applied) mutable {
        const bool has_result = status.ok() && applied.result != nullptr;
        if (again.transaction != nullptr &&
            !reply.has_room(has_result ? applied.result->size() : 0)) {
          std::move(reply).wait_for_room([&requests, wants_leases, again = std::move(again)](
                                             rpc::Reply<kv_transact_result> later) mutable {
            run_transaction(requests, std::move(again), wants_leases, std::move(later));
          });
        } else if (status.ok()) {
          send_steps(reply, applied, wants_leases, requests.cluster().self);
        } else {
          send_failure(reply, kTransactArms, status, requests.cluster().self,
                       position_after_loss(status, seen, applied.position));
        }
      });
}

}  // namespace

void transact(api::Requests& requests, const kv_transact_args& args,
              rpc::Reply<kv_transact_result> reply) {
  const ReplicaId self = requests.cluster().self;
  Result<kv::Transaction> decoded = wire::transaction_from_wire(args.transaction);
  if (!decoded.ok()) return send_failure(reply, kTransactArms, decoded.status(), self);
  api::Transact request{std::make_shared<const kv::Transaction>(std::move(decoded).value()),
                        wire::from_wire(args.operation), wire::from_wire(args.options)};
  if (may_be_too_long(*request.transaction, reply.transport()) &&
      requests.rules().check(caller_of(reply), request).ok()) {
    return send_use_tcp(reply, kTransactArms,
                        "the result of the transaction might be longer than the " +
                            std::to_string(rpc::kDatagramSizeMax) + " bytes that go over UDP",
                        self);
  }
  run_transaction(requests, std::move(request), args.extension.revision == 1, std::move(reply));
}

}  // namespace rkv::service
