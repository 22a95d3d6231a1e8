#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "deadline.h"
#include "wire.h"

struct ssl_st;

namespace rkv::attacks {

constexpr const char* kStranger = "127.0.0.9";  // an address of this host that no other client has

// A client's TCP connection, or a UDP socket, to a port of this host. Never blocks longer than its
// limit. Problems of the attacker itself are a std::runtime_error; the behaviour of the server is a
// result.
class Socket {
 public:
  static constexpr std::size_t kReadSize = 64 * 1024;

  // Starts to connect; data is sent when the connection is complete. `from` is an address of this
  // host. `receive_size` limits the kernel's buffer for unread data (0: the default).
  explicit Socket(std::uint16_t port, const char* from = "127.0.0.1", int receive_size = 0);
  // A socket for datagrams to this port.
  static Socket udp(std::uint16_t port);
  Socket(Socket&& other) noexcept;
  Socket& operator=(Socket&& other) noexcept;
  ~Socket();

  // Makes a handshake of TLS, without a probe; all later bytes are inside of it. Any certificate is
  // taken. The socket is closed() if that fails.
  void start_tls();

  // Sends as much as possible without waiting, and returns how much that was.
  std::size_t send_some(std::string_view bytes);
  // Sends everything; false if the server closed the connection or did not read it in time.
  bool send_all(std::string_view bytes, Duration limit = patience());
  // Reads available data, at most `size_max` bytes; may return nothing.
  std::string read_some(std::size_t size_max);
  // Waits until there is data to read, or the connection is closed.
  void wait_to_read(Duration limit) const;
  // The next record without its mark, or the next datagram; nothing if the connection was closed or
  // the time is over. Reads `at_a_time` bytes at a time.
  std::optional<std::string> read_message(Duration limit = patience(),
                                          std::size_t at_a_time = kReadSize);
  // Sends a message and reads the answer. Without an answer, `what` is "closed" or "no answer".
  Answer ask(std::string_view message, Duration limit = patience());
  // Whether the server closes the connection in time. Reads the data that it sends until then.
  bool closed_within(Duration limit);
  // Whether the server has closed the connection, as far as this object knows.
  bool closed() const { return closed_; }
  // Ends the connection with a reset, so that the kernel keeps no state for it.
  void reset();

 private:
  struct FreeTls {
    void operator()(ssl_st* tls) const;
  };

  Socket() = default;
  std::size_t tls_moved(int returned);
  bool wait_for(short events, const Deadline& deadline) const;
  bool has_message() const;
  void receive(std::size_t size_max);

  int descriptor_ = -1;
  std::unique_ptr<ssl_st, FreeTls> tls_;  // null: plain
  bool is_udp_ = false;
  bool closed_ = false;
  std::string received_;  // read and not returned yet
};

}  // namespace rkv::attacks
