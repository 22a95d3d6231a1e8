#include "server/service/zone_refusal.h"

#include <kv.h>

#include <cstddef>
#include <string>
#include <utility>

#include "base/xdr.h"
#include "server/wire/wire.h"

namespace rkv::service {
namespace {

// The RPC header, the status, and a kv_failure with an empty reason. No call is shorter.
constexpr std::size_t kBareRefusalSize = 40;

std::string reason_for_datagram(const std::string& whole, std::size_t call_size) {
  for (const std::string& reason :
       {whole, {"see rkvd --trust and --access"}, {"see --trust"}, {"--trust"}}) {
    if (kBareRefusalSize + reason.size() + xdr::padding(reason.size()) <= call_size) return reason;
  }
  return "";
}

// The failures of all procedures have one encoding, so that of GREET serves for each.
void send_refusal(rpc::ReplyToken& token, const Status& status, ReplicaId replica) {
  std::string reason = token.transport() == net::Transport::kTcp
                           ? status.reason()
                           : reason_for_datagram(status.reason(), token.call_size());
  kv_greet_result result{};
  result.status = wire::to_wire(status.code());
  result.kv_greet_result_u.failure = wire::failure_to_wire(reason, replica);
  token.send(rpc::untyped(xdr_kv_greet_result), &result);
}

}  // namespace

void refuse_for_zone(rpc::ReplyToken token, net::Zones& zones, ReplicaId replica,
                     std::function<Status(const access::Caller& caller)> check) {
  const access::Caller caller{token.sender(), token.transport()};
  auto answer = [token = std::move(token), caller, replica, check = std::move(check)]() mutable {
    const Status status = check(caller);
    const Status again(StatusCode::kBusy, "the server has only just learned the caller's address");
    send_refusal(token, status.ok() ? again : status, replica);
  };
  if (caller.transport == net::Transport::kTcp) return zones.refresh(std::move(answer));
  zones.refresh();
  answer();
}

}  // namespace rkv::service
