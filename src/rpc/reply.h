#pragma once

#include <rpc/rpc.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "base/caller_probe.h"
#include "os/net/byte_stream.h"
#include "os/net/endpoint.h"
#include "rpc/caller.h"
#include "rpc/xdr_stream.h"

namespace rkv::rpc {

class Server;

// The duty to answer one call later. A procedure takes it from its svc_req, holds it until the
// result is there, and uses it up by answering. Refers to its caller by number and generation, so a
// reply to a lost connection is dropped. A token that is destroyed unanswered answers SYSTEM_ERR,
// which a client reads as "outcome unknown". For the loop's thread. Must not outlive the Server.
class ReplyToken {
 public:
  // Takes the duty over from the dispatcher: the procedure must then return FALSE. Take at most one
  // token for each call.
  explicit ReplyToken(svc_req* request);
  ReplyToken(ReplyToken&& other) noexcept;
  ReplyToken& operator=(ReplyToken&&) = delete;
  ~ReplyToken();

  // Sends the reply. The result is encoded before this returns, so it may refer to memory that it
  // does not own. If it cannot be encoded, the client gets SYSTEM_ERR. A second send() is a broken
  // invariant.
  void send(xdrproc_t routine, const void* result);

  // The transport of the reply. Over UDP the reply must fit a datagram.
  net::Transport transport() const { return handle_.transport; }

  std::uint32_t xid() const { return xid_; }
  // In bytes, with the RPC header.
  std::size_t call_size() const { return request_size_; }
  // The version of the program that was called.
  std::uint32_t version() const { return procedure_.version; }

  // The address of the client. It has no family once the connection is lost.
  net::Address sender() const;
  // What the client has proved; valid in this turn. Null without TLS, and once the connection is
  // lost.
  const net::TlsPeer* tls_peer() const;
  // From now on, the connection of this call adds each byte that it receives to `counter`.
  void count_bytes_in(const std::shared_ptr<std::uint64_t>& counter);

  // True if a reply can still reach the client: false once its connection is lost.
  bool is_wanted() const;
  // The same for code that does not have the token.
  CallerProbe probe() const;
  // For this probe a client has also left if it has closed only its side. Without a reply, TCP does
  // not tell such a client from one that has ended.
  CallerProbe eager_probe() const;

  // True if there is room for a reply of about `size` bytes: the client reads its replies (fewer
  // bytes wait than ServerLimits allow one connection), and this turn has not produced too much
  // output. A procedure with large replies must ask this before it makes one. Otherwise the replies
  // to many waiting calls could fill memory without limit.
  bool has_room(std::size_t size) const;
  // Passes the token to `task` in a later turn, when there is room. If the connection is lost
  // already, runs `task` now. If it is lost while waiting, `task` never runs.
  void wait_for_room(std::move_only_function<void(ReplyToken)> task) &&;

  // For a call over TCP that waits for an event, perhaps for long. From now on it counts only in
  // the limits of parked calls; false: they are reached. `must_end` runs once if the call should be
  // answered at once: its client has closed the connection, or the server stops.
  [[nodiscard]] bool park(std::move_only_function<void()> must_end);
  // Runs `must_end` of the parked calls with this xid on the same connection. Returns their number.
  std::size_t end_parked(std::uint32_t xid);

 private:
  template <bool kIsEager>
  CallerProbe make_probe() const;
  void unpark();

  Server* server_ = nullptr;  // null: answered, or moved from
  ReplyHandle handle_;
  ProcedureId procedure_;
  std::uint32_t xid_ = 0;
  std::uint32_t request_size_ = 0;
  std::uint64_t parked_ = 0;  // its number at its connection; 0: it is not parked
};

// A ReplyToken for a procedure whose result is a T.
template <typename T>
class Reply {
 public:
  Reply(svc_req* request, XdrRoutine<T> routine) : token_(request), routine_(routine) {}
  void send(const T& result) { token_.send(untyped(routine_), &result); }
  // Sends a result of another type, whose `xdr` encodes it as a T.
  template <typename Other>
  void send_as(const Other& result) {
    token_.send(untyped(Other::xdr), &result);
  }
  net::Transport transport() const { return token_.transport(); }
  std::uint32_t version() const { return token_.version(); }
  net::Address sender() const { return token_.sender(); }
  const net::TlsPeer* tls_peer() const { return token_.tls_peer(); }
  void count_bytes_in(const std::shared_ptr<std::uint64_t>& counter) {
    token_.count_bytes_in(counter);
  }
  bool is_wanted() const { return token_.is_wanted(); }
  std::uint32_t xid() const { return token_.xid(); }
  CallerProbe probe() const { return token_.probe(); }
  CallerProbe eager_probe() const { return token_.eager_probe(); }
  bool has_room(std::size_t size) const { return token_.has_room(size); }
  [[nodiscard]] bool park(std::move_only_function<void()> must_end) {
    return token_.park(std::move(must_end));
  }
  std::size_t end_parked(std::uint32_t xid) { return token_.end_parked(xid); }
  void wait_for_room(std::move_only_function<void(Reply)> task) && {
    std::move(token_).wait_for_room(
        [routine = routine_, task = std::move(task)](ReplyToken token) mutable {
          task(Reply(std::move(token), routine));
        });
  }
  // For an answer that does not depend on T.
  ReplyToken token() && { return std::move(token_); }

 private:
  Reply(ReplyToken token, XdrRoutine<T> routine) : token_(std::move(token)), routine_(routine) {}

  ReplyToken token_;
  XdrRoutine<T> routine_;
};

// The context that Server::add_program() was given for this call's program.
void* context_of(svc_req* request);
template <typename T>
T& context_of(svc_req* request) {
  return *static_cast<T*>(context_of(request));
}

}  // namespace rkv::rpc
