#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/log.h"
#include "base/repeated_lines.h"
#include "base/status.h"
#include "base/time.h"
#include "os/net/address.h"
#include "os/net/byte_stream.h"
#include "os/net/event_loop.h"
#include "os/net/listen_address.h"
#include "os/net/tls_context.h"
#include "os/net/tls_stream.h"

namespace rkv::net {

struct HandshakeLimits {
  // A further connection is closed at once, unless it can take the place of a stalled handshake.
  std::size_t under_way_max = 2048;
  std::size_t per_host_max = 256;              // the same
  Duration stalled_after = milliseconds(250);  // if it still waits for the other side then
  Duration timeout = seconds(10);
  // A handshake takes a hundred times as long as a call. When they have taken this long in a turn,
  // the others wait for the next one. So a flood of them delays no heartbeat.
  Duration per_turn = milliseconds(2);
};

// The TCP port of a server. It listens, accepts, does the TLS handshakes, and counts the open
// connections. The server owns the streams that it gets. For the loop's thread.
//
// The port does not spin when descriptors run out. It keeps one in reserve, and gives it up to
// accept and close the next connection, so that the client learns at once. Then it pauses.
class Port {
 public:
  struct Limits {
    std::size_t connections_max;
    std::size_t connections_per_host_max = SIZE_MAX;
  };
  enum class Entry { kCounted, kPortIsFull, kHostIsFull };
  // After a handshake, the stream may have buffered input and output already.
  using Accepted = std::function<void(std::unique_ptr<ByteStream> stream, const Address& from)>;

  // The loop and the logger must outlive the port. `name` is its name in log lines.
  Port(EventLoop& loop, Logger& logger, std::string name, const Limits& limits, Accepted accepted);
  ~Port();
  Port(const Port&) = delete;
  Port& operator=(const Port&) = delete;

  // Each connection begins with a handshake, and `accepted` gets it only after that.
  void require_tls(std::shared_ptr<const TlsContext> context, const HandshakeLimits& limits,
                   TlsTerms terms);
  // `accepted` still gets connections without TLS. The server may give one back with begin_tls().
  // `secured` gets it after the handshake.
  void offer_tls(std::shared_ptr<const TlsContext> context, const HandshakeLimits& limits,
                 Accepted secured);
  // The port must have TLS, and the loop must not watch the stream. No callback runs within this.
  void begin_tls(std::unique_ptr<ByteStream> stream, const Address& from, TlsTerms terms);
  // Closes the connections whose handshakes are under way.
  void cancel_handshakes();
  bool has_tls() const { return tls_ != nullptr; }
  // Includes those over a limit, but not a connection that the other side closes without a byte.
  std::uint64_t handshakes_failed() const { return handshakes_failed_; }

  // Listens at one more address; with port 0 the kernel picks the port. Returns the bound address.
  Result<Address> listen(const Address& address);
  // The same for several. An optional one may fail. Returns the first address that is bound.
  Result<Address> listen(const std::vector<ListenAddress>& addresses);
  // The same with a socket that listens already. The port owns the socket, also on failure.
  Result<Address> listen_on(int descriptor);
  void stop_listening();

  // Counts one more connection of this host, unless a limit is reached. When a counted connection
  // closes, the server calls leave().
  [[nodiscard]] Entry enter(const std::string& host) { return connections_.enter(host); }
  void leave(const std::string& host) { connections_.leave(host); }
  // What enter() would return. If both limits are reached, it is kHostIsFull.
  Entry room_for(const std::string& host) const { return connections_.room_for(host); }

  // Logs a warning that callers can cause at any rate. The same line is logged again only at
  // growing intervals.
  void warn(const std::string& line);
  // The same at the level info.
  void inform(const std::string& line);

 private:
  class Listener;
  struct Handshake;
  // Of connections, or of handshakes.
  struct Count {
    Entry room_for(const std::string& host) const;
    Entry enter(const std::string& host);
    void leave(const std::string& host);

    Limits limits;
    std::size_t all = 0;
    std::map<std::string, std::size_t> per_host = {};
  };

  void take(int descriptor, const Address& from);
  void end_stalled_handshake(const std::string& for_host);
  void enqueue(std::uint64_t number);
  void run_ready();
  void step(std::uint64_t number);
  std::unique_ptr<TlsStream> remove(std::uint64_t number);
  void note_failure(const std::string& host, const std::string& reason);

  EventLoop& loop_;
  Logger& logger_;
  const std::string name_;
  const Accepted accepted_;
  std::vector<std::unique_ptr<Listener>> listeners_;
  Count connections_;
  RepeatedLines warnings_;
  RepeatedLines notes_;

  std::shared_ptr<const TlsContext> tls_;   // null: TLS is off, and the rest is unused
  std::optional<TlsTerms> required_terms_;  // set by require_tls()
  Accepted secured_;
  HandshakeLimits handshake_limits_;
  EventLoop::HookId hook_ = 0;
  std::map<std::uint64_t, std::unique_ptr<Handshake>> handshakes_;
  Count under_way_ = {{0, 0}};
  // Those that can go on, and are not watched meanwhile. The hosts take turns, so that one with few
  // handshakes does not wait behind a flood.
  std::map<std::string, std::deque<std::uint64_t>> ready_;
  std::string last_host_;
  std::uint64_t last_number_ = 0;
  std::uint64_t handshakes_failed_ = 0;
  RepeatedLines failures_;
};

}  // namespace rkv::net
