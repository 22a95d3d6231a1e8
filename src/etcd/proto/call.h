#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/time.h"
#include "etcd/proto/encoded_fields.h"
#include "etcd/proto/errors.h"
#include "etcd/proto/methods.h"
#include "os/net/address.h"
#include "os/net/byte_stream.h"

namespace rkv::etcd {

// What the transports and the service know of each other. For the loop's thread.

constexpr std::size_t kMessageSizeMax = std::size_t{4} << 20;  // bytes of a request

constexpr std::size_t kLoginTokenSizeMax = 1024;  // a longer one is cut, and so is wrong
constexpr std::string_view kPlainTextType = "text/plain; charset=utf-8";

// Where a connection comes from.
struct Origin {
  net::Address address;
  std::optional<net::TlsPeer> tls;
};

// One call of a client, over gRPC or JSON. It may be kept after its end, and then does nothing. No
// function of it calls back into the service, except for on_end.
class Call {
 public:
  // A stream has room while fewer bytes of it wait for the client.
  static constexpr std::size_t kUnreadMax = 256 * 1024;

  virtual ~Call() = default;

  // False after end(), and when the client has gone.
  virtual bool is_open() const = 0;
  // If not, Stream::on_room() follows when it has.
  virtual bool has_room() const = 0;
  // Bytes of all calls of its connection that wait for the client.
  virtual std::size_t unread_of_connection() const = 0;
  // Sends one message, which has the fields of `head` and of `parts`.
  virtual void send_parts(const Message& head, const ReplyParts& parts) = 0;
  virtual void end(const Error& error) = 0;

  void send(const Message& message) { send_parts(message, {}); }
  void answer(const Message& head, const ReplyParts& parts = {}) {
    send_parts(head, parts);
    end({});
  }
  // Only for a GET of HTTP.
  virtual void answer_text(std::string_view /*type*/, std::string_view /*text*/) {
    end(kNoSuchMethod);
  }

  // Takes an item of gRPC's metadata, whose name is in lower case. It sets `needs_leader` or
  // `token`.
  void take_metadata(std::string_view name, std::string_view value);

  TimePoint deadline = kNever;  // of the client
  bool needs_leader = false;    // it is to fail while the cluster has no leader
  bool is_json = false;
  bool is_serializable = false;  // its query has serializable=true
  std::shared_ptr<const Origin> origin;
  std::string token;                      // of a login; empty: none
  std::function<void(Code code)> on_end;  // if it is set, end() runs it
};
using CallPointer = std::shared_ptr<Call>;

// The service's side of a call with many messages, or with a long wait. The call owns it.
class Stream {
 public:
  static constexpr std::size_t kEmptyQueueSize = 576;  // bytes that a std::deque takes at once

  virtual ~Stream() = default;

  // `request` has the type of the method, and may be moved from.
  virtual void on_request(Message& request) = 0;
  // The client sends no more.
  virtual void on_input_end() = 0;
  virtual void on_room() = 0;
  // The memory of the stream and of the requests that it holds. It counts for the connection.
  virtual std::size_t bytes() const = 0;
};

// Runs calls. It may end one before it returns.
class Service {
 public:
  virtual ~Service() = default;

  // For a method that is no stream. `request` has its type, and may be moved from.
  virtual void run(const Method& method, Message& request, CallPointer call) = 0;
  // Hears of a request that was refused before it could run, because it is kTooLarge.
  virtual void note_too_large() {}
  virtual void note_left_out(const LeftOut& /*left_out*/) {}
  // Hears of a request that was refused for its Origin or Host.
  virtual void note_foreign_page(const Call& /*call*/, const std::string& /*reason*/) {}
  // Hears of a call that is dropped because its client does not read.
  virtual void note_stalled(const Call& /*call*/) {}
  // For a stream; null if the call has ended.
  virtual std::shared_ptr<Stream> open(const Method& method, Call& call) = 0;
};

}  // namespace rkv::etcd
