#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "base/env/timers.h"
#include "base/log.h"
#include "client/core/client_id.h"
#include "client/core/target.h"
#include "os/net/event_loop.h"
#include "os/net/loop_timers.h"
#include "os/net/resolver.h"
#include "rpc/call_channel.h"

namespace rkv::client {

// All that an AsyncClient needs from the outside. The simulator has its own. For one thread.
class Environment {
 public:
  virtual ~Environment() = default;

  virtual env::Timers& timers() = 0;
  // The channel must not outlive the environment.
  virtual std::unique_ptr<rpc::CallChannel> open_channel(const Target& target, const Server& server,
                                                         const ConnectOptions& options) = 0;
  // See net::Resolver.
  virtual void look_ahead(const std::string& host) = 0;
  // See draw_client_id().
  virtual std::uint64_t draw_id() = 0;
};

// The real network, on a loop that must outlive the object.
class LoopEnvironment final : public Environment {
 public:
  explicit LoopEnvironment(net::EventLoop& loop) : loop_(loop) {}

  env::Timers& timers() override { return timers_; }
  std::unique_ptr<rpc::CallChannel> open_channel(const Target& target, const Server& server,
                                                 const ConnectOptions& options) override {
    return target.open_channel(server, options, loop_, resolver_, logger_);
  }
  void look_ahead(const std::string& host) override { resolver_.look_ahead(host); }
  std::uint64_t draw_id() override { return draw_client_id(); }

 private:
  net::EventLoop& loop_;
  net::LoopTimers timers_{loop_};
  net::Resolver resolver_{loop_};
  NullLogger logger_;
};

}  // namespace rkv::client
