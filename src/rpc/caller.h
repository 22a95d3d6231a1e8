#pragma once

#include <absl/functional/function_ref.h>
#include <rpc/rpc.h>

#include <compare>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "os/net/endpoint.h"
#include "rpc/rpc_header.h"

namespace rkv::rpc {

class Server;

// A procedure of a version of a program.
struct ProcedureId {
  std::uint32_t program = 0;
  std::uint32_t version = 0;
  std::uint32_t procedure = 0;
  auto operator<=>(const ProcedureId&) const = default;
};

// Where to send a reply that comes later: to a connection of the server, or to a waiting call of
// one of its UDP ports. The generation distinguishes successive users of one slot.
struct ReplyHandle {
  net::Transport transport = net::Transport::kTcp;
  std::uint32_t port = 0;  // of kUdp
  std::uint32_t slot = 0;
  std::uint32_t generation = 0;
};

// The sender of calls, as the server sees it. Parses its messages, has the calls dispatched, and
// sends the replies back. Over TCP a connection is one Caller for as long as it lives. Over UDP
// each datagram has its own. For the loop's thread.
class Caller {
 public:
  Caller(const Caller&) = delete;
  Caller& operator=(const Caller&) = delete;

  // Answers the message, or arranges for a later reply. Returns false, and sends nothing, if the
  // message is not a call. `is_cut`: the message was longer than the transport carries and its end
  // is missing, so the call is not run.
  bool take_message(std::string_view message, bool is_cut);

  // Sends one reply message. Returns false, and sends nothing, if it cannot be encoded within the
  // limits.
  virtual bool send(absl::FunctionRef<bool(XDR*)> encode) = 0;
  // Sends a successful reply, or one that says that the results do not fit this transport. False if
  // neither can be sent.
  virtual bool send_results(const ProcedureId& procedure, std::uint32_t xid, xdrproc_t routine,
                            const void* results);
  // Tells the client to use TCP: the call or its results do not fit a datagram.
  bool send_use_tcp(const ProcedureId& procedure, std::uint32_t xid);

  // Notes that the reply to the call now being dispatched will come later, through a ReplyToken.
  virtual ReplyHandle call_handed_over() = 0;
  // Answers a call that was handed over; with SYSTEM_ERR if the results cannot be sent.
  void answer(const ProcedureId& procedure, std::uint32_t xid, xdrproc_t routine,
              const void* results);
  void answer_system_error(std::uint32_t xid);
  // Called after answer() or answer_system_error() for a call that was handed over.
  virtual void call_answered() = 0;

  // The socket, for the SVCXPRT that dispatchers see.
  virtual int descriptor() const = 0;
  Server& server() const { return server_; }

 protected:
  explicit Caller(Server& server) : server_(server) {}
  ~Caller() = default;

  // Called before each call is run, except for procedure 0. If it returns false, there is no room
  // for the call, and it is not run.
  virtual bool begin_call() { return true; }
  // For a call with the credential kAuthTls. AUTH_OK: TLS begins, and the reply is taken care of.
  virtual auth_stat start_tls(const CallHeader& /*header*/) { return AUTH_REJECTEDCRED; }
  // Called before each call is looked at, except for procedure 0. False: it needs TLS.
  virtual bool is_secure_enough() { return true; }
  // Sends a successful reply with results that are already encoded.
  bool send_encoded(std::uint32_t xid, const std::string& results);

  Server& server_;

 private:
  void take_call(const CallHeader& header, std::size_t request_size, bool is_cut);
  void send_overload_reply(const CallHeader& header);
  void send_auth_error(std::uint32_t xid, auth_stat why);
  void send_rpc_mismatch(std::uint32_t xid);
  void send_program_error(const CallHeader& header);
};

}  // namespace rkv::rpc
