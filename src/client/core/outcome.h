#pragma once

#include <string>
#include <string_view>

#include "base/status.h"
#include "rpc/call_channel.h"

namespace rkv::client {

// Whether a call may change something. A read without an answer is never in doubt: nothing
// happened.
enum class Effect { kReads, kWrites };

// Appended to a reason why something is not possible over UDP.
constexpr std::string_view kUseTcp = "; use TCP (rkv -t tcp)";

// Whether the server has refused the procedure, its version or its extension, as an older release
// does. There is no fallback: only another server can run the call.
bool lacks_call(const rpc::CallOutcome& outcome);
// The failure for that; kUnavailable.
Status older_server(const std::string& server);

// Whether the call may be repeated at another server: it was not executed, and another server may
// execute it. False if it was answered.
bool may_try_elsewhere(const rpc::CallOutcome& outcome, Effect effect);

// kNeedsTls, or kOther.
Cause cause_of(const rpc::CallOutcome& outcome);

// The reason why there is no answer: kUnavailable, kDenied or kOverLimit if nothing
// happened, else kUnknown. `outcome` must not be kAnswered.
Status failure_of(const rpc::CallOutcome& outcome, Effect effect);

}  // namespace rkv::client
