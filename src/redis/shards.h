#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "net/event_loop.h"
#include "net/resolver.h"
#include "redis/options.h"
#include "redis/server.h"
#include "redis/slots.h"

namespace rkv::redis {

// The servers of a Redis Cluster, and which primary has which slots. Any server that is up knows
// that. For the loop's thread.
class Shards {
 public:
  static constexpr std::size_t kServersMax = 1000;  // further ones are not used

  // `changed` is called when a server has come up, or slots have another owner. All references must
  // outlive the object.
  Shards(net::EventLoop& loop, net::Resolver& resolver, const Options& options,
         std::function<void()> changed);
  ~Shards();
  Shards(const Shards&) = delete;
  Shards& operator=(const Shards&) = delete;

  // The primary that has this slot; null if it is not known or not up.
  Server* owner(std::uint32_t slot);
  // The server with this "host:port"; null if it is not up. It is connected to if it is new.
  Server* server(const std::string& name);
  // A server reports that the slot now belongs to the server with this name.
  void moved(std::uint32_t slot, const std::string& name);

  // Why calls cannot be made, for some or all keys; mostly empty.
  const std::string& problem() const;
  bool is_starting() const { return !is_known_; }
  // Sends what waits, at all servers. Not from within a callback of a command.
  void flush();

 private:
  Server* find(const std::string& name);
  std::string find_problem() const;
  void look();
  void take(const Server& from, const Reply& slots);

  net::EventLoop& loop_;
  net::Resolver& resolver_;
  const Options& options_;
  const std::function<void()> changed_;
  std::map<std::string, std::unique_ptr<Server>> servers_;  // by name; none is ever removed
  std::array<Server*, kSlots> owners_{};
  net::EventLoop::TimerId timer_ = 0;
  std::size_t next_ = 0;  // of the servers to ask
  bool is_known_ = false;
  mutable std::string problem_;
  mutable bool is_problem_old_ = true;  // something has changed since problem_ was found
};

}  // namespace rkv::redis
