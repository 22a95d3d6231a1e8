#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/status.h"
#include "base/time.h"
#include "os/net/byte_stream.h"
#include "os/net/event_loop.h"
#include "os/net/tls_stream.h"
#include "rpc/channel.h"
#include "rpc/record.h"

namespace rkv::rpc {

// The client's side of RFC 9289, section 4.1, on a new connection: asks the server for TLS, does
// the handshake, and calls procedure 0 within TLS. That call shows whether the server has accepted
// the client's certificate, before any call is sent whose outcome matters. For the loop's thread.
class TlsStarter final : public net::EventLoop::Handler {
 public:
  // Gets the stream to use: a plain one only in the mode kOffer. kDenied: one side has refused. The
  // loop does not watch the stream. The callback may destroy the starter.
  using Done = std::function<void(Result<std::unique_ptr<net::ByteStream>> stream)>;

  // `done` runs once, in a later turn, unless the starter is destroyed before.
  TlsStarter(net::EventLoop& loop, std::unique_ptr<net::ByteStream> stream, std::string host,
             ChannelTls tls, Duration timeout, ReadScratch* scratch, Done done);
  ~TlsStarter() override;
  TlsStarter(const TlsStarter&) = delete;
  TlsStarter& operator=(const TlsStarter&) = delete;

 private:
  void on_ready(std::uint32_t events) override;
  // These return true when the stream is ready for calls.
  Result<bool> advance();
  Result<bool> shake_hands();
  Result<bool> take_reply(std::string_view record);
  void call_null(std::uint32_t flavor);
  Status why_lost() const;
  void finish(const Status& status);

  net::EventLoop& loop_;
  std::unique_ptr<net::ByteStream> stream_;
  net::TlsStream* tls_stream_ = nullptr;  // stream_, from the start of the handshake on
  bool is_in_handshake_ = false;
  const std::string host_;
  const ChannelTls tls_;
  RecordReader reader_;
  std::string unsent_;
  Done done_;
  net::EventLoop::TimerId timer_ = 0;
};

}  // namespace rkv::rpc
