#pragma once

#include <rpc/rpc.h>

#include <cstdint>
#include <string>

#include "base/time.h"
#include "rpc/rpcbind/rpcbind_address.h"

namespace rkv::rpc {

// A call over its own socket that blocks the calling thread until the reply. For the thread that
// talks to rpcbind; all other code uses a Channel. Never takes longer than `timeout` in total.
struct RpcbindCall {
  std::uint32_t program = 0;
  std::uint32_t version = 0;
  std::uint32_t procedure = 0;
  std::string arguments;  // encoded
  Duration timeout;
};

struct RpcbindAnswer {
  enum class Kind {
    kAnswered,  // the results are there
    kRefused,   // an RPC server answered; `error` says why it did not run the call
    kNobody,    // nothing listens there
    kNoAnswer,  // a server may be there: no reply in time, connection closed, malformed reply
  };
  Kind kind = Kind::kNoAnswer;
  std::string reason;   // for a person; empty when answered
  clnt_stat error{};    // RPC_PROGUNAVAIL and so on, when refused
  std::string results;  // encoded, when answered
};

// Makes the call over the Unix stream socket at `path`.
RpcbindAnswer call_at_path(const std::string& path, const RpcbindCall& call);
// Makes the call at an endpoint of this machine. Over UDP it resends the call until the timeout.
RpcbindAnswer call_at_endpoint(const net::Endpoint& endpoint, const RpcbindCall& call);

}  // namespace rkv::rpc
