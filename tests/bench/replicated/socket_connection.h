#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "os/net/byte_stream.h"
#include "os/net/event_loop.h"

namespace rkv::bench {

class SocketConnection;

// Sends what the connections of a loop have written, at the end of each turn. One hook does it for
// all, because the loop looks at every hook in every turn, and there may be 1,000 connections.
class Flusher {
 public:
  explicit Flusher(net::EventLoop& loop);
  ~Flusher();
  Flusher(const Flusher&) = delete;
  Flusher& operator=(const Flusher&) = delete;

  net::EventLoop& loop() { return loop_; }
  void add(SocketConnection& connection);
  void forget(SocketConnection& connection);

 private:
  void flush();

  net::EventLoop& loop_;
  net::EventLoop::HookId hook_ = 0;
  std::vector<SocketConnection*> written_;  // since the last flush
};

// Takes over a connected socket, and makes it non-blocking.
std::unique_ptr<net::ByteStream> stream_of(int descriptor);

// A socket to a server, whose protocol the derived class speaks. Anything unexpected ends the
// bench. For the loop's thread.
class SocketConnection : private net::EventLoop::Handler {
 public:
  SocketConnection(const SocketConnection&) = delete;
  SocketConnection& operator=(const SocketConnection&) = delete;

 protected:
  // Takes over a connected socket. `flusher` must outlive the connection.
  SocketConnection(Flusher& flusher, int descriptor);
  SocketConnection(Flusher& flusher, std::unique_ptr<net::ByteStream> stream);
  ~SocketConnection() override;

  // What is appended here leaves at the end of the turn.
  std::string& output();

 private:
  friend class Flusher;

  // Takes whole messages from the front of the input, and returns how many bytes they had.
  virtual std::size_t take(std::string_view input) = 0;

  void on_ready(std::uint32_t events) override;
  void receive();
  void flush();

  Flusher& flusher_;
  const std::unique_ptr<net::ByteStream> stream_;
  bool is_written_ = false;  // the flusher knows it
  bool watches_output_ = false;
  std::string output_;
  std::size_t sent_ = 0;  // of the output
  std::string input_;     // the beginning of a message
};

}  // namespace rkv::bench
