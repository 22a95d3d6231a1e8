#include "client/core/restore_call.h"

#include <kv.h>

#include <utility>

#include "client/core/outcome.h"
#include "client/core/wire_format.h"

namespace rkv::client {
namespace {

struct RestoreOk {
  restore::Report report;
  static bool_t xdr(XDR* stream, RestoreOk* it) { return rpc::xdr_fields(stream, &it->report); }
};
using RestoreResult = OwnResult<RestoreOk>;

constexpr rpc::Procedure<restore::Request, RestoreResult> kRestore = {
    KV_PROG, KV_V1, RESTORE, rpc::xdr_fields<restore::Request>, RestoreResult::xdr};

}  // namespace

void send_restore(rpc::CallChannel& channel, const restore::Request& request, TimePoint until,
                  RestoreEnded ended) {
  channel.call<restore::Request, RestoreResult>(
      kRestore, request, until,
      [server = channel.name(), ended = std::move(ended)](const rpc::CallOutcome& outcome,
                                                          RestoreResult& result) {
        if (lacks_call(outcome)) return ended(older_server(server), false);
        if (!outcome.answered()) {
          const Status failure = failure_of(outcome, Effect::kReads);
          return ended(failure, failure.code() == StatusCode::kUnavailable);
        }
        const int status = number_of(result.status);
        if (status == KV_OK) return ended(std::move(result.arms.ok.report), false);
        ended(failure_of_answer(status, result.arms.failure, server), status == KV_BUSY);
      });
}

}  // namespace rkv::client
