#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "os/net/event_loop.h"
#include "os/net/resolver.h"
#include "server/redis/options.h"
#include "server/redis/server.h"
#include "server/redis/slots.h"

namespace rkv::redis {

// The servers of a Redis Cluster, and which primary has which slots. Any server of the cluster can
// tell that. But a server may leave and join another cluster, and another server may get its
// address. So a map of slots is believed only from a server that knows the owners of the present
// map, and an owner is used only while it has the node id that the map gives. For the loop's
// thread.
class Shards {
 public:
  static constexpr std::size_t kServersMax = 2000;  // further ones are not used

  // `changed` is called when a server has come up, or slots have another owner. All references must
  // outlive the object.
  Shards(net::EventLoop& loop, net::Resolver& resolver, const Options& options,
         std::function<void()> changed);
  ~Shards();
  Shards(const Shards&) = delete;
  Shards& operator=(const Shards&) = delete;

  // A server that these two return stays until the callbacks of its commands have run.
  // The primary that has this slot; null if it is not known or not up.
  Server* owner(std::uint32_t slot);
  // The server at this address; null if it is not up. It is connected to if it is new.
  Server* server(const net::HostPort& address);
  // Asks this server for its map now, because it has redirected a call.
  void refresh_from(const Server& server);

  // Why owner() or server() has returned null.
  std::string why_no_owner() const;
  // Why some or all keys have no owner, or what else an operator should know; mostly empty.
  const std::string& problem() const;
  bool is_starting() const;
  // The median of Server::clock_s() among the owners of slots.
  std::optional<std::uint64_t> clock_s() const;
  // Sends what waits, at all servers. Not from within a callback of a command.
  void flush();

 private:
  struct Node {
    std::unique_ptr<Server> server;
    std::string id;             // as the map gives it; empty if it does not
    std::size_t slots = 0;      // that it owns in the map
    TimePoint named;            // when a map or a redirection last named it
    bool is_seed = false;       // the options name it, so it is never removed
    bool is_foreign = false;    // its last map was that of another cluster
    bool is_asked = false;      // its map is awaited
    bool has_answered = false;  // that question, at least once
  };

  Node* find(const net::HostPort& address);
  Node* find_named(const Reply& named, const Server& by);
  static std::string why_unusable(const Node& node);
  static bool is_usable(const Node& node);
  std::string find_problem() const;
  void look();
  void remove_former_servers();
  void ask(Node& node);
  bool knows_the_owners(std::string_view nodes) const;
  void take(const Server& from, const Reply& slots);

  net::EventLoop& loop_;
  net::Resolver& resolver_;
  const Options& options_;
  const std::function<void()> changed_;
  std::map<std::string, Node> nodes_;  // by the name of the server
  std::array<Node*, kSlots> owners_{};
  net::EventLoop::TimerId timer_ = 0;
  std::size_t next_ = 0;  // of the servers to ask
  bool is_known_ = false;
  TimePoint believed_;  // when the last map was asked for that was believed
  mutable std::string problem_;
  mutable bool has_all_owners_ = false;  // when problem_ was found
  mutable bool is_problem_old_ = true;   // something has changed since problem_ was found
};

}  // namespace rkv::redis
