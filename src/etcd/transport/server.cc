#include "etcd/transport/server.h"

#include <fmt/format.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <algorithm>
#include <utility>

#include "etcd/transport/session.h"
#include "os/net/byte_stream.h"
#include "os/net/tcp_state.h"

namespace rkv::etcd {
namespace {

constexpr std::size_t kReadSize = 64 * 1024;  // from one connection in a turn
constexpr std::size_t kIdleOutputMax = 4096;  // of the buffer that a connection keeps
// With this much output waiting, a session produces no more, and its connection is not read.
constexpr std::size_t kOutputSizeMax = 256 * 1024;
constexpr Duration kServerTick = milliseconds(500);
constexpr std::string_view kTlsBeginning = "\x16\x03";  // of a record with a handshake

}  // namespace

class Server::Connection final : public net::EventLoop::Handler {
 public:
  Connection(Server& server, Number number, std::unique_ptr<net::ByteStream> stream,
             const net::Address& from)
      : server_(server),
        number_(number),
        stream_(std::move(stream)),
        from_(from),
        host_(from.host()),
        waits_since_(server.loop_.now()) {
    server_.loop_.watch(stream_->descriptor(), events_, this);
    wait_for_client();
  }
  ~Connection() override {
    server_.loop_.cancel_timer(read_timer_);
    server_.loop_.unwatch(stream_->descriptor());
    server_.bytes_ -= bytes_;
    server_.port_.leave(host_);
  }
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  void on_ready(std::uint32_t events) override {
    wake();
    if (events == EPOLLOUT || is_lost_) return;
    const net::IoResult read = stream_->read(server_.buffer_.data(), server_.buffer_.size());
    if (read.kind == net::IoResult::Kind::kBytes) return take({server_.buffer_.data(), read.bytes});
    is_lost_ = read.kind != net::IoResult::Kind::kWouldBlock;
  }

  // False: it is to be closed.
  bool flush() {
    is_woken_ = false;
    if (is_lost_) return false;
    is_serving() ? produce() : write();
    wait_for_client();
    server_.bytes_ -= bytes_;
    bytes_ = output_.size() + stream_->buffered_output();
    if (session_ != nullptr) bytes_ += session_->bytes();
    server_.bytes_ += bytes_;
    return !is_lost_ && !(is_finished_ && is_stopping_);
  }

  // False: the client has been silent for too long.
  bool tick(TimePoint now) {
    if (session_ != nullptr) session_->end_late_calls(now);
    return waits_since_ == kNever || now - waits_since_ < kSilenceMax;
  }

  void stop() {
    is_stopping_ = true;
    is_lost_ = is_lost_ || session_ == nullptr || is_finished_;
    if (!is_lost_) session_->stop();
    wake();
  }

  std::size_t bytes() const { return bytes_; }
  const std::string& host() const { return host_; }
  bool has_output() const { return !output_.empty() || stream_->buffered_output() > 0; }
  std::string distrust() const { return stream_->distrust(); }

 private:
  bool is_serving() const { return session_ != nullptr && !is_finished_; }
  std::size_t unwritten() const { return output_.size() - written_; }

  void wake() {
    if (std::exchange(is_woken_, true)) return;
    server_.woken_.push_back(number_);
    server_.loop_.request_turn();
  }

  void take(std::string_view bytes) {
    if (is_finished_) return;
    if (session_ != nullptr) return session_->take(bytes, server_.loop_.now());
    beginning_ += bytes;
    if (beginning_.size() < kGrpcBeginning.size()) return;
    if (beginning_.starts_with(kTlsBeginning) && !server_.port_.has_tls()) {
      is_lost_ = true;
      return server_.port_.warn(host_ + " has begun TLS, but the gateway has no --tls-cert");
    }
    const auto make =
        beginning_.starts_with(kGrpcBeginning) ? make_grpc_session : make_json_session;
    Origin origin{from_, {}};
    if (const net::TlsPeer* const peer = stream_->tls_peer()) origin.tls = *peer;
    session_ = make({server_.service_, [this] { wake(); }, std::make_shared<Origin>(origin),
                     server_.shared_bytes_, &server_.guard_});
    waits_since_ = kNever;
    session_->take(std::exchange(beginning_, {}), server_.loop_.now());
  }

  void produce() {
    output_.erase(0, written_ >= output_.size() / 2 ? std::exchange(written_, 0) : 0);
    session_->produce(output_, written_ + kOutputSizeMax);
    const bool may_have_more = unwritten() >= kOutputSizeMax;
    write();
    if (may_have_more && unwritten() < kOutputSizeMax) wake();
    if (!has_output() && !may_have_more && session_->is_over()) finish();
  }

  // The descriptor does not announce input that TLS has taken off it, so a timer does.
  void wait_for_client() {
    const bool takes_input = unwritten() < kOutputSizeMax;
    const std::uint32_t events = (takes_input ? EPOLLIN : 0U) | (has_output() ? EPOLLOUT : 0U);
    if (std::exchange(events_, events) != events) {
      server_.loop_.watch(stream_->descriptor(), events, this);
    }
    if (!takes_input || !stream_->has_buffered_input() || read_timer_ != 0) return;
    read_timer_ = server_.loop_.add_timer(server_.loop_.now(), [this] {
      read_timer_ = 0;
      on_ready(EPOLLIN);
    });
  }

  void write() {
    if (!has_output()) return;
    const std::size_t buffered = stream_->buffered_output();
    const net::IoResult result =
        output_.empty() ? stream_->flush() : stream_->write(&output_[written_], unwritten());
    is_lost_ = result.kind == net::IoResult::Kind::kError;
    written_ += result.bytes;
    const bool has_moved = result.bytes > 0 || stream_->buffered_output() < buffered;
    if (has_moved || waits_since_ == kNever) waits_since_ = server_.loop_.now();
    if (unwritten() > 0) return;
    if (is_serving() && stream_->buffered_output() == 0) waits_since_ = kNever;
    written_ = 0;
    output_.clear();
    if (output_.capacity() > kIdleOutputMax) output_.shrink_to_fit();
  }

  // A close with unread input would reset the connection, and the client might lose the last reply.
  void finish() {
    is_finished_ = true;
    waits_since_ = server_.loop_.now();
    stream_->finish_output();
  }

  Server& server_;
  const Number number_;
  const std::unique_ptr<net::ByteStream> stream_;
  const net::Address from_;
  const std::string host_;
  std::string beginning_;  // of the input, until there is a session
  std::unique_ptr<Session> session_;
  std::string output_;
  std::size_t written_ = 0;  // bytes of output_
  std::size_t bytes_ = 0;    // its part of Server::bytes_
  TimePoint waits_since_;    // for the client
  std::uint32_t events_ = EPOLLIN;
  net::EventLoop::TimerId read_timer_ = 0;
  bool is_woken_ = false;
  bool is_finished_ = false;  // all is sent; it waits for the client to close
  bool is_stopping_ = false;
  bool is_lost_ = false;
};

Server::Server(net::EventLoop& loop, Logger& logger, Service& service, Budget& memory,
               const Limits& limits, const std::shared_ptr<const net::TlsContext>& tls,
               const http::Guard& guard)
    : loop_(loop),
      service_(service),
      guard_(guard),
      memory_(memory),
      reserved_(memory),
      port_(loop, logger, "clients of etcd", {limits.connections_max},
            std::bind_front(&Server::add, this)),
      buffer_(kReadSize, '\0'),
      hook_(loop.add_turn_hook(net::EventLoop::TurnPhase::kFlush, [this] { flush(); })) {
  if (tls != nullptr) {
    // Clients of gRPC offer only h2. One that offers both, such as curl, wants JSON.
    using enum net::TlsTerms::ClientCertificate;
    port_.require_tls(tls, limits.handshakes,
                      {{net::kHttpProtocol, "h2"}, tls->has_roots() ? kRequired : kNotAsked});
  }
  tick();
}

Server::~Server() {
  loop_.cancel_timer(timer_);
  loop_.remove_turn_hook(hook_);
  connections_.clear();
}

Status Server::listen(const std::vector<net::ListenAddress>& addresses) {
  return port_.listen(addresses).status();
}

void Server::add_to(Metrics& metrics) const {
  metrics.add_gauge("connections", "open connections of etcd's clients",
                    [this] { return connections_.size(); });
  metrics.add_gauge("connection_bytes", "bytes of unread replies and unfinished requests",
                    [this] { return reserved_.size(); });
  if (!port_.has_tls()) return;
  metrics.add_counter("handshakes_failed",
                      "TLS handshakes of clients that failed, or were over a limit",
                      [this] { return port_.handshakes_failed(); });
}

void Server::stop() {
  port_.stop_listening();
  port_.cancel_handshakes();
  for (const auto& [number, connection] : connections_) connection->stop();
}

void Server::add(std::unique_ptr<net::ByteStream> stream, const net::Address& from) {
  const std::string host = from.host();
  if (port_.enter(host) != net::Port::Entry::kCounted) {
    return warn_of_close(host, "--connections-max is reached");
  }
  // A watch may be silent for ever, so TCP has to notice a host that is gone.
  constexpr Duration kProbeInterval = seconds(15);
  constexpr std::int64_t kProbes = 3;
  net::keep_alive(stream->descriptor(), kProbeInterval, kProbes);
  const Number number = ++last_number_;
  connections_.emplace(number,
                       std::make_unique<Connection>(*this, number, std::move(stream), from));
}

// Events that several calls send count once.
void Server::account() { reserved_.resize(bytes_ - std::min(bytes_, *shared_bytes_)); }

void Server::flush() {
  for (const Number number : std::exchange(woken_, {})) {
    const auto found = connections_.find(number);
    if (found != connections_.end() && !found->second->flush()) close(number, {});
  }
  for (account(); memory_.is_exceeded(); account()) {
    const auto largest = std::ranges::max_element(
        connections_, {}, [](const auto& each) { return each.second->bytes(); });
    close(largest->first, "--memory-mb is used up, and it holds the most");
  }
}

void Server::tick() {
  timer_ = loop_.add_timer(loop_.now() + kServerTick, [this] { tick(); });
  for (auto each = connections_.begin(); each != connections_.end();) {
    const auto& [number, connection] = *each++;
    if (const std::string distrust = connection->distrust(); !distrust.empty()) {
      close(number, distrust);
    } else if (!connection->tick(loop_.now())) {
      close(number, connection->has_output() ? "it does not read its replies" : "");
    }
  }
}

void Server::close(Number number, std::string_view why) {
  const auto closed = connections_.extract(number);
  if (!why.empty()) warn_of_close(closed.mapped()->host(), why);
}

void Server::warn_of_close(const std::string& host, std::string_view why) {
  port_.warn(fmt::format("a connection of {} is closed: {}", host, why));
}

}  // namespace rkv::etcd
