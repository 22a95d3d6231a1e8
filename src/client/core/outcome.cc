#include "client/core/outcome.h"

#include <string>

namespace rkv::client {
namespace {

using Kind = rpc::CallOutcome::Kind;

// Whether another program than rkvd has answered; another server may be the right one.
bool is_not_offered(const rpc::CallOutcome& outcome) {
  return outcome.error.re_status == RPC_PROGUNAVAIL || outcome.error.re_status == RPC_VERSMISMATCH;
}

// Whether the call is too long for the transport, and so for every server.
bool is_too_long(const rpc::CallOutcome& outcome) {
  return outcome.kind == Kind::kNotSent && outcome.error.re_status == RPC_CANTENCODEARGS;
}

}  // namespace

bool lacks_call(const rpc::CallOutcome& outcome) {
  const clnt_stat error = outcome.error.re_status;
  return outcome.kind == Kind::kRefused &&
         (error == RPC_PROCUNAVAIL || error == RPC_PROGVERSMISMATCH || error == RPC_CANTDECODEARGS);
}

Status older_server(const std::string& server) {
  return Status::unavailable(server + " runs an older release that lacks this call: upgrade it");
}

bool may_try_elsewhere(const rpc::CallOutcome& outcome, Effect effect) {
  switch (outcome.kind) {
    case Kind::kAnswered:
      return false;
    case Kind::kNotSent:
      return !is_too_long(outcome);
    case Kind::kRefused:
      return is_not_offered(outcome) || cause_of(outcome) == Cause::kNeedsTls;
    case Kind::kUnknown:
      return effect == Effect::kReads;
  }
  RKV_CHECK(false, "kind of outcome out of range");
}

Cause cause_of(const rpc::CallOutcome& outcome) {
  const bool is_too_weak =
      outcome.error.re_status == RPC_AUTHERROR && outcome.error.re_why == AUTH_TOOWEAK;
  return is_too_weak ? Cause::kNeedsTls : Cause::kOther;
}

Status failure_of(const rpc::CallOutcome& outcome, Effect effect) {
  RKV_CHECK(!outcome.answered(), "an answered call has not failed");
  if (outcome.kind == Kind::kUnknown) {
    return effect == Effect::kWrites ? Status::unknown(outcome.reason)
                                     : Status::unavailable(outcome.reason);
  }
  if (is_too_long(outcome)) {
    return {StatusCode::kOverLimit, outcome.reason + std::string(kUseTcp)};
  }
  if (outcome.error.re_status == RPC_AUTHERROR) {
    return {StatusCode::kDenied, outcome.reason, cause_of(outcome)};
  }
  return Status::unavailable(outcome.reason);
}

}  // namespace rkv::client
