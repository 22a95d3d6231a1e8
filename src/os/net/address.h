#pragma once

#include <sys/socket.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "base/status.h"

namespace rkv::net {

// The address of an IPv4 or IPv6 socket: a host in numeric form and a port. A value.
class Address {
 public:
  Address() = default;  // no family yet: assign an address before use
  Address(const sockaddr* address, socklen_t size);

  // `host` is "127.0.0.1", "::1" or "[::1]". Fails if it is not a numeric address.
  static Result<Address> parse(std::string_view host, std::uint16_t port);

  // The address that a socket is bound to, or connected to.
  static Result<Address> local_of(int descriptor);
  static Result<Address> remote_of(int descriptor);

  int family() const { return storage_.ss_family; }
  std::uint16_t port() const;
  void set_port(std::uint16_t port);
  const sockaddr* raw() const { return reinterpret_cast<const sockaddr*>(&storage_); }
  socklen_t raw_size() const { return size_; }

  // "127.0.0.1" or "::1". An IPv4 address mapped into IPv6 reads as the IPv4 address.
  std::string host() const;
  // "127.0.0.1:7411" or "[::1]:7411".
  std::string to_string() const;

 private:
  sockaddr_storage storage_{};
  socklen_t size_ = 0;
};

// True for an address that reaches this machine only: 127.0.0.0/8 or ::1.
bool is_loopback(const Address& address);

// True if the socket is its own peer. The kernel may give a client the very port of this machine
// that it connects to, if no server has that port. The caller must close such a socket, or else the
// server can never listen there again.
bool is_connected_with_itself(int descriptor);

// Splits "host", "host:port", "[v6]:port" or a bare IPv6 address into host and port. A missing port
// is `default_port`. Fails on an empty host and on a port that is not 1 to 65535.
struct HostPort {
  std::string host;
  std::uint16_t port = 0;
};
Result<HostPort> split_host_port(std::string_view text, std::uint16_t default_port);

// "host:port", with brackets around an IPv6 address.
std::string join_host_port(std::string_view host, std::uint16_t port);

}  // namespace rkv::net
