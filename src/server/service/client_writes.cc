// PUT, DEL and SESSION.

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "model/kv/command.h"
#include "server/service/client_call.h"
#include "server/service/procedures.h"
#include "store/machine/session_table.h"

namespace rkv::service {
namespace {

// The cases of the extensions of PUT and DEL.
constexpr u_int kPutWithSeen = 1;
constexpr u_int kDelWithSeen = 2;

// Sends any failure of a write, with the fields that only a write has.
template <typename WireResult, typename WireUnion>
void send_write_failure(rpc::Reply<WireResult>& reply, WireUnion WireResult::* arms,
                        const Status& status, const replica::WriteResult& write, Position seen,
                        ReplicaId replica) {
  if (status.code() != StatusCode::kPartlyApplied) {
    send_failure(reply, arms, status, replica,
                 position_after_loss(status, seen, write.applied.position));
    return;
  }
  const std::string reason = status.reason().substr(0, kReasonSizeMax);
  std::vector<u_int> missing;
  missing.reserve(write.missing.size());
  for (const ReplicaId id : write.missing) missing.push_back(id.value);
  WireResult result{};
  result.status = KV_PARTLY_APPLIED;
  (result.*arms).partly.missing.missing_len = static_cast<u_int>(missing.size());
  (result.*arms).partly.missing.missing_val = missing.data();
  (result.*arms).partly.reason = wire::string_to_wire(reason);
  reply.send(result);
}

// The results of PUT and DEL have different names and equal fields.
template <typename WireResult, typename WireUnion>
void write(api::Requests& requests, api::Write request, bool wants_missing_position,
           rpc::Reply<WireResult> reply, WireUnion WireResult::* arms) {
  const api::Caller caller = caller_of(reply);
  const Position seen = request.seen;
  requests.write(caller, std::move(request),
                 [self = requests.cluster().self, arms, seen, wants_missing_position,
                  reply = std::move(reply)](const Status& status,
                                            const replica::WriteResult& written) mutable {
                   const Position position = written.applied.position;
                   if (status.code() == StatusCode::kNotFound) {
                     return send_not_found(
                         reply, arms,
                         wants_missing_position ? std::optional(position) : std::nullopt, self);
                   }
                   if (!status.ok())
                     return send_write_failure(reply, arms, status, written, seen, self);
                   WireResult result{};
                   result.status = KV_OK;
                   (result.*arms).ok.key_version = written.applied.version;
                   (result.*arms).ok.position = position;
                   reply.send(result);
                 });
}

}  // namespace

void put(api::Requests& requests, const kv_put_args& args, rpc::Reply<kv_put_result> reply) {
  api::Write request;
  request.command.kind = kv::Command::Kind::kPut;
  request.command.operation = wire::from_wire(args.operation);
  request.command.key = wire::view_of(args.key);
  request.command.value = wire::view_of(args.value);
  if (args.extension.revision == kPutWithSeen)
    request.seen = args.extension.kv_put_extension_u.seen;
  write(requests, std::move(request), false, std::move(reply), &kv_put_result::kv_put_result_u);
}

void del(api::Requests& requests, const kv_del_args& args, rpc::Reply<kv_del_result> reply) {
  api::Write request;
  request.command.kind = kv::Command::Kind::kDel;
  request.command.operation = wire::from_wire(args.operation);
  request.command.key = wire::view_of(args.key);
  if (args.extension.revision == kDelWithSeen)
    request.seen = args.extension.kv_del_extension_u.seen;
  write(requests, std::move(request), args.extension.revision != 0, std::move(reply),
        &kv_del_result::kv_del_result_u);
}

// Answers from memory and so at once, because every client program begins with it.
void session(api::Requests& requests, const kv_session_args& /*args*/,
             rpc::Reply<kv_session_result> reply) {
  kv_session_result result{};
  result.status = KV_OK;
  kv_session_ok& ok = result.kv_session_result_u.ok;
  ok.first_sequence = kv::first_sequence_of(requests.backend().epoch());
  ok.replication = static_cast<kv_replication>(requests.cluster().replication);
  reply.send(result);
}

}  // namespace rkv::service
