#include "redis/link.h"

#include <hiredis/async.h>
#include <sys/epoll.h>

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace rkv::redis {

// The functions that hiredis calls.
struct Link::Callbacks {
  static Link& link_of(void* data) { return *static_cast<Link*>(data); }

  static void add_read(void* data) { link_of(data).want(EPOLLIN, true); }
  static void del_read(void* data) { link_of(data).want(EPOLLIN, false); }
  static void add_write(void* data) { link_of(data).want(EPOLLOUT, true); }
  static void del_write(void* data) { link_of(data).want(EPOLLOUT, false); }
  // The descriptor is closed afterwards.
  static void clean_up(void* data) {
    Link& link = link_of(data);
    link.loop_.unwatch(link.descriptor_);
    link.descriptor_ = -1;
  }
  // No reply: hiredis is about to free the context, and takes no more commands.
  static void reply(redisAsyncContext* context, void* reply, void* data) {
    if (reply == nullptr) link_of(data).end(context->c.errstr);
    link_of(data).answered(Reply(static_cast<const redisReply*>(reply)));
  }
  static void connected(const redisAsyncContext* context, int status) {
    if (status != REDIS_OK) link_of(context->data).end(context->c.errstr);
  }
  static void disconnected(const redisAsyncContext* context, int /*status*/) {
    link_of(context->data).end(context->c.errstr);
  }
};

Link::Link(net::EventLoop& loop, const net::Address& address, std::function<void()> ended)
    : loop_(loop), ended_(std::move(ended)) {
  context_ = redisAsyncConnect(address.host().c_str(), address.port());
  RKV_CHECK(context_ != nullptr, "there is memory for a connection");
  if (context_->err != 0) {
    redisAsyncContext* const failed = context_;
    end(failed->c.errstr);
    redisAsyncFree(failed);
    return;
  }
  descriptor_ = context_->c.fd;
  context_->data = this;
  context_->ev.data = this;
  context_->ev.addRead = Callbacks::add_read;
  context_->ev.delRead = Callbacks::del_read;
  context_->ev.addWrite = Callbacks::add_write;
  context_->ev.delWrite = Callbacks::del_write;
  context_->ev.cleanup = Callbacks::clean_up;
  redisAsyncSetDisconnectCallback(context_, Callbacks::disconnected);
  redisAsyncSetConnectCallback(context_, Callbacks::connected);
}

Link::~Link() {
  is_dropping_ = true;
  loop_.cancel_timer(timer_);
  if (context_ != nullptr) redisAsyncFree(std::exchange(context_, nullptr));
}

void Link::send(const Arguments& command, Duration timeout, Done done) {
  RKV_CHECK(context_ != nullptr, "an ended connection takes no commands");
  std::vector<const char*> arguments;
  std::vector<std::size_t> sizes;
  arguments.reserve(command.size());
  sizes.reserve(command.size());
  for (const std::string& each : command) {
    arguments.push_back(each.data());
    sizes.push_back(each.size());
  }
  waiting_.push_back({loop_.now() + timeout, std::move(done)});
  const int taken =
      redisAsyncCommandArgv(context_, Callbacks::reply, this, static_cast<int>(arguments.size()),
                            arguments.data(), sizes.data());
  RKV_CHECK(taken == REDIS_OK, "a connection that has not ended takes commands");
  if (timer_ == 0) look_at_time();
}

void Link::flush() {
  const bool is_connected = context_ != nullptr && (context_->c.flags & REDIS_CONNECTED) != 0;
  if (is_connected && (events_ & EPOLLOUT) != 0) redisAsyncHandleWrite(context_);
}

// Each call may end the connection.
void Link::on_ready(std::uint32_t events) {
  if ((events & EPOLLOUT) != 0) redisAsyncHandleWrite(context_);
  if ((events & ~std::uint32_t{EPOLLOUT}) != 0 && context_ != nullptr) {
    redisAsyncHandleRead(context_);
  }
}

void Link::want(std::uint32_t event, bool is_wanted) {
  const std::uint32_t events = is_wanted ? events_ | event : events_ & ~event;
  if (events == events_ || descriptor_ < 0) return;
  events_ = events;
  loop_.watch(descriptor_, events_, this);
}

void Link::answered(const Reply& reply) {
  if (is_dropping_) return;
  RKV_CHECK(!waiting_.empty(), "each reply belongs to a command");
  Done done = std::move(waiting_.front().done);
  waiting_.pop_front();
  done(reply);
}

// Replies come in the order of the commands, so the first waiting command has waited longest.
void Link::look_at_time() {
  timer_ = 0;
  if (waiting_.empty() || context_ == nullptr) return;
  const TimePoint deadline = waiting_.front().deadline;
  if (deadline <= loop_.now()) {
    close("it does not answer");
    return;
  }
  timer_ = loop_.add_timer(deadline, [this] { look_at_time(); });
}

void Link::close(const char* reason) {
  if (context_ == nullptr) return;
  redisAsyncContext* const closed = context_;
  end(reason);
  redisAsyncFree(closed);  // runs the callbacks
}

// The first call counts.
void Link::end(const char* reason) {
  if (is_dropping_ || context_ == nullptr) return;
  context_ = nullptr;
  reason_ = *reason == '\0' ? "it has closed the connection" : reason;
  loop_.cancel_timer(std::exchange(timer_, 0));
  loop_.post(ended_);
}

}  // namespace rkv::redis
