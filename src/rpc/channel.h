#pragma once

#include <rpc/rpc.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/log.h"
#include "base/status.h"
#include "base/time.h"
#include "os/net/address.h"
#include "os/net/client_certificates.h"
#include "os/net/event_loop.h"
#include "os/net/resolver.h"
#include "os/net/tls_context.h"
#include "rpc/call_channel.h"

namespace rkv::rpc {

// Chooses the local address for a connection to another machine. If it returns none, or an address
// that this machine does not have, the system chooses.
using SourceChoice = std::function<std::optional<net::Address>(const net::Address& to)>;

// Whether a channel uses TLS (RFC 9289). The server's certificate must name the channel's host.
struct ChannelTls {
  net::TlsMode mode = net::TlsMode::kOff;
  std::shared_ptr<const net::TlsContext> context = nullptr;  // with roots
  // Procedure 0 of this program asks for TLS.
  std::uint32_t program = 0;
  std::uint32_t version = 0;
  // If not null, each new connection takes its context from here.
  std::shared_ptr<net::ClientCertificates> renewed = nullptr;
};

// Bytes of records, without those of TLS.
struct Traffic {
  std::uint64_t sent = 0;
  std::uint64_t received = 0;
};

struct ChannelOptions {
  Duration connect_timeout = seconds(5);      // for one attempt, after its look-up
  std::optional<Duration> handshake_timeout;  // of TLS; none: connect_timeout again
  // A connection counts as lost when the other machine's TCP has acknowledged neither data nor
  // probes for this long. A slow program on that machine does not end the connection.
  Duration silence_timeout = seconds(10);
  Duration silence_timeout_max = {};        // the most that set_silence_timeout() will ask for
  Duration backoff_min = milliseconds(20);  // pause after the first failed attempt, then doubled
  Duration backoff_max = seconds(1);        // up to this; each randomly shortened by up to half
  std::size_t calls_max = 65536;            // calls outstanding
  std::size_t output_size_max = 64 << 20;   // bytes of calls not yet written
  std::size_t record_size_max = 8 << 20;    // bytes of a call or reply
  std::size_t fragments_max = 1024;         // fragments of a reply
  bool stay_connected = false;              // connect and reconnect without waiting for a call
  bool keeps_unsent_calls = true;           // for the next connection; else see missed_connection()
  // The time of a call begins again while the other machine takes its bytes or those before it, and
  // while a long reply arrives. So its deadline limits a stall, and not a slow transfer.
  bool renews_deadlines = false;
  std::size_t server_number = 0;        // see net::begin_with_server()
  std::vector<net::Address> addresses;  // of the host; empty: each connection looks it up
  SourceChoice source;                  // empty: the system's choice
  // If either side refuses TLS, that is a failed attempt with the error RPC_AUTHERROR.
  ChannelTls tls;
  std::shared_ptr<Traffic> traffic = nullptr;  // is added to, unless it is null
};

// The outcome of a call that was not sent because its connection had ended. It is no sign that the
// server is down.
CallOutcome missed_connection(std::string_view server);
bool has_missed_connection(const CallOutcome& outcome);

// A connection to one server that carries many calls at once. Connects when it is first needed, and
// again after a failure. For the loop's thread.
//
// When a connection is lost, calls that were written in part or whole end as kUnknown. The other
// calls wait for the next connection, which is made at once. But if the lost connection was younger
// than backoff_max and carried no reply, it counts as a failed attempt, and they end as kNotSent.
class Channel : public CallChannel {
 public:
  // `host` may be a name; `resolver` looks it up anew for each connection. Arguments passed by
  // reference must outlive the channel.
  Channel(net::EventLoop& loop, net::Resolver& resolver, Logger& logger, std::string host,
          std::uint16_t port, const ChannelOptions& options);
  // Calls under way end as kNotSent or kUnknown before this returns. Calls that their callbacks
  // make end as kNotSent. Do not destroy a channel from within one of its callbacks: post the
  // destruction to the loop.
  ~Channel() override;

  // Sends the call at the end of the turn. While the channel is connecting, the call waits. In the
  // pause after a failed attempt it ends in the next turn as kNotSent, with the reason of that
  // attempt. A call over a limit ends the same way, with a reason that names the limit. A call that
  // expires before any byte of it is written ends as kNotSent and is never written.
  void call_raw(std::uint32_t program, std::uint32_t version, std::uint32_t procedure, AUTH* auth,
                xdrproc_t encode, const void* args, TimePoint deadline, RawDone done) override;

  // If the rest of a withdrawn call or of its reply would only fill the link, the connection ends.
  std::optional<CallOutcome> withdraw(std::uint32_t xid) override;
  void server_is_stopping() override;
  Flow flow() const override;
  std::size_t servers_of_name() const override;
  // Writes the calls now that would wait for the end of the turn. Runs no callback.
  void flush();

  // Called at each change between connected and not connected, with the reason of a loss. Also
  // called for every failed attempt to connect. Not called from the destructor.
  using StateListener = std::function<void(bool connected, const std::string& reason)>;
  void set_state_listener(StateListener listener);

  // Ends the pause after a failed attempt. For a caller with a sign that the server is back.
  void connect_now();
  // Ends the connection as if it were lost, looks the host up, and connects again. Not from within
  // a callback of this channel.
  void reconnect();
  bool connected() const;
  // Whether TCP has connected, and TLS is not ready yet.
  bool is_in_handshake() const;
  // Replaces ChannelOptions::silence_timeout. Checks and probes stay as frequent.
  void set_silence_timeout(Duration timeout);
  // Of replies, whole or not, over all connections.
  std::uint64_t bytes_received() const;
  std::size_t calls_outstanding() const override;
  std::uint32_t last_xid() const override;
  std::uint64_t connections_lost() const override;
  const std::string& name() const override;

 private:
  class Connection;

  std::unique_ptr<Connection> connection_;
  AUTH* no_auth_ = nullptr;
};

}  // namespace rkv::rpc
