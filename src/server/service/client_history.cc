// TIMES and PURGE.

#include <utility>
#include <vector>

#include "server/service/client_call.h"
#include "server/service/procedures.h"

namespace rkv::service {

static_assert(kv::TimePage::kSpansMax == KV_TIME_SPANS_MAX);
static_assert(static_cast<int>(kv::Purge::Scope::kAll) == KV_PURGE_ALL);

void find_times(api::Requests& requests, const kv_times_args& args,
                rpc::Reply<kv_times_result> reply) {
  const api::Caller caller = caller_of(reply);
  auto answer = [self = requests.cluster().self, extension = args.extension.revision,
                 reply = std::move(reply)](const Result<kv::TimePage>& found) mutable {
    if (!found.ok()) {
      return send_failure(reply, &kv_times_result::kv_times_result_u, found.status(), self);
    }
    const kv::TimePage& page = found.value();
    std::vector<kv_time_span> spans;
    spans.reserve(page.spans.size());
    for (const kv::TimeSpan& each : page.spans) {
      spans.push_back({each.first, each.last, each.earliest_s, each.latest_s});
    }
    kv_times_result result{};
    result.status = KV_OK;
    result.kv_times_result_u.ok = {{static_cast<u_int>(spans.size()), spans.data()},
                                   page.oldest,
                                   page.position,
                                   page.clock_s,
                                   {extension, {page.room_bytes.value_or(0)}}};
    reply.send(result);
  };
  requests.history().find_times(caller, {args.replica}, {args.from, args.around_s},
                                std::move(answer));
}

void purge(api::Requests& requests, const kv_purge_args& args, rpc::Reply<kv_purge_result> reply) {
  const api::Caller caller = caller_of(reply);
  auto answer = [self = requests.cluster().self, reply = std::move(reply)](
                    Position position, const Result<bool>& is_done) mutable {
    if (!is_done.ok()) {
      return send_failure(reply, &kv_purge_result::kv_purge_result_u, is_done.status(), self);
    }
    kv_purge_result result{};
    result.status = KV_OK;
    result.kv_purge_result_u.ok = {is_done.value() ? TRUE : FALSE, position, {}};
    reply.send(result);
  };
  const auto scope = static_cast<kv::Purge::Scope>(wire::number_of(args.scope));
  requests.history().purge(caller, {args.replica}, {scope, args.revision}, std::move(answer));
}

}  // namespace rkv::service
