#pragma once

#include <kv.h>

#include <cstdint>
#include <optional>
#include <utility>

#include "base/metrics.h"
#include "os/net/event_loop.h"
#include "os/net/zones.h"
#include "rpc/reply.h"
#include "rpc/server.h"
#include "server/api/requests.h"
#include "server/members/editor.h"
#include "server/service/call_counts.h"
#include "server/service/member_service.h"
#include "server/service/recent_service.h"
#include "server/service/restore_service.h"
#include "server/service/status_service.h"
#include "server/service/trace_service.h"

namespace rkv::service {

// KV_PROG: the program that clients call, as a front end of api::Requests. procedures.h has the
// table of its procedures. For the loop's thread.
class ClientService {
 public:
  static constexpr std::uint32_t kProgram = KV_PROG;
  static constexpr std::uint32_t kVersion = KV_V1;
  static constexpr std::uint32_t kLastVersion = KV_V2;

  // Adds KV_PROG to `server`, with its replies for an overloaded server and for long datagrams.
  // Makes the server remember the writes that come over UDP. Adds the first metrics. Everything
  // passed by reference must outlive the service, here and below; so must `access`, if there are
  // rules.
  ClientService(api::Requests& requests, rpc::Server& server, Metrics& metrics,
                net::EventLoop& loop, const access::AccessRules* access = nullptr);
  ClientService(const ClientService&) = delete;
  ClientService& operator=(const ClientService&) = delete;

  // Without this, the procedures about members are refused.
  void serve_members(members::Editor& editor, net::Resolver& resolver, JoinTerms terms) {
    members_.emplace(requests_, editor, resolver, std::move(terms));
  }

  // Without access rules, the zone of a caller's address decides. Until this call all are trusted.
  void enforce(net::Zones& zones);
  // Answers a call for which the caller's zone is too low.
  void refuse_address(rpc::ReplyToken token, const access::Needs& needs);

  api::Requests& requests() { return requests_; }
  StatusService& status() { return status_; }
  RecentService& recent() { return recent_; }
  TraceService& traces() { return traces_; }
  RestoreService& restores() { return restores_; }
  std::optional<MemberService>& members() { return members_; }

 private:
  api::Requests& requests_;
  net::Zones* zones_ = nullptr;
  CallCounts counts_;
  StatusService status_;
  RecentService recent_;
  TraceService traces_;
  RestoreService restores_{requests_};
  std::optional<MemberService> members_;
};

}  // namespace rkv::service
