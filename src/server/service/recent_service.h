#pragma once

#include <kv.h>

#include <cstdint>
#include <functional>

#include "base/metrics.h"
#include "base/recent.h"
#include "os/net/event_loop.h"
#include "rpc/reply.h"
#include "server/api/requests.h"
#include "server/service/gateway_list.h"

namespace rkv::service {

// RECENT and NOTES: the gateways, events, backups and restores that this server has seen. For the
// loop's thread.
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

  // The texts may have any bytes. They are made printable, and cut at kReasonSizeMax.
  void show_restore(const RestoreNote& restore);
  // `at_s`: the time of the last backup, since 1970; 0: there was none. `save` gets each later one,
  // at most once a second. Without this call the time is kept in memory only.
  void keep_backup_time(std::uint64_t at_s, std::function<void(std::uint64_t)> save);
  void notes(const kv_notes_args& args, rpc::Reply<kv_notes_result> reply);
  Notes own_notes() const;

 private:
  void note_backup();

  const api::Requests& requests_;
  const Metrics& metrics_;
  net::EventLoop& loop_;
  GatewayList gateways_;
  GatewayList failing_gateways_;
  RestoreNote restore_;
  std::uint64_t backup_at_s_ = 0;
  std::function<void(std::uint64_t)> save_backup_time_;
  std::uint16_t http_port_ = 0;
  bool uses_https_ = false;
};

}  // namespace rkv::service
