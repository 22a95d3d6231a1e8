#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "os/net/address.h"

namespace rkv::net {

// The outcome of one read or write.
struct IoResult {
  enum class Kind {
    kBytes,       // `bytes` were moved, at least one
    kWouldBlock,  // nothing was moved; wait for readiness
    kEnd,         // the other side has closed (reads only)
    kError,       // `error` is an errno; the stream is dead
  };
  Kind kind = Kind::kError;
  std::size_t bytes = 0;
  int error = 0;
};

// What the other side of a TLS connection has proved.
struct TlsPeer {
  // The DNS names, in lower case, and the IP addresses in the subjectAltName of its certificate.
  std::vector<std::string> names;
  bool has_certificate = false;
  bool has_other_root = false;   // the root is of TlsFiles::other_ca
  std::string protocol;          // that ALPN has chosen; empty: none
  std::string common_name = {};  // of its subject; empty unless it has exactly one

  // Whether the certificate has this name or address. A wildcard matches nothing.
  bool is_named(std::string_view host) const;
};

// The first few of such names, for a message: "a, b".
std::string list_of_names(const std::vector<std::string>& names);

// A connected, non-blocking stream of bytes: TCP, or TLS over it (tls_stream.h). For one thread.
// The destructor closes the descriptor.
class ByteStream {
 public:
  virtual ~ByteStream() = default;

  virtual IoResult read(char* buffer, std::size_t size) = 0;
  virtual IoResult write(const char* data, std::size_t size) = 0;

  // Tells the other side that nothing more will be written. Reading is still possible.
  virtual void finish_output() = 0;

  // The descriptor to watch for readiness.
  virtual int descriptor() const = 0;
  // True if read() can return bytes that were already taken off the descriptor. The descriptor may
  // never become readable again for them, so a reader must go on until this is false.
  virtual bool has_buffered_input() const = 0;

  // Bytes that write() has taken, and the descriptor has not. While there are any, a writer must
  // call flush() whenever the descriptor is writable. A read never needs a writable descriptor.
  virtual std::size_t buffered_output() const { return 0; }
  // kBytes: no such bytes are left.
  virtual IoResult flush() { return {IoResult::Kind::kBytes, 0, 0}; }

  // Null without TLS. Valid as long as the stream.
  virtual const TlsPeer* tls_peer() const { return nullptr; }
  // Why the other side's certificate is not trusted any more, since a reload; else empty.
  virtual std::string distrust() const { return {}; }
};

// Takes ownership of a connected, non-blocking TCP socket and sets TCP_NODELAY.
std::unique_ptr<ByteStream> make_tcp_stream(int descriptor);

// Begins to connect a non-blocking TCP socket. The descriptor becomes writable when the outcome is
// known. connect_outcome() then returns it: 0, or an errno. The caller owns the descriptor. The
// connection leaves from the address `source`, with any port, if this machine has that address.
Result<int> begin_tcp_connect(const Address& address,
                              const std::optional<Address>& source = std::nullopt);
int connect_outcome(int descriptor);

// A listening, non-blocking TCP socket; IPv6 sockets take IPv6 only. The caller owns the
// descriptor.
Result<int> listen_tcp(const Address& address);

}  // namespace rkv::net
