#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "base/time.h"
#include "os/net/address.h"
#include "os/net/event_loop.h"
#include "os/net/resolver.h"
#include "server/redis/info.h"
#include "server/redis/link.h"
#include "server/redis/options.h"
#include "server/redis/scripts.h"

namespace rkv::redis {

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
  const net::HostPort& address() const { return address_; }
  Role role() const { return role_; }
  // Why it is down.
  const std::string& problem() const { return problem_; }
  // What an operator should know of it as a primary, with its name; mostly empty.
  std::string warning() const;
  // Fails with the warning if it must get no writes of clients.
  Status check_writes() const;

  // As it last reported, while it is not down.
  Position position() const { return position_; }       // of the last write that it has
  Position epoch() const { return epoch_; }             // the first position of its epoch
  std::uint64_t keys() const { return keys_; }          // how many it has
  std::uint32_t replicas() const { return replicas_; }  // those that are connected to it

  // Its clock in seconds since 1970, counted on from its last report. Nothing before the first.
  std::optional<std::uint64_t> clock_s() const;

  const std::string& node_id() const { return node_id_; }  // in a Redis Cluster
  // Whether it lacks the write at this position, which a primary has made.
  bool lacks(Position seen) const;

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
  // For a replica, while there is no primary: connects again from time to time. The name or the
  // address of a managed Redis leads to the new primary after a failover. Reads go on meanwhile.
  void follow_name();

 private:
  void connect();
  void connected_to(const net::Address& address);
  bool move_if_wanted();
  void greet(Link& link);
  void ask_version();
  void load_scripts();
  void look();
  void ask_time();
  void ask_rights();
  void ask_state();
  void take_info(std::string_view info);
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
  std::unique_ptr<Link> former_reads_;          // it gets its last replies
  std::optional<net::Address> wanted_address_;  // for the next look
  TimePoint follow_at_;
  std::optional<std::uint64_t> reported_s_;  // by its clock
  TimePoint reported_at_;
  std::uint64_t connections_ = 0;  // pairs so far
  net::EventLoop::TimerId timer_ = 0;
  std::array<std::string, kScripts> script_ids_;
  std::size_t next_address_ = 0;  // of those that its name has
  bool is_reached_ = false;       // it has answered on these connections
  std::string look_error_;        // while it looks: the first error
  bool is_new_ = true;
  bool is_failing_ = false;  // until it connects again
  bool is_looking_ = false;
  std::string problem_ = "not connected yet";
  Role role_ = Role::kDown;
  Position position_ = 0;
  Position epoch_ = 0;
  std::uint64_t keys_ = 0;
  std::uint32_t replicas_ = 0;
  std::string lost_;  // the value of kLostKey
  std::string node_id_;
  Memory memory_;
  bool has_had_copy_ = false;
  std::string why_not_durable_;
  std::optional<std::string> denied_;  // the commands that the user may not run; none: not asked
  // Callbacks of the resolver and the loop hold this weakly.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace rkv::redis
