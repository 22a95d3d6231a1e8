#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/ids.h"
#include "os/net/event_loop.h"
#include "os/net/resolver.h"
#include "server/redis/options.h"
#include "server/redis/sentinels.h"
#include "server/redis/server.h"

namespace rkv::redis {

// The Redis servers that hold the data, and which of them is the primary. For the loop's thread.
class Servers {
 public:
  // `primary_changed` is called when primary() is another one, or none. All references must outlive
  // the object.
  Servers(net::EventLoop& loop, net::Resolver& resolver, const Options& options,
          std::function<void()> primary_changed);
  Servers(const Servers&) = delete;
  Servers& operator=(const Servers&) = delete;

  // The server that takes writes; null if there is none.
  Server* primary() { return primary_; }
  const Server* primary() const { return primary_; }
  // A replica that is up, another one each time; null if there is none.
  Server* next_replica();
  // Server::clock_s() of the primary, or else of any server.
  std::optional<std::uint64_t> clock_s() const;

  // Whether it is too early to say that there is no primary.
  bool is_starting() const;
  // Why there is no primary, or what else an operator should know; mostly empty.
  std::string problem() const;
  // Sends what waits, at all servers. Not from within a callback of a command.
  void flush();

 private:
  void use(const std::vector<net::HostPort>& addresses);
  void look();
  Server* choose();
  Server* latest_primary();

  net::EventLoop& loop_;
  net::Resolver& resolver_;
  const Options& options_;
  const std::function<void()> primary_changed_;
  std::vector<std::unique_ptr<Server>> servers_;  // with Sentinels the primary is the first one
  Server* primary_ = nullptr;
  Position latest_epoch_ = 0;  // that any primary had
  std::size_t next_replica_ = 0;
  std::string conflict_;                  // between primaries
  std::unique_ptr<Sentinels> sentinels_;  // null without them
};

}  // namespace rkv::redis
