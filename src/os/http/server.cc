#include "os/http/server.h"

#include <fmt/format.h>
#include <sys/epoll.h>

#include <array>
#include <utility>

#include "os/http/http1.h"

namespace rkv::http {
namespace {

constexpr const char* kHttpName = "http port";
constexpr Duration kHttpSweepInterval = seconds(1);
constexpr Duration kLingerTime = seconds(2);  // for the client to close after the last response
constexpr int kForbidden = 403;
constexpr int kNotFound = 404;
constexpr int kMethodNotAllowed = 405;

// A page may use its own script and styles, and ask this server. It may do nothing else.
constexpr std::string_view kCommonHeaders =
    "Allow: GET, HEAD, OPTIONS\r\nCache-Control: no-store\r\nX-Content-Type-Options: nosniff\r\n"
    "Content-Security-Policy: default-src 'none'; script-src 'unsafe-inline'; "
    "style-src 'unsafe-inline'; connect-src 'self'; img-src data:\r\n";

Response refusal_with(int status, std::string_view reason) {
  return {.status = status, .body = std::string(reason) + '\n'};
}

}  // namespace

// It is either watched, or in the server's queue, or waits for its handler.
class Server::Connection final : public net::EventLoop::Handler,
                                 public std::enable_shared_from_this<Connection> {
 public:
  Connection(Server& server, Number number, std::unique_ptr<net::ByteStream> stream,
             const net::Address& from)
      : server_(server), number_(number), stream_(std::move(stream)), from_(from) {
    enter(State::kIdle, server_.limits_.idle_timeout);
  }
  ~Connection() override {
    server_.loop_.unwatch(stream_->descriptor());
    server_.port_.leave(from_.host());
  }
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  void on_ready(std::uint32_t /*events*/) override {
    server_.loop_.unwatch(stream_->descriptor());
    server_.enqueue(number_);
  }
  bool is_late(TimePoint now) const { return now >= deadline_; }
  // False: it is to be closed.
  bool step() { return state_ == State::kWriting ? write() : read(); }

 private:
  enum class State { kIdle, kReading, kAnswering, kWriting, kClosing };

  void enter(State state, Duration time_max) {
    state_ = state;
    deadline_ = server_.loop_.now() + time_max;
  }

  bool wait_for_input() {
    if (stream_->has_buffered_input()) {
      server_.enqueue(number_);
    } else {
      server_.loop_.watch(stream_->descriptor(), EPOLLIN, this);
    }
    return true;
  }

  bool read() {
    if (state_ != State::kClosing && take_request()) return true;
    std::array<char, 4096> bytes{};
    const net::IoResult result = stream_->read(bytes.data(), bytes.size());
    if (result.kind == net::IoResult::Kind::kWouldBlock) return wait_for_input();
    if (result.kind != net::IoResult::Kind::kBytes) return false;
    if (state_ == State::kClosing) return wait_for_input();
    if (state_ == State::kIdle) enter(State::kReading, server_.limits_.request_timeout);
    reader_.take({bytes.data(), result.bytes});
    return take_request() || wait_for_input();
  }

  // False if no request is complete.
  bool take_request() {
    const Result<std::optional<Request>> next = reader_.next();
    if (!next.ok()) {
      keeps_alive_ = wants_head_ = false;
      respond(refusal_with(static_cast<int>(reader_.refusal()), next.status().reason()));
      return true;
    }
    const std::optional<Request>& request = next.value();
    if (request) answer(*request);
    return request.has_value();
  }

  void answer(const Request& request) {
    enter(State::kAnswering, server_.limits_.write_timeout);
    keeps_alive_ = request.keeps_alive;
    wants_head_ = request.method == "HEAD";
    // The checks of haproxy send OPTIONS.
    if (request.method != "GET" && request.method != "OPTIONS" && !wants_head_) {
      return respond(refusal_with(kMethodNotAllowed, "this port is for reading only"));
    }
    const auto found = server_.pages_.find(request.path);
    const Kind kind = found == server_.pages_.end() ? Kind::kPage : found->second.kind;
    const Status allowed = check(request, kind);
    if (!allowed.ok() && kind != Kind::kProbe) {
      return respond(refusal_with(kForbidden, allowed.reason()));
    }
    if (found == server_.pages_.end()) {
      std::string paths = "there is no such page; these exist:";
      for (const auto& [path, page] : server_.pages_) paths += ' ' + path;
      return respond(refusal_with(kNotFound, paths));
    }
    found->second.handler([weak = weak_from_this(), shows_body = allowed.ok()](const Response& it) {
      const std::shared_ptr<Connection> self = weak.lock();
      if (self == nullptr) return;
      shows_body ? self->respond(it) : self->respond({.status = it.status});
    });
  }

  Status check(const Request& request, Kind kind) const {
    const Guard* const guard = server_.guard_;
    if (guard == nullptr) return {};
    const Status status = guard->check_address(from_);
    return status.ok() && kind == Kind::kPage ? guard->check_host(from_, request) : status;
  }

  void respond(const Response& response) {
    output_ = response_head(response.status, response.content_type, response.body.size(),
                            keeps_alive_, kCommonHeaders);
    if (!wants_head_) output_ += response.body;
    enter(State::kWriting, server_.limits_.write_timeout);
    server_.enqueue(number_);
  }

  // A close with unread input would reset the connection, and the client might lose the response.
  bool write() {
    const net::IoResult result =
        output_.empty() ? stream_->flush() : stream_->write(output_.data(), output_.size());
    if (result.kind == net::IoResult::Kind::kError) return false;
    output_ = output_.substr(result.bytes);
    if (!output_.empty() || stream_->buffered_output() > 0) {
      server_.loop_.watch(stream_->descriptor(), EPOLLOUT, this);
      return true;
    }
    if (!keeps_alive_) {
      stream_->finish_output();
      enter(State::kClosing, kLingerTime);
    } else if (reader_.bytes() == 0) {
      enter(State::kIdle, server_.limits_.idle_timeout);
    } else {
      enter(State::kReading, server_.limits_.request_timeout);
      server_.enqueue(number_);
      return true;
    }
    return wait_for_input();
  }

  static constexpr std::size_t kBodySizeMax = 4096;  // it is ignored

  Server& server_;
  const Number number_;
  const std::unique_ptr<net::ByteStream> stream_;
  const net::Address from_;
  RequestReader reader_{kBodySizeMax};
  std::string output_;
  State state_ = State::kIdle;
  TimePoint deadline_;
  bool keeps_alive_ = false;  // of the present request, as the next one
  bool wants_head_ = false;
};

Server::Server(net::EventLoop& loop, Logger& logger, const Limits& limits,
               const std::shared_ptr<const net::TlsContext>& tls)
    : loop_(loop),
      limits_(limits),
      hook_(loop.add_turn_hook(net::EventLoop::TurnPhase::kStep, [this] { run_ready(); })),
      port_(loop, logger, kHttpName, {limits.connections_max, limits.connections_per_host_max},
            std::bind_front(&Server::take, this)) {
  if (tls != nullptr) port_.require_tls(tls, limits.handshakes, {{net::kHttpProtocol}});
  sweep();
}

Server::~Server() {
  connections_.clear();
  loop_.cancel_timer(timer_);
  loop_.remove_turn_hook(hook_);
}

Result<std::string> Server::listen(const std::vector<net::ListenAddress>& addresses) {
  const Result<net::Address> first = port_.listen(addresses);
  if (!first.ok()) return first.status();
  return (port_.has_tls() ? "https://" : "http://") + first.value().to_string() + "/";
}

void Server::take(std::unique_ptr<net::ByteStream> stream, const net::Address& from) {
  const std::string host = from.host();
  if (const net::Port::Entry entry = port_.enter(host); entry != net::Port::Entry::kCounted) {
    const bool is_full = entry == net::Port::Entry::kPortIsFull;
    return port_.warn(fmt::format("{}: closed a connection from {}: too many are open (limit {})",
                                  kHttpName, host,
                                  is_full ? "connections_max" : "connections_per_host_max"));
  }
  const Number number = ++last_number_;
  connections_[number] = std::make_shared<Connection>(*this, number, std::move(stream), from);
  enqueue(number);
}

void Server::enqueue(Number number) {
  ready_.push_back(number);
  loop_.request_turn();
}

void Server::run_ready() {
  if (ready_.empty()) return;
  const TimePoint until = net::EventLoop::read_clock() + limits_.per_turn;
  do {
    const auto found = connections_.find(ready_.front());
    ready_.pop_front();
    if (found != connections_.end() && !found->second->step()) connections_.erase(found);
  } while (!ready_.empty() && net::EventLoop::read_clock() < until);
  if (!ready_.empty()) loop_.request_turn();
}

void Server::sweep() {
  std::erase_if(connections_,
                [this](const auto& each) { return each.second->is_late(loop_.now()); });
  timer_ = loop_.add_timer(loop_.now() + kHttpSweepInterval, [this] { sweep(); });
}

}  // namespace rkv::http
