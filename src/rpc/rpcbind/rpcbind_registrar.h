#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/status.h"
#include "base/time.h"
#include "rpc/rpcbind/rpcbind_address.h"
#include "rpc/rpcbind/rpcbind_client.h"

namespace rkv::rpc {

// The state of rpcbind's table for one netid, as seen by a server that wants to be registered.
struct RpcbindState {
  std::string netid;
  bool is_registered = false;  // with this server's address
  bool was_set = false;        // this check registered it
  std::string reason;          // why it is not registered: a line for a person
  bool is_held = false;        // by another server that runs
};

// The result of a check.
struct RpcbindCheck {
  Status reached;                    // if not ok, rpcbind could not be asked, and `states` is empty
  std::vector<RpcbindState> states;  // one for each netid
  std::size_t registered() const;
  // False if another server holds an entry, or may have raced for one that this check has set.
  bool is_settled() const;
};

// Adds the endpoints of a program to rpcbind's table, and removes them. Never
// replaces the entry of a running server. An entry with another address is replaced only if no
// server listens there, or if that server does not know the program. A server that does not answer
// in time counts as running.
//
// rpcbind cannot remove an entry by its address: UNSET takes only program, version and netid. So
// the registrar reads the table again right before an UNSET. A short gap remains between these two
// calls. If a third party removes the stale entry and another server registers in that gap, that
// server loses its entry to this one. It registers again at a later check of its own, after this
// server has stopped. And if several network namespaces of a machine share one rpcbind socket,
// equal addresses of two namespaces cannot be distinguished.
//
// Blocks; for one thread at a time.
class RpcbindRegistrar {
 public:
  struct Options {
    std::uint32_t program = 0;
    std::uint32_t version = 0;
    // The versions above `version`, up to this one, are registered too. A server takes them only
    // for the netids whose first version it holds, so that all versions lead to one server. It
    // gives them up if it has lost the first one.
    std::uint32_t last_version = 0;
    std::string socket_path = RpcbindClient::kSocketPath;
    Duration call_timeout = seconds(1);   // for each call of rpcbind
    Duration probe_timeout = seconds(1);  // for the call that tests if a server runs
  };

  // If several endpoints have the same netid, only the first is registered, because rpcbind holds
  // one entry for each. Once `stopping` is true, check() starts no further endpoint.
  RpcbindRegistrar(Options options, const std::vector<net::Endpoint>& endpoints,
                   const std::atomic<bool>& stopping);

  // Registers the endpoints that are missing, where possible. Ends at the first call that rpcbind
  // does not answer. Takes as long as rpcbind needs, plus at most probe_timeout for each entry that
  // is registered with another address.
  RpcbindCheck check() const;
  // Removes the entries with this server's addresses, even if `stopping` is true. Ends at the first
  // call that rpcbind does not answer.
  void withdraw() const;

 private:
  using Entries = std::vector<RpcbindEntry>;
  std::uint32_t last_version() const { return std::max(options_.version, options_.last_version); }
  Result<RpcbindState> check_endpoint(const net::Endpoint& endpoint, std::uint32_t version,
                                      const Entries& entries) const;
  Status remove_own(const RpcbindEntry& own, const Entries& entries) const;
  Result<RpcbindState> set(const RpcbindEntry& own) const;
  Result<RpcbindState> replace(const RpcbindEntry& own, const RpcbindEntry& stale) const;
  // The present entry with the version and netid of `own`.
  Result<std::optional<RpcbindEntry>> find(const RpcbindEntry& own) const;
  RpcbindEntry entry_of(const net::Endpoint& endpoint, std::uint32_t version) const;
  bool may_live(const net::Endpoint& endpoint, const RpcbindEntry& entry) const;
  RpcbindState held(const RpcbindEntry& entry) const;

  const Options options_;
  const RpcbindClient client_;
  std::vector<net::Endpoint> endpoints_;  // one for each netid
  const std::atomic<bool>& stopping_;
};

}  // namespace rkv::rpc
