#pragma once

#include <kv.h>

#include <functional>

#include "model/cluster/hello.h"
#include "os/net/zones.h"
#include "rpc/reply.h"
#include "rpc/server.h"

namespace rkv::service {

// Answers a GREET.
void send_standing(rpc::Reply<kv_greet_result>& reply, const HostStanding& standing);

// KV_PROG at a host that has no replica yet. It answers GREET, and refuses all other calls as
// KV_UNAVAILABLE, so that their clients go on to another server. For the loop's thread.
class WaitingService {
 public:
  using Greeted = std::function<Result<HostStanding>(const Greeting& greeting)>;
  // Adds the program to `server`, which must not run without this object. `zones` must outlive it.
  WaitingService(rpc::Server& server, net::Zones& zones, Greeted greeted);
  WaitingService(const WaitingService&) = delete;
  WaitingService& operator=(const WaitingService&) = delete;

 private:
  static void dispatch(svc_req* request, SVCXPRT* transport);

  net::Zones& zones_;
  const Greeted greeted_;
};

}  // namespace rkv::service
