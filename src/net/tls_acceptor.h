#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/log.h"
#include "base/repeated_lines.h"
#include "base/time.h"
#include "net/address.h"
#include "net/byte_stream.h"
#include "net/event_loop.h"
#include "net/tls_context.h"
#include "net/tls_stream.h"

namespace rkv::net {

struct HandshakeLimits {
  std::size_t under_way_max = 2048;  // further connections are closed at once
  std::size_t per_host_max = 256;    // the same
  Duration timeout = seconds(10);
  // A handshake takes a hundred times as long as a call. When they have taken this long in a turn,
  // the others wait for the next one. So a flood of them delays no heartbeat.
  Duration per_turn = milliseconds(2);
};

// Does the TLS handshakes of a server, within limits, and logs why one has failed. For the loop's
// thread.
class TlsAcceptor {
 public:
  // Gets a stream whose handshake is done. It may have buffered input and output already.
  using Accepted = std::function<void(std::unique_ptr<ByteStream> stream, const Address& from)>;

  // The loop and the logger must outlive the acceptor. `name` is its name in log lines.
  TlsAcceptor(EventLoop& loop, Logger& logger, std::string name,
              std::shared_ptr<const TlsContext> context, const HandshakeLimits& limits,
              Accepted accepted);
  ~TlsAcceptor();
  TlsAcceptor(const TlsAcceptor&) = delete;
  TlsAcceptor& operator=(const TlsAcceptor&) = delete;

  // The loop must not watch the stream's descriptor. `accepted` never runs from within this.
  void begin(std::unique_ptr<ByteStream> stream, const Address& from, TlsTerms terms);
  // Closes the connections whose handshakes are under way.
  void cancel_all();
  // Handshakes that have failed, or were over a limit. A connection that the other side closes
  // without a byte is none.
  std::uint64_t failures() const { return failures_; }

 private:
  struct Handshake;

  void enqueue(std::uint64_t number);
  void run_ready();
  void step(std::uint64_t number);
  std::unique_ptr<TlsStream> remove(std::uint64_t number);
  void note_failure(const std::string& host, const std::string& reason);

  EventLoop& loop_;
  Logger& logger_;
  const std::string name_;
  const std::shared_ptr<const TlsContext> context_;
  const HandshakeLimits limits_;
  const Accepted accepted_;
  const EventLoop::HookId hook_;
  std::map<std::uint64_t, std::unique_ptr<Handshake>> handshakes_;
  std::map<std::string, std::size_t> per_host_;
  // Those that can go on, and are not watched meanwhile. The hosts take turns, so that one with few
  // handshakes does not wait behind a flood.
  std::map<std::string, std::deque<std::uint64_t>> ready_;
  std::string last_host_;
  std::uint64_t last_number_ = 0;
  std::uint64_t failures_ = 0;
  RepeatedLines lines_;
};

}  // namespace rkv::net
