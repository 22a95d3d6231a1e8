#pragma once

#include <string>
#include <string_view>

#include "rpc/call_channel.h"
#include "rpc/pending_calls.h"
#include "rpc/rpc_header.h"

namespace rkv::rpc {

constexpr std::string_view kIsLookingUp = "its address is being looked up";

// Builds the outcomes of a channel's calls, with their texts. `server` is the channel's name.

// The operating system's text for an errno, to end a line with: "connection refused".
std::string describe_errno(int error);

rpc_err make_rpc_err(clnt_stat status, int error = 0);

// Their reasons are "<server>: <what>".
CallOutcome not_sent(std::string_view server, std::string_view what, const rpc_err& error);
CallOutcome unknown(std::string_view server, std::string_view what, const rpc_err& error);

// The deadline passed before any byte of the call was written. `waited_for` says why it had to
// wait.
CallOutcome not_sent_in_time(std::string_view server, const PendingCall& call,
                             std::string_view waited_for);
// The deadline passed after the call was sent.
CallOutcome not_answered_in_time(std::string_view server, const PendingCall& call);

// For a reply that says success but holds no result that can be decoded.
CallOutcome undecodable_results(std::string_view server);

// The outcome that a reply to `call` means. Does not look at the results.
CallOutcome outcome_of_reply(std::string_view server, const PendingCall& call,
                             const ReplyHeader& reply);

}  // namespace rkv::rpc
