#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/time.h"
#include "base/unique_function.h"
#include "net/address.h"
#include "net/event_loop.h"
#include "redis/reply.h"

struct redisAsyncContext;

namespace rkv::redis {

// The arguments of a command, with its name.
using Arguments = std::vector<std::string>;

// One connection to a Redis server, from its beginning to its end; it does not connect again.
// hiredis does the protocol. For the loop's thread.
class Link final : private net::EventLoop::Handler {
 public:
  // Runs once for each command, in their order. The reply is missing if the connection ended
  // before it came: then it is not known whether the command was run.
  using Done = UniqueFunction<void(const Reply& reply)>;

  // Begins to connect. `ended` runs once, after the callbacks of all commands, when the connection
  // is lost or cannot be made. It must not destroy the object. The loop must outlive the object.
  Link(net::EventLoop& loop, const net::Address& address, std::function<void()> ended);
  // Drops the callbacks that have not run.
  ~Link() override;
  Link(const Link&) = delete;
  Link& operator=(const Link&) = delete;

  // Sends a command with the next flush(). The connection ends if the reply takes longer than
  // `timeout`. Must not be called after the end.
  void send(const Arguments& command, Duration timeout, Done done);
  // Sends now what can be sent without waiting. Not from within a callback of a command.
  void flush();

  // Ends it. The callbacks run before this returns. Not from within one of them.
  void close(const char* reason);

  bool has_ended() const { return context_ == nullptr; }
  // Why it has ended.
  const std::string& reason() const { return reason_; }
  std::size_t waiting() const { return waiting_.size(); }

 private:
  struct Waiting {
    TimePoint deadline;
    Done done;
  };
  struct Callbacks;

  void on_ready(std::uint32_t events) override;
  void want(std::uint32_t event, bool is_wanted);
  void answered(const Reply& reply);
  void look_at_time();
  void end(const char* reason);

  net::EventLoop& loop_;
  std::function<void()> ended_;
  redisAsyncContext* context_ = nullptr;  // until the end; hiredis frees it
  int descriptor_ = -1;
  std::uint32_t events_ = 0;
  std::deque<Waiting> waiting_;
  net::EventLoop::TimerId timer_ = 0;
  std::string reason_;
  bool is_dropping_ = false;  // the destructor runs
};

}  // namespace rkv::redis
