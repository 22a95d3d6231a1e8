#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/time.h"
#include "net/address.h"
#include "net/event_loop.h"
#include "net/resolver.h"
#include "redis/link.h"
#include "redis/options.h"
#include "redis/scripts.h"

namespace rkv::redis {

// The first error of Redis 'ERR something bad' as a reason for people.
std::string reason_of(std::string_view error);

// One Redis server: the connections to it, and its role and position. Reconnects by itself. For the
// loop's thread.
class Server {
 public:
  enum class Role { kDown, kPrimary, kReplica };

  // `changed` is called when role() or other answers below may have changed. The options and the
  // other references must outlive the object.
  Server(net::EventLoop& loop, net::Resolver& resolver, const Options& options,
         net::HostPort address, std::function<void()> changed);
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  const std::string& name() const { return name_; }  // "host:port"
  Role role() const { return role_; }
  // Why it is down.
  const std::string& problem() const { return problem_; }

  // As it last reported, while it is not down.
  Position position() const { return position_; }       // of the last write that it has
  Position epoch() const { return epoch_; }             // the first position of its epoch
  std::uint64_t keys() const { return keys_; }          // how many it has
  std::uint32_t replicas() const { return replicas_; }  // those that are connected to it

  // The connections, while it is not down. WAIT blocks a connection, so reads have one of their
  // own.
  Link& writes() { return *writes_; }
  Link& reads() { return *reads_; }

  // The beginning of a command that runs a script; its arguments follow. `by_text`: the server may
  // have forgotten the script. `tag`: of the slot, in a Redis Cluster.
  Arguments command_for(Script script, bool by_text, std::string_view tag = {}) const;

  // Whether it has neither answered nor failed yet.
  bool is_new() const { return is_new_; }
  // Sends what waits. Not from within a callback of a command.
  void flush();
  // Ends the connections; the callbacks run before this returns. Not from within one of them.
  void close();

  // Asks for its role as soon as possible, because it has refused a write.
  void look_again();

 private:
  void connect();
  void connected_to(const net::Address& address);
  void greet(Link& link);
  void ask_version();
  void load_scripts();
  void look();
  void take_info(const Reply& info);
  void ended();
  void fail(std::string problem);
  void set_timer(Duration after, std::function<void()> task);

  net::EventLoop& loop_;
  net::Resolver& resolver_;
  const Options& options_;
  const net::HostPort address_;
  const std::string name_;
  const std::function<void()> changed_;
  std::unique_ptr<Link> writes_;
  std::unique_ptr<Link> reads_;
  net::EventLoop::TimerId timer_ = 0;
  std::array<std::string, kScripts> script_ids_;
  std::string look_error_;  // while it looks: the first error
  bool is_new_ = true;
  bool is_failing_ = false;  // until it connects again
  bool is_looking_ = false;
  std::string problem_ = "not connected yet";
  Role role_ = Role::kDown;
  Position position_ = 0;
  Position epoch_ = 0;
  std::uint64_t keys_ = 0;
  std::uint32_t replicas_ = 0;
  // Callbacks of the resolver and the loop hold this weakly.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace rkv::redis
