#pragma once

#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "base/log.h"
#include "base/status.h"
#include "client/core/client.h"
#include "model/restore/messages.h"
#include "os/net/event_loop.h"
#include "os/net/resolver.h"
#include "rpc/call_channel.h"

namespace rkv::cli {

// A connection to each member of a cluster, for the calls of RESTORE. Every function blocks.
class MemberCalls {
 public:
  struct Member {
    ReplicaId id;
    client::Server server;
    Result<restore::Report> report = Status::unavailable("it was not asked");  // the last answer
    bool may_pass = false;  // see client::send_restore()
    std::unique_ptr<rpc::CallChannel> channel = nullptr;
  };

  MemberCalls(client::Target target, Duration timeout)
      : target_(std::move(target)), timeout_(timeout) {}

  // Finds all members of the cluster that `client` works with, and gets their reports. This host
  // may know them by other addresses than they do, so the servers that were named come first. A
  // load balancer is no address of a member.
  Status find_members(client::Client& client);
  // In the order of their numbers, so the driver is the first.
  std::span<Member> all() { return members_; }
  const client::Target& target() const { return target_; }

  // Calls these members at the same time, once.
  void call_once(std::span<Member> members, const restore::Request& request, Duration timeout);
  // The same, with retries until the timeout or a signal. Returns the first failure.
  Status call(std::span<Member> members, const restore::Request& request);
  void pause(Duration time);

 private:
  Member connect(const client::Server& server);
  bool is_balancer(const Member& named);

  const client::Target target_;
  const Duration timeout_;
  NullLogger logger_;
  net::EventLoop loop_;
  net::Resolver resolver_{loop_};
  std::vector<Member> members_;
};

}  // namespace rkv::cli
