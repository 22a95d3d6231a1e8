#pragma once

#include <kv.h>

#include <cstdint>

#include "api/requests.h"
#include "base/metrics.h"
#include "base/recent.h"
#include "net/event_loop.h"
#include "rpc/reply.h"
#include "service/gateway_list.h"

namespace rkv::service {

// RECENT: the gateways and the events that this server has seen. For the loop's thread.
class RecentService {
 public:
  // Everything passed by reference must outlive the service. It adds its metrics.
  RecentService(const api::Requests& requests, Metrics& metrics, net::EventLoop& loop);

  void show_http_port(std::uint16_t port, bool uses_https) {
    http_port_ = port;
    uses_https_ = uses_https;
  }
  void recent(const kv_recent_args& args, rpc::Reply<kv_recent_result> reply);
  Recent report() const;

 private:
  const api::Requests& requests_;
  const Metrics& metrics_;
  net::EventLoop& loop_;
  GatewayList gateways_;
  std::uint16_t http_port_ = 0;
  bool uses_https_ = false;
};

}  // namespace rkv::service
