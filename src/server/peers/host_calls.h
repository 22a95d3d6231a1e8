#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/log.h"
#include "base/status.h"
#include "base/time.h"
#include "os/net/address.h"
#include "os/net/event_loop.h"
#include "os/net/resolver.h"
#include "rpc/channel.h"

namespace rkv::peers {

// Connections to the client ports of all hosts of --join, for one round of calls. A name may stand
// for many hosts, and each gets its own connection. For the loop's thread.
class HostCalls {
 public:
  static constexpr std::size_t kHostsMax = 64;  // a name with further ones fails as a whole

  struct Host {
    std::string text;  // for people: the name, with the address if the name has several hosts
    Status failure;    // of the look-up
    std::unique_ptr<rpc::Channel> channel;  // null after a failure
  };
  // Runs for each host when its name is known, or has failed; always in a later turn. `number` is
  // the host's index in hosts(). It must not destroy the object.
  using Found = std::function<void(std::size_t number)>;

  // Looks the names up. One that has no answer by the deadline fails. The references must outlive
  // the object.
  HostCalls(const std::vector<net::HostPort>& names, rpc::ChannelOptions options,
            TimePoint deadline, net::EventLoop& loop, net::Resolver& resolver, Found found);
  // Calls under way fail before this returns.
  ~HostCalls();
  HostCalls(const HostCalls&) = delete;
  HostCalls& operator=(const HostCalls&) = delete;

  const std::vector<Host>& hosts() const { return hosts_; }
  // Whether hosts() has all.
  bool is_complete() const;

 private:
  void take(std::size_t name, const Result<std::vector<net::Address>>& addresses);

  const std::vector<net::HostPort> names_;
  const rpc::ChannelOptions options_;
  net::EventLoop& loop_;
  net::Resolver& resolver_;
  const Found found_;
  NullLogger no_log_;  // the callers say what has failed
  std::vector<bool> is_taken_;
  std::vector<Host> hosts_;
  net::EventLoop::TimerId timer_ = 0;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // look-ups hold it weakly
};

}  // namespace rkv::peers
