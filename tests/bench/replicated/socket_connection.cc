#include "socket_connection.h"

#include <fcntl.h>
#include <sys/epoll.h>

#include <algorithm>
#include <utility>

#include "bench/fail.h"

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

std::unique_ptr<net::ByteStream> stream_of(int descriptor) {
  fcntl(descriptor, F_SETFL, fcntl(descriptor, F_GETFL) | O_NONBLOCK);
  return net::make_tcp_stream(descriptor);
}

SocketConnection::SocketConnection(Flusher& flusher, int descriptor)
    : SocketConnection(flusher, stream_of(descriptor)) {}

SocketConnection::SocketConnection(Flusher& flusher, std::unique_ptr<net::ByteStream> stream)
    : flusher_(flusher), stream_(std::move(stream)) {
  flusher_.loop().watch(stream_->descriptor(), EPOLLIN, this);
}

SocketConnection::~SocketConnection() {
  flusher_.forget(*this);
  flusher_.loop().unwatch(stream_->descriptor());
}

std::string& SocketConnection::output() {
  if (!std::exchange(is_written_, true)) flusher_.add(*this);
  return output_;
}

void SocketConnection::flush() {
  is_written_ = false;
  net::IoResult result = stream_->flush();
  while (result.kind == net::IoResult::Kind::kBytes && sent_ < output_.size()) {
    result = stream_->write(output_.data() + sent_, output_.size() - sent_);
    sent_ += result.bytes;
  }
  if (result.kind == net::IoResult::Kind::kError) fail("cannot send to a server");
  if (sent_ == output_.size()) {
    output_.clear();
    sent_ = 0;
  }
  const bool is_sent = output_.empty() && stream_->buffered_output() == 0;
  if (watches_output_ != is_sent) return;
  watches_output_ = !is_sent;
  flusher_.loop().watch(stream_->descriptor(), watches_output_ ? EPOLLIN | EPOLLOUT : EPOLLIN,
                        this);
}

void SocketConnection::on_ready(std::uint32_t events) {
  if ((events & EPOLLOUT) != 0) flush();
  if ((events & ~std::uint32_t{EPOLLOUT}) == 0) return;
  do {
    receive();
  } while (stream_->has_buffered_input());
}

void SocketConnection::receive() {
  static thread_local char bytes[kReadSize];
  const net::IoResult result = stream_->read(bytes, sizeof bytes);
  if (result.kind == net::IoResult::Kind::kWouldBlock) return;
  if (result.kind != net::IoResult::Kind::kBytes) fail("a server has closed a connection");
  const std::string_view fresh(bytes, result.bytes);
  if (input_.empty()) {
    input_ = fresh.substr(take(fresh));
    return;
  }
  input_ += fresh;
  input_.erase(0, take(input_));
}

}  // namespace rkv::bench
