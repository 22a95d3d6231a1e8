// LIMIT.

#include <optional>
#include <utility>

#include "base/limits.h"
#include "server/service/client_call.h"
#include "server/service/procedures.h"

namespace rkv::service {

static_assert(kSizeOverhead == KV_SIZE_OVERHEAD);

void limit(api::Requests& requests, const kv_limit_args& args, rpc::Reply<kv_limit_result> reply) {
  const api::Caller caller = caller_of(reply);
  const api::Limit request{args.set != FALSE ? std::optional(args.limit) : std::nullopt,
                           wire::from_wire(args.operation)};
  requests.coordination().limit(
      caller, request,
      [self = requests.cluster().self,
       reply = std::move(reply)](const Result<api::DataSize>& size) mutable {
        if (!size.ok()) {
          return send_failure(reply, &kv_limit_result::kv_limit_result_u, size.status(), self);
        }
        const auto& [bytes, limit_bytes, position] = size.value();
        kv_limit_result result{};
        result.status = KV_OK;
        result.kv_limit_result_u.ok = {bytes, limit_bytes, position, {}};
        reply.send(result);
      });
}

}  // namespace rkv::service
