#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/time.h"
#include "os/net/address.h"
#include "os/net/event_loop.h"
#include "server/redis/reply.h"

namespace rkv::redis {

// The arguments of a command, with its name.
using Arguments = std::vector<std::string>;

// One connection to a Redis server, from its beginning to its end; it does not connect again.
// hiredis does the protocol. Its asynchronous interface is not used, because it aborts the process
// at a reply without a command. For the loop's thread.
class Link final : private net::EventLoop::Handler {
 public:
  // Runs once for each command, in their order. The reply is missing if the connection ended
  // before it came: then it is not known whether the command was run.
  using Done = std::move_only_function<void(const Reply& reply)>;

  // Begins to connect. `ended` runs once, with the reason, when the connection is lost or cannot be
  // made; never within the constructor. It runs before the callbacks of the waiting commands. No
  // callback may destroy the object. The loop must outlive the object.
  using Ended = std::function<void(const std::string& reason)>;
  Link(net::EventLoop& loop, const net::Address& address, Ended ended);
  // Drops the callbacks that have not run.
  ~Link() override;
  Link(const Link&) = delete;
  Link& operator=(const Link&) = delete;

  // Sends a command with the next flush(). The connection ends if the reply takes longer than
  // `timeout`. `done` runs later, also if the connection has ended already.
  void send(const Arguments& command, Duration timeout, Done done);
  // Sends now what can be sent without waiting. Not from within a callback of a command.
  void flush();

  // Ends it. The callbacks run before this returns. Not from within one of them.
  void close(const std::string& reason);

  bool has_ended() const { return context_ == nullptr; }
  std::size_t waiting() const { return waiting_.size(); }

 private:
  struct Waiting {
    TimePoint deadline;
    Done done;
  };

  void on_ready(std::uint32_t events) override;
  void take_replies();
  void want_to_write(bool is_wanted);
  void look_at_time();
  void look_at_time_at(TimePoint when);
  void close_with_error();

  net::EventLoop& loop_;
  const Ended ended_;
  std::unique_ptr<redisContext, decltype(&redisFree)> context_;  // null after the end
  int descriptor_ = -1;                                          // while the loop watches it
  bool wants_to_write_ = false;
  std::deque<Waiting> waiting_;
  net::EventLoop::TimerId timer_ = 0;
};

}  // namespace rkv::redis
