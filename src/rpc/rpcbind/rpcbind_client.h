#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/status.h"
#include "base/time.h"

namespace rkv::rpc {

// A line of rpcbind's table (RFC 1833, section 2.1: rpcb). At most one address for each program,
// version and netid.
struct RpcbindEntry {
  std::uint32_t program = 0;
  std::uint32_t version = 0;
  std::string netid;
  std::string address;  // universal
  std::string owner;    // "superuser", a uid in decimal, or "unknown"

  bool operator==(const RpcbindEntry&) const = default;
};

// Talks to the rpcbind of this machine, in its protocol version 4 (RFC 1833, section 2), over its
// local socket. Only there does rpcbind know the user of a client, so that users other than root
// can change their own entries. Each call blocks, at most for the timeout. Thread-safe.
class RpcbindClient {
 public:
  static constexpr const char* kSocketPath = "/run/rpcbind.sock";

  RpcbindClient(std::string socket_path, Duration timeout)
      : socket_path_(std::move(socket_path)), timeout_(timeout) {}

  // Each function returns kUnavailable, with a reason that names the socket, if rpcbind does not
  // run or does not answer correctly.

  // The entries of one version of a program, exactly as they were set. (GETADDR would replace a
  // wildcard by another address, and would return the entry of another version if this one has
  // none.)
  Result<std::vector<RpcbindEntry>> entries(std::uint32_t program, std::uint32_t version) const;
  // Adds an entry, owned by the user of this process. True also if the same entry exists. False if
  // there is an entry with another address, or if this machine does not know the netid.
  Result<bool> set(const RpcbindEntry& entry) const;
  // Removes the entry for this program, version and netid, whatever address it has. False if it
  // belongs to another user and this process is not root.
  Result<bool> unset(const RpcbindEntry& entry) const;

 private:
  Result<std::string> call(std::uint32_t procedure, std::string arguments) const;
  Result<bool> call_for_bool(std::uint32_t procedure, const RpcbindEntry& entry) const;
  Status not_understood() const;

  const std::string socket_path_;
  const Duration timeout_;
};

}  // namespace rkv::rpc
