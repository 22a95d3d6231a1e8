#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/log.h"
#include "base/status.h"
#include "base/time.h"
#include "os/http/guard.h"
#include "os/net/address.h"
#include "os/net/byte_stream.h"
#include "os/net/event_loop.h"
#include "os/net/listen_address.h"
#include "os/net/port.h"

namespace rkv::http {

struct Response {
  int status = 200;
  std::string_view content_type = "text/plain; charset=utf-8";  // a constant
  std::string body = {};
};

// A small HTTP/1.1 server for GET and HEAD. A connection has one request at a time, so it holds one
// response at most. For the loop's thread.
class Server {
 public:
  struct Limits {
    std::size_t connections_max = 1024;  // a further one is closed
    std::size_t connections_per_host_max = 1024;
    Duration idle_timeout = seconds(600);
    Duration request_timeout = seconds(30);  // from its first byte to its last
    Duration write_timeout = seconds(30);    // for a whole response
    // When requests have taken this long in a turn, the others wait for the next one.
    Duration per_turn = milliseconds(1);
    net::HandshakeLimits handshakes;
  };
  // Call it once, now or later. It does nothing if the connection or the server is gone.
  using Respond = std::function<void(const Response& response)>;
  using Handler = std::function<void(Respond respond)>;

  // The loop and the logger must outlive the server. With `tls` it speaks HTTPS only, and asks for
  // no certificate.
  Server(net::EventLoop& loop, Logger& logger, const Limits& limits,
         const std::shared_ptr<const net::TlsContext>& tls);
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // What a Guard checks of a request for a page.
  enum class Kind {
    kPage,     // the address and the Host
    kMetrics,  // the address
    kProbe,    // nothing, but a public address gets only the status code
  };
  void add(std::string path, Handler handler, Kind kind = Kind::kPage) {
    pages_[std::move(path)] = {std::move(handler), kind};
  }
  // Until this call, everybody gets all pages. The guard must outlive the server.
  void set_guard(const Guard& guard) { guard_ = &guard; }
  // Returns the URL of the first address.
  Result<std::string> listen(const std::vector<net::ListenAddress>& addresses);
  std::size_t connections() const { return connections_.size(); }

 private:
  class Connection;
  using Number = std::uint64_t;
  struct Page {
    Handler handler;
    Kind kind = Kind::kPage;
  };

  void take(std::unique_ptr<net::ByteStream> stream, const net::Address& from);
  void enqueue(Number number);
  void run_ready();
  void sweep();

  net::EventLoop& loop_;
  const Limits limits_;
  const net::EventLoop::HookId hook_;
  net::Port port_;
  std::map<std::string, Page> pages_;
  const Guard* guard_ = nullptr;
  std::map<Number, std::shared_ptr<Connection>> connections_;  // a Respond holds its own weakly
  std::deque<Number> ready_;                                   // they can go on
  Number last_number_ = 0;
  net::EventLoop::TimerId timer_ = 0;
};

}  // namespace rkv::http
