#include "socket_connection.h"

#include <fcntl.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "../fail.h"

namespace rkv::bench {
namespace {

constexpr std::size_t kReadSize = 256 * 1024;

}  // namespace

Flusher::Flusher(net::EventLoop& loop) : loop_(loop) {
  hook_ = loop_.add_turn_hook(net::EventLoop::TurnPhase::kFlush, [this] { flush(); });
}

Flusher::~Flusher() { loop_.remove_turn_hook(hook_); }

void Flusher::add(SocketConnection& connection) {
  written_.push_back(&connection);
  loop_.request_turn();
}

void Flusher::forget(SocketConnection& connection) {
  written_.erase(std::remove(written_.begin(), written_.end(), &connection), written_.end());
}

void Flusher::flush() {
  for (SocketConnection* const connection : std::exchange(written_, {})) connection->flush();
}

SocketConnection::SocketConnection(Flusher& flusher, int descriptor)
    : flusher_(flusher), descriptor_(descriptor) {
  fcntl(descriptor_, F_SETFL, fcntl(descriptor_, F_GETFL) | O_NONBLOCK);
  flusher_.loop().watch(descriptor_, EPOLLIN, this);
}

SocketConnection::~SocketConnection() {
  flusher_.forget(*this);
  flusher_.loop().unwatch(descriptor_);
  close(descriptor_);
}

std::string& SocketConnection::output() {
  if (!std::exchange(is_written_, true)) flusher_.add(*this);
  return output_;
}

void SocketConnection::flush() {
  is_written_ = false;
  const ssize_t count =
      send(descriptor_, output_.data() + sent_, output_.size() - sent_, MSG_NOSIGNAL);
  if (count < 0 && errno != EAGAIN) fail_errno("cannot send to a server");
  if (count > 0) sent_ += static_cast<std::size_t>(count);
  const bool is_sent = sent_ == output_.size();
  if (is_sent) {
    output_.clear();
    sent_ = 0;
  }
  if (watches_output_ != is_sent) return;
  watches_output_ = !is_sent;
  flusher_.loop().watch(descriptor_, watches_output_ ? EPOLLIN | EPOLLOUT : EPOLLIN, this);
}

void SocketConnection::on_ready(std::uint32_t events) {
  if ((events & EPOLLOUT) != 0) flush();
  if ((events & ~std::uint32_t{EPOLLOUT}) == 0) return;
  static char bytes[kReadSize];
  const ssize_t count = recv(descriptor_, bytes, sizeof bytes, 0);
  if (count < 0 && errno == EAGAIN) return;
  if (count <= 0) fail("a server has closed a connection");
  const std::string_view fresh(bytes, static_cast<std::size_t>(count));
  if (input_.empty()) {
    input_ = fresh.substr(take(fresh));
    return;
  }
  input_ += fresh;
  input_.erase(0, take(input_));
}

}  // namespace rkv::bench
