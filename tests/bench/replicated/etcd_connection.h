#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "socket_connection.h"

namespace rkv::bench {

// Calls of etcd's API over one connection: the calls of gRPC in HTTP/2 frames that are made
// here, since gRPC's own library would take more of the processors than the servers that are
// measured. It sends what such a library sends: headers by their index once they are known, flow
// control, answers to pings. Of responses it reads the messages and whether there was one, for a
// call that failed has none. Messages of calls fit the first window of a stream: kMessageSizeMax.
class EtcdConnection final : private SocketConnection {
 public:
  static constexpr std::size_t kMessageSizeMax = 60'000;

  enum class Method : std::uint8_t { kPut, kRange, kTxn, kStatus, kWatch };

  class Sink {
   public:
    // `response` is a message of protobuf; nothing if the call failed.
    virtual void call_ended(std::size_t slot, std::optional<std::string_view> response) = 0;
    // Each response of a call that open_stream() began.
    virtual void response_came(std::string_view /*response*/) {}

   protected:
    ~Sink() = default;
  };

  // Takes over a connected socket. `flusher` and `sink` must outlive the connection.
  EtcdConnection(Flusher& flusher, int descriptor, Sink& sink);

  // The server has greeted.
  bool connected() const { return is_greeted_; }
  // The call leaves at the end of the turn.
  void call(std::size_t slot, Method method, std::string_view message);
  // Begins a call that stays open, with these messages. kMessageSizeMax limits them together.
  void open_stream(std::size_t slot, Method method, const std::vector<std::string>& messages);

 private:
  struct Call {
    std::size_t slot = 0;
    Method method = Method::kPut;
    bool stays_open = false;
    std::string body;  // the messages, each with its head
  };
  struct Stream {
    std::size_t slot = 0;
    bool stays_open = false;
    std::size_t received = 0;  // as received_
    std::string response;
  };
  struct Frame;

  void begin(Call call);
  void send(const Call& call);
  void send_waiting();
  void append_header(std::string& block, std::size_t header);

  std::size_t take(std::string_view input) override;
  void take_frame(const Frame& frame);
  void take_data(const Frame& frame);
  void take_responses(Stream& stream);
  void end_stream(std::uint32_t stream, bool is_reset);

  Sink& sink_;
  bool is_greeted_ = false;

  std::uint32_t next_stream_ = 1;
  std::int64_t send_window_;          // bytes of messages that the server still takes
  std::size_t received_ = 0;          // bytes of messages whose room was not given back yet
  std::vector<std::size_t> indexed_;  // headers that the server has in its table, oldest first
  std::deque<Call> waiting_;          // for the window
  std::unordered_map<std::uint32_t, Stream> streams_;
};

// The little of protobuf's encoding that etcd's messages need.
void append_protobuf(std::string& message, unsigned field, std::string_view bytes);
void append_protobuf(std::string& message, unsigned field, std::uint64_t number);
// The first such field of a message; nothing if it is not there.
std::optional<std::string_view> protobuf_bytes(std::string_view message, unsigned field);
// The same; empty if it is not there.
std::string_view protobuf_part(std::string_view message, unsigned field);
// All such fields.
std::vector<std::string_view> protobuf_all(std::string_view message, unsigned field);
// The first one; 0 where it is not there, as protobuf has it.
std::uint64_t protobuf_number(std::string_view message, unsigned field);

}  // namespace rkv::bench
