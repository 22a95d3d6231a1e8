#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/log.h"
#include "base/metrics.h"
#include "base/status.h"
#include "base/time.h"
#include "etcd/proto/call.h"
#include "etcd/proto/memory_budget.h"
#include "etcd/transport/stall_timer.h"
#include "os/http/guard.h"
#include "os/net/byte_stream.h"
#include "os/net/event_loop.h"
#include "os/net/listen_address.h"
#include "os/net/port.h"
#include "os/net/tls_context.h"

namespace rkv::etcd {

// The connections of etcd's clients. The first bytes of each say whether it has gRPC or JSON. All
// output of a turn leaves in one write for each connection. For the loop's thread.
class Server {
 public:
  struct Limits {
    std::size_t connections_max = 16'384;  // a further one is closed
    net::HandshakeLimits handshakes = {};
  };
  // A connection is closed if it has sent nothing at all for so long, or has read none of its
  // output.
  static constexpr Duration kSilenceMax = StallTimer::kStallMax;

  // All references must outlive the object. With `tls`, every connection must have TLS. If it has
  // roots, every client must show a certificate from them. While `memory` is exceeded, the
  // connection with the most of it is closed.
  Server(net::EventLoop& loop, Logger& logger, Service& service, Budget& memory,
         const Limits& limits, const std::shared_ptr<const net::TlsContext>& tls,
         const http::Guard& guard);
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  Status listen(const std::vector<net::ListenAddress>& addresses);
  // Takes no new connection or call, and ends the streams. Other calls are still answered.
  void stop();
  bool has_connections() const { return !connections_.empty(); }
  // The server must outlive the use of the registry.
  void add_to(Metrics& metrics) const;

 private:
  class Connection;
  using Number = std::uint64_t;

  void add(std::unique_ptr<net::ByteStream> stream, const net::Address& from);
  void account();
  void flush();
  void tick();
  // `why`: for the log; empty if it is no trouble.
  void close(Number number, std::string_view why);
  void warn_of_close(const std::string& host, std::string_view why);

  net::EventLoop& loop_;
  Service& service_;
  const http::Guard& guard_;
  const Budget& memory_;
  Reservation reserved_;  // for all connections
  net::Port port_;
  std::map<Number, std::unique_ptr<Connection>> connections_;
  Number last_number_ = 0;
  std::vector<Number> woken_;  // have work at the end of the turn
  std::size_t bytes_ = 0;      // of all connections
  // The part of bytes_ that is counted more than once.
  const std::shared_ptr<std::size_t> shared_bytes_ = std::make_shared<std::size_t>();
  std::string buffer_;  // for reads
  net::EventLoop::HookId hook_;
  net::EventLoop::TimerId timer_ = 0;
};

}  // namespace rkv::etcd
