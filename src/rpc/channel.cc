#include "rpc/channel.h"

#include <cerrno>
#include <utility>

#include "rpc/call_outcome.h"
#include "rpc/channel_connection.h"

namespace rkv::rpc {

CallOutcome missed_connection(std::string_view server) {
  return not_sent(server, "the connection has ended", make_rpc_err(RPC_CANTSEND, ESTALE));
}

bool has_missed_connection(const CallOutcome& outcome) {
  return outcome.error.re_status == RPC_CANTSEND && outcome.error.re_errno == ESTALE;
}

Channel::Channel(net::EventLoop& loop, net::Resolver& resolver, Logger& logger, std::string host,
                 std::uint16_t port, const ChannelOptions& options)
    : connection_(
          std::make_unique<Connection>(loop, resolver, logger, std::move(host), port, options)),
      no_auth_(authnone_create()) {}

// close() comes first, because callbacks may still ask this channel for its name, or even make
// calls.
Channel::~Channel() { connection_->close(); }

void Channel::call_raw(std::uint32_t program, std::uint32_t version, std::uint32_t procedure,
                       AUTH* auth, xdrproc_t encode, const void* args, TimePoint deadline,
                       RawDone done) {
  PendingCall call;
  call.program = program;
  call.version = version;
  call.procedure = procedure;
  call.deadline = deadline;
  call.done = std::move(done);
  connection_->call(std::move(call), auth == nullptr ? no_auth_ : auth, encode, args);
}

std::optional<CallOutcome> Channel::withdraw(std::uint32_t xid) {
  return connection_->withdraw(xid);
}

void Channel::server_is_stopping() { connection_->server_is_stopping(); }

Flow Channel::flow() const { return connection_->flow(); }

std::size_t Channel::servers_of_name() const { return connection_->servers_of_name(); }

void Channel::flush() { connection_->write_calls(); }

void Channel::set_state_listener(StateListener listener) {
  connection_->set_state_listener(std::move(listener));
}

void Channel::connect_now() { connection_->connect_now(); }

void Channel::reconnect() { connection_->reconnect(); }

bool Channel::connected() const { return connection_->connected(); }

bool Channel::is_in_handshake() const { return connection_->is_in_handshake(); }

void Channel::set_silence_timeout(Duration timeout) { connection_->set_silence_timeout(timeout); }

std::uint64_t Channel::bytes_received() const { return connection_->bytes_received(); }

std::size_t Channel::calls_outstanding() const { return connection_->calls_outstanding(); }

std::uint32_t Channel::last_xid() const { return connection_->last_xid(); }

std::uint64_t Channel::connections_lost() const { return connection_->connections_lost(); }

const std::string& Channel::name() const { return connection_->name(); }

}  // namespace rkv::rpc
