#pragma once

#include <kv.h>

#include <memory>
#include <vector>

#include "os/net/event_loop.h"
#include "replication/paxos/paxos.h"
#include "rpc/reply.h"
#include "server/api/requests.h"
#include "server/replica/manager.h"
#include "server/trace/recorder.h"

namespace rkv::service {

// TRACE, and the log at level trace: owns the observers of the manager. For the loop's thread.
class TraceService {
 public:
  // Everything passed by reference must outlive the service, here and below.
  TraceService(api::Requests& requests, net::EventLoop& loop);
  ~TraceService();
  TraceService(const TraceService&) = delete;
  TraceService& operator=(const TraceService&) = delete;

  // Without this, TRACE is refused. `paxos` is null under another protocol.
  void observe(replica::Manager& manager, const paxos::Paxos* paxos);

  void trace(const kv_trace_args& args, rpc::Reply<kv_trace_result> reply);

 private:
  class Trace;
  class LogTrace;

  trace::Start start() const;
  Result<TracePage> serve(const kv_trace_args& args, const rpc::Reply<kv_trace_result>& reply);
  void sweep();

  api::Requests& requests_;
  net::EventLoop& loop_;
  replica::Manager* manager_ = nullptr;
  const paxos::Paxos* paxos_ = nullptr;
  std::vector<std::unique_ptr<Trace>> traces_;
  std::unique_ptr<LogTrace> log_trace_;
  net::EventLoop::TimerId sweep_timer_ = 0;
};

}  // namespace rkv::service
