#include "rpc/tls_starter.h"

#include <fmt/format.h>
#include <sys/epoll.h>

#include <span>
#include <utility>

#include "base/xdr.h"
#include "rpc/rpc_header.h"

namespace rkv::rpc {
namespace {

constexpr RecordReader::Limits kNullReplyLimits = {.record_size_max = 1024, .fragments_max = 16};
constexpr std::uint32_t kStarterXid = 1;  // each call is the only one under way

}  // namespace

TlsStarter::TlsStarter(net::EventLoop& loop, std::unique_ptr<net::ByteStream> stream,
                       std::string host, ChannelTls tls, Duration timeout, ReadScratch* scratch,
                       Done done)
    : loop_(loop),
      stream_(std::move(stream)),
      host_(std::move(host)),
      tls_(std::move(tls)),
      reader_(kNullReplyLimits, scratch),
      done_(std::move(done)) {
  timer_ = loop_.add_timer(net::EventLoop::read_clock() + timeout, [this, timeout] {
    finish(Status::unavailable(fmt::format("no TLS handshake within {} ms", timeout.ms())));
  });
  call_null(kAuthTls);
  loop_.watch(stream_->descriptor(), EPOLLOUT, this);
}

TlsStarter::~TlsStarter() {
  loop_.cancel_timer(timer_);
  if (stream_ != nullptr) loop_.unwatch(stream_->descriptor());
}

void TlsStarter::call_null(std::uint32_t flavor) {
  constexpr std::uint32_t kNone = 0;  // procedure 0, AUTH_NONE, and the length of an empty body
  const std::string call = xdr::encode(kStarterXid, std::uint32_t{CALL}, kRpcVersion, tls_.program,
                                       tls_.version, kNone, flavor, kNone, kNone, kNone);
  unsent_ = xdr::encode(kLastFragment | static_cast<std::uint32_t>(call.size()));
  unsent_ += call;
}

void TlsStarter::on_ready(std::uint32_t /*events*/) {
  const Result<bool> is_ready = advance();
  if (!is_ready.ok() || is_ready.value()) return finish(is_ready.status());
  const bool has_output = !unsent_.empty() || stream_->buffered_output() > 0;
  loop_.watch(stream_->descriptor(), EPOLLIN | (has_output ? std::uint32_t{EPOLLOUT} : 0), this);
}

Result<bool> TlsStarter::advance() {
  if (is_in_handshake_) return shake_hands();
  // If a write fails, the read says why: the server may have sent its reason.
  stream_->flush();
  if (!unsent_.empty()) unsent_.erase(0, stream_->write(unsent_.data(), unsent_.size()).bytes);
  const std::span<char> space = reader_.space();
  const net::IoResult result = stream_->read(space.data(), space.size());
  if (result.kind == net::IoResult::Kind::kWouldBlock) return false;
  if (result.kind != net::IoResult::Kind::kBytes) return why_lost();
  reader_.received(result.bytes);
  std::string_view record;
  const RecordReader::Next next = reader_.next(&record);
  if (next == RecordReader::Next::kRecord) return take_reply(record);
  reader_.keep_rest();
  if (next == RecordReader::Next::kIncomplete)
    return stream_->has_buffered_input() ? advance() : false;
  return Status::unavailable("the server has sent something that is not a reply");
}

Result<bool> TlsStarter::shake_hands() {
  Result<bool> is_done = tls_stream_->handshake();
  if (!is_done.ok()) {
    return Status(is_done.status().code(), "TLS failed: " + is_done.status().reason());
  }
  if (!is_done.value()) return false;
  is_in_handshake_ = false;
  call_null(AUTH_NONE);
  return advance();
}

Result<bool> TlsStarter::take_reply(std::string_view record) {
  ReplyHeader reply;
  if (!parse_reply(record, &reply) || reply.xid != kStarterXid || reader_.in_record()) {
    return Status::unavailable("the server has sent something that is not a reply");
  }
  if (tls_stream_ != nullptr) return true;
  if (!reply.starts_tls) {
    if (tls_.mode == net::TlsMode::kOffer) return true;
    return Status(StatusCode::kDenied, "the server does not offer TLS, and this side requires it");
  }
  reader_.keep_rest();
  auto secured =
      std::make_unique<net::TlsStream>(tls_.context, std::move(stream_), host_, kTlsProtocol);
  tls_stream_ = secured.get();
  stream_ = std::move(secured);
  is_in_handshake_ = true;
  return shake_hands();
}

Status TlsStarter::why_lost() const {
  if (tls_stream_ != nullptr && !tls_stream_->failure().empty()) {
    return {StatusCode::kDenied, "TLS failed: " + tls_stream_->failure()};
  }
  return Status::unavailable("the server has closed the connection while TLS was begun");
}

void TlsStarter::finish(const Status& status) {
  loop_.cancel_timer(timer_);
  loop_.unwatch(stream_->descriptor());
  std::unique_ptr<net::ByteStream> stream = std::move(stream_);
  const Done done = std::move(done_);
  if (status.ok()) return done(std::move(stream));
  stream.reset();
  done(status);
}

}  // namespace rkv::rpc
