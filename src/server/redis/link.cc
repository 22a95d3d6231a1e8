#include "server/redis/link.h"

#include <sys/epoll.h>

#include <utility>

#include "base/check.h"

namespace rkv::redis {

Link::Link(net::EventLoop& loop, const net::Address& address, Ended ended)
    : loop_(loop),
      ended_(std::move(ended)),
      context_(redisConnectNonBlock(address.host().c_str(), address.port()), redisFree) {
  RKV_CHECK(context_ != nullptr, "there is memory for a connection");
  if (context_->err != 0) {
    look_at_time_at(loop_.now());
    return;
  }
  descriptor_ = context_->fd;
  loop_.watch(descriptor_, EPOLLIN, this);
}

Link::~Link() {
  loop_.cancel_timer(timer_);
  if (descriptor_ >= 0) loop_.unwatch(descriptor_);
}

void Link::send(const Arguments& command, Duration timeout, Done done) {
  waiting_.push_back({loop_.now() + timeout, std::move(done)});
  if (timer_ == 0) look_at_time_at(has_ended() ? loop_.now() : waiting_.front().deadline);
  if (has_ended()) return;
  std::vector<const char*> arguments;
  std::vector<std::size_t> sizes;
  arguments.reserve(command.size());
  sizes.reserve(command.size());
  for (const std::string& each : command) {
    arguments.push_back(each.data());
    sizes.push_back(each.size());
  }
  const int taken = redisAppendCommandArgv(context_.get(), static_cast<int>(arguments.size()),
                                           arguments.data(), sizes.data());
  RKV_CHECK(taken == REDIS_OK, "there is memory for a command");
  want_to_write(true);
}

void Link::flush() {
  if (has_ended() || !wants_to_write_) return;
  int is_all = 0;
  if (redisBufferWrite(context_.get(), &is_all) != REDIS_OK) return close_with_error();
  want_to_write(is_all == 0);
}

void Link::on_ready(std::uint32_t events) {
  if ((events & ~std::uint32_t{EPOLLOUT}) != 0) take_replies();
  if ((events & EPOLLOUT) != 0) flush();
}

void Link::take_replies() {
  if (redisBufferRead(context_.get()) != REDIS_OK) return close_with_error();
  while (!has_ended()) {
    void* taken = nullptr;
    if (redisGetReplyFromReader(context_.get(), &taken) != REDIS_OK) return close_with_error();
    if (taken == nullptr) return;
    const std::unique_ptr<void, decltype(&freeReplyObject)> owner(taken, freeReplyObject);
    const Reply reply(static_cast<const redisReply*>(taken));
    // Redis refuses a connection this way, as when it has too many.
    if (waiting_.empty()) {
      return close(reply.is_error() ? reason_of(reply.text()) : "it answers without a command");
    }
    Done done = std::move(waiting_.front().done);
    waiting_.pop_front();
    done(reply);
  }
}

void Link::want_to_write(bool is_wanted) {
  if (descriptor_ < 0 || std::exchange(wants_to_write_, is_wanted) == is_wanted) return;
  loop_.watch(descriptor_, is_wanted ? EPOLLIN | EPOLLOUT : EPOLLIN, this);
}

// Replies come in the order of the commands, so the first waiting command has waited longest.
void Link::look_at_time() {
  timer_ = 0;
  if (has_ended()) return close({});
  if (context_->err != 0) return close_with_error();
  if (waiting_.empty()) return;
  if (waiting_.front().deadline <= loop_.now()) return close("it does not answer");
  look_at_time_at(waiting_.front().deadline);
}

void Link::look_at_time_at(TimePoint when) {
  timer_ = loop_.add_timer(when, [this] { look_at_time(); });
}

void Link::close_with_error() {
  close(context_->err == REDIS_ERR_EOF ? "it has closed the connection" : context_->errstr);
}

void Link::close(const std::string& reason) {
  loop_.cancel_timer(std::exchange(timer_, 0));
  if (!has_ended()) {
    if (descriptor_ >= 0) loop_.unwatch(std::exchange(descriptor_, -1));
    context_.reset();
    ended_(reason);
  }
  for (Waiting& each : std::exchange(waiting_, {})) each.done(Reply::kMissing);
}

}  // namespace rkv::redis
