#pragma once

#include <absl/functional/function_ref.h>
#include <rpc/rpc.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/log.h"
#include "base/status.h"
#include "base/time.h"
#include "os/net/address.h"
#include "os/net/byte_stream.h"
#include "os/net/endpoint.h"
#include "os/net/event_loop.h"
#include "os/net/port.h"
#include "rpc/caller.h"
#include "rpc/crowd.h"
#include "rpc/duplicate_cache.h"
#include "rpc/record.h"
#include "rpc/xdr_stream.h"

namespace rkv::rpc {

class Call;
class Connection;
class DatagramCaller;
class DatagramPort;
class ReplyToken;

// The limits of a server. All are enforced; none can be switched off.
struct ServerLimits {
  std::size_t record_size_max = 8 << 20;  // bytes of a call, and of a reply
  std::size_t fragments_max = 1024;       // fragments of a call
  std::size_t connections_max = 16384;    // more are closed at once
  std::size_t connections_per_host_max = 16384;
  // Of callers without any right (Server::set_right_check()): their connections, the unread replies
  // of one, and the memory for the incomplete records of all.
  std::size_t strangers_max = 256;
  std::size_t output_per_stranger_max = 64 << 10;
  std::size_t stranger_input_bytes_max = 32 << 20;
  std::size_t calls_max = 65536;  // calls waiting for their reply: more get the overload reply
  std::size_t call_bytes_max = 256 << 20;       // bytes of those calls: the same
  std::size_t calls_per_connection_max = 4096;  // more are not read until some are answered
  // Calls that wait for an event (ReplyToken::park()). They count in none of the three limits
  // above.
  std::size_t parked_max = 65536;
  std::size_t parked_per_host_max = 32768;
  // Calls of urgent procedures (Server::make_urgent()) are taken this far beyond calls_max.
  std::size_t urgent_calls_extra = 1024;
  std::size_t output_per_connection_max = 4 << 20;  // bytes of unread replies: the same
  // Bytes of unread replies of all connections (they take up to twice as much memory). Over this
  // limit new calls get the overload reply, and calls that wait already get SYSTEM_ERR. If 7/8 of
  // it is in use at the end of a turn, the connections that hold most of it are closed.
  std::size_t output_bytes_max = 512 << 20;
  // Bytes of replies made in one turn, before any is written. Further replies are made in the
  // following turns, so that they do not delay other clients. Small replies may use half as much
  // again.
  std::size_t output_per_turn_max = 16 << 20;
  // Memory for incomplete records of all connections. A connection that needs more is closed.
  std::size_t input_bytes_max = 512 << 20;
  std::size_t records_per_turn_max = 256;    // of one connection, then the others have their turn
  std::size_t datagrams_per_turn_max = 256;  // of one UDP port: the same
  // Calls of one UDP port waiting for their reply: more get the overload reply.
  std::size_t datagram_calls_max = 4096;
  // Bytes of replies of one UDP port in one turn: more are lost, as any datagram may be.
  std::size_t datagram_output_max = 8 << 20;
  // Calls over UDP that are remembered, under way or with their replies: see remember_duplicates().
  // New calls take the room of the oldest replies. If all remembered calls are under way, new ones
  // get the overload reply.
  std::size_t duplicates_max = 8192;
  std::size_t duplicate_bytes_max = 16 << 20;
  Duration duplicate_age_max = seconds(60);  // of a reply; it is dropped within a second after that
  Duration idle_timeout = seconds(600);      // without a call under way: closed
  Duration record_timeout = seconds(30);     // from the first byte of a record to its last: closed
  Duration write_timeout = seconds(30);      // the client reads no replies for this long: closed
  bool renews_record_timeout = false;        // with each byte, for callers that are trusted
};

// Counters of a server. The first six show the present state; the others only grow.
struct ServerCounters {
  std::uint64_t connections = 0;        // open now
  std::uint64_t plain_connections = 0;  // of those: they have carried a call without TLS
  std::uint64_t calls_waiting = 0;      // for their reply, now
  std::uint64_t calls_parked = 0;       // not counted in calls_waiting, now
  std::uint64_t output_bytes = 0;       // encoded and not written, now
  std::uint64_t input_bytes = 0;        // of memory for incomplete records, now
  std::uint64_t bytes_received = 0;     // of records over TCP, as the next one
  std::uint64_t bytes_sent = 0;
  std::uint64_t accepted = 0;
  std::uint64_t refused = 0;     // connections over a limit, or refused by the filter
  std::uint64_t calls = 0;       // understood as calls
  std::uint64_t overloaded = 0;  // answered with the overload reply
  std::uint64_t rejected = 0;    // answered with an RPC error
  std::uint64_t malformed = 0;   // connections closed because of malformed input
  std::uint64_t timed_out = 0;   // connections closed by a deadline
  std::uint64_t datagrams_received = 0;
  std::uint64_t datagrams_dropped = 0;       // of those: not calls, or refused by the filter
  std::uint64_t datagrams_repeated = 0;      // of those: copies of calls that are remembered
  std::uint64_t datagrams_answered = 0;      // replies that were sent
  std::uint64_t datagrams_not_answered = 0;  // replies lost: no room, or refused by the kernel
  std::uint64_t datagrams_use_tcp = 0;       // calls whose arguments or results were too long
};

// Serves ONC RPC programs over TCP and UDP. The dispatchers are made by `rpcgen -m`, with `-M`
// procedures, and run on the loop's thread. A procedure either fills its result and returns TRUE,
// or takes a Reply<T>, returns FALSE and answers later. No call waits for the reply to another.
//
// Over UDP a call and its reply have at most kDatagramSizeMax bytes. A client resends a call that
// gets no reply, and the server runs it again. For the procedures given to remember_duplicates() it
// does not, within the limits. An operation that must never happen twice needs an id of its own.
class Server {
 public:
  using Dispatcher = void (*)(svc_req*, SVCXPRT*);
  // Returns true to accept a connection or a datagram from this address.
  using AcceptFilter = std::function<bool(const net::Address&)>;
  // Returns true if this caller has any right. `tls` is null without TLS.
  using RightCheck = std::function<bool(const net::Address&, const net::TlsPeer* tls)>;

  // Arguments passed by reference must outlive the server. `name` is its name in log lines.
  Server(net::EventLoop& loop, Logger& logger, std::string name, const ServerLimits& limits);
  // Closes everything. Every ReplyToken must be gone.
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // Serves a version of a program; context_of() returns `context` to its procedures.
  void add_program(std::uint32_t program, std::uint32_t version, Dispatcher dispatcher,
                   void* context);
  // Sets the reply to calls of this procedure while the server is overloaded. The default is
  // SYSTEM_ERR. The result is encoded before this returns.
  void set_overload_reply(std::uint32_t program, std::uint32_t version, std::uint32_t procedure,
                          xdrproc_t routine, const void* result);
  // The same for a server that is stopping. The default is the overload reply.
  void set_stop_reply(std::uint32_t program, std::uint32_t version, std::uint32_t procedure,
                      xdrproc_t routine, const void* result);
  // The cases that a datagram reply may be used for.
  enum class DatagramReply {
    kCallTooLong,       // only calls that are too long; results too long: SYSTEM_ERR
    kOrResultsTooLong,  // also results that are too long; only for a procedure that changes nothing
  };
  // Sets the reply over UDP to a call of this procedure that does not fit a datagram, or, depending
  // on `use`, whose results do not. The default is SYSTEM_ERR. The result is encoded before this
  // returns, and must fit a datagram itself.
  void set_datagram_reply(std::uint32_t program, std::uint32_t version, std::uint32_t procedure,
                          DatagramReply use, xdrproc_t routine, const void* result);
  // Makes the server remember the calls of this procedure over UDP, on all ports (see
  // DuplicateCache). A copy of a call under way is dropped, because the reply is still to come. A
  // copy of an answered call gets the same reply again, even SYSTEM_ERR, because the call may have
  // run. Calls that got the overload reply, or were too long, did not run, so their copies are new
  // calls.
  void remember_duplicates(std::uint32_t program, std::uint32_t version, std::uint32_t procedure);
  // Calls of this procedure, which must be small, are taken even if too many other calls wait.
  void make_urgent(std::uint32_t program, std::uint32_t version, std::uint32_t procedure) {
    urgent_.push_back({program, version, procedure});
  }
  // Offers TLS over TCP (RFC 9289); a connection may also begin with a ClientHello. With kRequire,
  // calls without TLS get AUTH_TOOWEAK, except for procedure 0, and the server must have no UDP
  // port. A connection is closed when the context does not trust its certificate any more.
  void use_tls(net::TlsMode mode, std::shared_ptr<const net::TlsContext> context,
               net::TlsTerms::ClientCertificate client_certificate,
               const net::HandshakeLimits& limits);
  std::uint64_t handshakes_failed() const { return tcp_port_.handshakes_failed(); }
  // Is told the end of each call that has a ReplyToken, or gets the overload reply. `results` are
  // those of the procedure, if it is answered.
  enum class CallEnd { kAnswered, kOverloaded, kFailed };
  class Observer {
   public:
    virtual ~Observer() = default;
    virtual void call_ended(std::uint32_t procedure, CallEnd end, const void* results) = 0;
  };
  // Null: none.
  void set_observer(Observer* observer) { observer_ = observer; }
  void set_accept_filter(AcceptFilter filter) { accept_filter_ = std::move(filter); }
  // The sender of a datagram can be forged, so a server must not multiply traffic towards it. A
  // sender that this filter refuses gets no reply that is longer than its call: such a reply is
  // dropped. Its calls are not remembered either.
  void set_sender_filter(AcceptFilter filter) { sender_filter_ = std::move(filter); }
  // A connection without a right is a newcomer while it may still begin TLS, and a stranger after
  // its handshake or its first other call. Beyond strangers_max, an old stranger is closed. At a
  // limit of connections, a stranger or else a newcomer is closed for the new connection. Open
  // connections are checked at once, so set it again when its answers have changed.
  void set_right_check(RightCheck check);

  // Listens on one more address; with port 0 the kernel picks the port. Returns the bound address.
  Result<net::Address> listen(const net::Address& address,
                              net::Transport transport = net::Transport::kTcp);
  // Takes calls on one more socket: a TCP socket that listens already, or a UDP socket that is
  // bound. The server owns it, also on failure. Returns the address it is bound to.
  Result<net::Address> listen_on(int descriptor);
  // Serves a connection that was made elsewhere, as if a listener had accepted it: the accept
  // filter and the limits apply.
  void take_connection(std::unique_ptr<net::ByteStream> stream, const net::Address& from);
  // All endpoints that it listens on, in the order of listening; empty after stop_taking_calls().
  std::vector<net::Endpoint> endpoints() const;

  // Tells every client that nothing more comes on its connection. Calls under way get no reply. The
  // clients may connect again.
  void hang_up();
  // Writes the replies over TCP now that would wait for the end of the turn.
  void write_replies();
  // Ends the calls that are parked, or wait for room. Their clients call again.
  void end_waiting_calls();

  // A clean shutdown has three steps. Take the next one when the previous one is done, or has taken
  // too long:
  // 1. stop_taking_calls(): accepts no more connections. New calls get the stop reply; parked
  //    calls are told to end; calls under way are answered.
  //    Done when quiet(): every reply is written.
  // 2. close_connections(): tells every client that nothing more will come, drops their further
  //    input, and reads no more datagrams. (If the server closed at once, the kernel would discard
  //    replies that are not yet read.) Done when counters().connections is 0: every client has
  //    closed too.
  // 3. The destructor.
  void stop_taking_calls();
  bool quiet() const;
  void close_connections();

  const ServerCounters& counters() const { return counters_; }

 private:
  friend class Call;
  friend class Caller;
  friend class Connection;
  friend class DatagramCaller;
  friend class DatagramPort;
  friend class ReplyToken;
  struct Program {
    Dispatcher dispatcher = nullptr;
    void* context = nullptr;
  };
  struct Slot {
    std::unique_ptr<Connection> connection;
    std::uint32_t generation = 0;
  };
  struct EncodedDatagramReply {
    DatagramReply use = DatagramReply::kCallTooLong;
    std::string results;
  };

  // Connections.
  Result<net::Address> add(Result<net::Address> bound);
  Result<net::Address> add(Result<std::unique_ptr<DatagramPort>> port);
  std::uint32_t next_port() const;
  bool add_connection(std::unique_ptr<net::ByteStream> stream, const net::Address& from);
  void make_room(const std::string& host);
  void limit_strangers();
  void close_connection(std::uint32_t slot);
  void destroy_closed();

  // Calls.
  const Program* find_program(std::uint32_t program, std::uint32_t version) const;
  bool version_range(std::uint32_t program, std::uint32_t* low, std::uint32_t* high) const;
  bool overloaded(const ProcedureId& procedure) const;
  bool remembers_duplicates(const ProcedureId& procedure) const;
  // True if a reply of this size may be made in this turn.
  bool turn_has_room(std::size_t answer_size) const;
  // How many calls of one connection are taken in this turn.
  std::size_t records_per_turn() const;
  std::string encode_results(xdrproc_t routine, const void* result) const;
  void observe(std::uint32_t procedure, CallEnd end, const void* results = nullptr) {
    if (observer_ != nullptr) observer_->call_ended(procedure, end, results);
  }
  void token_taken(std::size_t request_size);
  void token_released(std::size_t request_size);
  net::Address sender_at(const ReplyHandle& handle) const;
  // The connection that a reply must go to; null if it is lost, or if the call came over UDP.
  Connection* connection_at(const ReplyHandle& handle) const;
  // Ends the wait of a call: runs `answer` on its caller, unless its connection is lost.
  void use_token(const ReplyHandle& handle, std::size_t request_size,
                 absl::FunctionRef<void(Caller&)> answer);

  // Each turn.
  void read_left_over();
  void flush();
  void close_largest_output();
  void sweep();

  net::EventLoop& loop_;
  Logger& logger_;
  const std::string name_;
  const ServerLimits limits_;
  ServerCounters counters_;
  std::size_t call_bytes_ = 0;
  std::size_t turn_output_ = 0;  // bytes of replies made for connections in this turn
  bool refusing_ = false;        // new calls get the stop reply: the server shuts down
  AcceptFilter accept_filter_;
  AcceptFilter sender_filter_;
  RightCheck right_check_;  // empty: every caller has rights
  Crowd newcomers_;
  Crowd strangers_;
  std::uint64_t arrivals_ = 0;            // of connections
  std::size_t stranger_input_bytes_ = 0;  // the part of input_bytes that both crowds hold
  Observer* observer_ = nullptr;
  bool requires_tls_ = false;
  net::TlsTerms::ClientCertificate client_certificate_ = {};
  std::map<std::pair<std::uint32_t, std::uint32_t>, Program> programs_;
  std::map<ProcedureId, std::string> overload_replies_;
  std::map<ProcedureId, std::string> stop_replies_;
  std::map<ProcedureId, EncodedDatagramReply> datagram_replies_;
  std::vector<ProcedureId> remembered_;  // a few
  std::vector<ProcedureId> urgent_;      // the same
  DuplicateCache duplicates_;
  ReadScratch scratch_;

  net::Port tcp_port_;
  std::vector<std::unique_ptr<DatagramPort>> datagram_ports_;
  std::vector<net::Endpoint> endpoints_;
  net::EventLoop::TimerId sweep_timer_ = 0;
  net::EventLoop::HookId read_hook_ = 0;
  net::EventLoop::HookId flush_hook_ = 0;

  std::vector<Slot> slots_;
  std::vector<std::uint32_t> free_slots_;
  std::unordered_map<std::string, std::size_t> parked_per_host_;
  std::vector<std::uint32_t> unread_;     // slots with records left for the next turn
  std::size_t unread_before_ = 0;         // their number in the last turn
  std::vector<std::uint32_t> unwritten_;  // slots with new output
  std::vector<std::uint32_t> closed_;     // slots to destroy at the end of the turn
};

}  // namespace rkv::rpc
