#pragma once

#include <rpc/rpc.h>

#include <cstdint>
#include <memory>
#include <string>

#include "base/log.h"
#include "base/time.h"
#include "os/net/endpoint.h"
#include "rpc/channel.h"

namespace rkv::rpc {

// A CLIENT for the client stubs that rpcgen makes (put_1 and so on). Uses a Channel or a
// DatagramChannel, and its own event loop, which it runs during each call. It differs from a CLIENT
// of libtirpc: the time limit holds for the whole call; no signal is raised or blocked; it connects
// and reconnects by itself; the last outcome says whether the call may have been run. For one
// thread.
//
// The caller must clear the result before every call, and before every retry: all bytes zero, as in
// a new `T result{}` or Decoded<T>. The CLIENT cannot do that, because it gets a routine and a
// pointer but no size. XDR would decode into memory that an old pointer in the result refers to.
// After a call
//   - that was answered, the result is the caller's to free, with clnt_freeres() or xdr_free();
//   - that ended otherwise, the result owns no memory, and freeing it is harmless. It is unchanged,
//     except after a reply that did not decode (RPC_CANTDECODERES): then its decoded parts have
//     been freed, its pointers are null and its other fields are undefined, so clear it before you
//     use it again.
//
// clnt_control() supports CLSET_TIMEOUT and CLGET_TIMEOUT. A timeout that was set overrides the one
// that the stubs pass; CLGET_TIMEOUT fails until one was set. A timeout of zero expires at once; it
// does not mean a call without a reply. The caller may replace cl_auth (authunix_create_default())
// and must destroy the replacement.
class StubClient {
 public:
  // `options` hold for TCP only.
  StubClient(Logger& logger, const std::string& host, std::uint16_t port, std::uint32_t program,
             std::uint32_t version, const ChannelOptions& options,
             net::Transport transport = net::Transport::kTcp);
  ~StubClient();
  StubClient(const StubClient&) = delete;
  StubClient& operator=(const StubClient&) = delete;

  // Owned by this object: clnt_destroy() does nothing to it.
  CLIENT* handle();
  // The outcome of the last call made through the handle.
  const CallOutcome& last_outcome() const;
  // Sets the time limit of all later calls.
  void set_timeout(Duration timeout);

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace rkv::rpc
