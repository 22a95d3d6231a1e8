#include "net/tls_acceptor.h"

#include <fmt/format.h>
#include <sys/epoll.h>

#include <optional>
#include <utility>

namespace rkv::net {

struct TlsAcceptor::Handshake final : EventLoop::Handler {
  void on_ready(std::uint32_t /*events*/) override {
    acceptor->loop_.unwatch(stream->descriptor());
    acceptor->enqueue(number);
  }

  TlsAcceptor* acceptor = nullptr;
  std::uint64_t number = 0;
  std::unique_ptr<TlsStream> stream;
  Address from;
  EventLoop::TimerId timer = 0;
};

TlsAcceptor::TlsAcceptor(EventLoop& loop, Logger& logger, std::string name,
                         std::shared_ptr<const TlsContext> context, const HandshakeLimits& limits,
                         Accepted accepted)
    : loop_(loop),
      logger_(logger),
      name_(std::move(name)),
      context_(std::move(context)),
      limits_(limits),
      accepted_(std::move(accepted)),
      hook_(loop.add_turn_hook(EventLoop::TurnPhase::kStep, [this] { run_ready(); })) {}

TlsAcceptor::~TlsAcceptor() {
  cancel_all();
  loop_.remove_turn_hook(hook_);
}

void TlsAcceptor::cancel_all() {
  while (!handshakes_.empty()) remove(handshakes_.begin()->first);
}

void TlsAcceptor::begin(std::unique_ptr<ByteStream> stream, const Address& from, TlsTerms terms) {
  const std::string host = from.host();
  if (handshakes_.size() >= limits_.under_way_max) {
    return note_failure(host, fmt::format("{} handshakes are under way (limit handshakes_max)",
                                          limits_.under_way_max));
  }
  const auto known = per_host_.find(host);
  if (known != per_host_.end() && known->second >= limits_.per_host_max) {
    return note_failure(
        host, fmt::format("{} handshakes from there are under way (limit handshakes_per_host_max)",
                          limits_.per_host_max));
  }
  auto handshake = std::make_unique<Handshake>();
  const std::uint64_t number = ++last_number_;
  handshake->acceptor = this;
  handshake->number = number;
  handshake->stream = std::make_unique<TlsStream>(context_, std::move(stream), std::move(terms));
  handshake->from = from;
  handshake->timer = loop_.add_timer(loop_.now() + limits_.timeout, [this, number, host] {
    remove(number);
    note_failure(host, fmt::format("no handshake within {} ms", limits_.timeout.ms()));
  });
  handshakes_[number] = std::move(handshake);
  ++per_host_[host];
  enqueue(number);
}

void TlsAcceptor::enqueue(std::uint64_t number) {
  ready_[handshakes_.at(number)->from.host()].push_back(number);
  loop_.request_turn();
}

void TlsAcceptor::run_ready() {
  if (ready_.empty()) return;
  const TimePoint until = EventLoop::read_clock() + limits_.per_turn;
  do {
    auto host = ready_.upper_bound(last_host_);
    if (host == ready_.end()) host = ready_.begin();
    last_host_ = host->first;
    const std::uint64_t number = host->second.front();
    host->second.pop_front();
    if (host->second.empty()) ready_.erase(host);
    if (handshakes_.contains(number)) step(number);
  } while (!ready_.empty() && EventLoop::read_clock() < until);
  if (!ready_.empty()) loop_.request_turn();
}

void TlsAcceptor::step(std::uint64_t number) {
  Handshake& handshake = *handshakes_.at(number);
  const Result<bool> is_done = handshake.stream->handshake();
  if (is_done.ok() && !is_done.value()) {
    const std::uint32_t out = handshake.stream->buffered_output() > 0 ? std::uint32_t{EPOLLOUT} : 0;
    return loop_.watch(handshake.stream->descriptor(), EPOLLIN | out, &handshake);
  }
  const Address from = handshake.from;
  std::unique_ptr<TlsStream> stream = remove(number);
  if (!stream->has_heard()) return;  // a check of the port, as load balancers do
  if (!is_done.ok()) return note_failure(from.host(), is_done.status().reason());
  const TlsPeer& peer = *stream->tls_peer();
  logger_.debug("{}: TLS with {}, {}", name_, from.to_string(),
                peer.has_certificate ? "whose certificate names " + list_of_names(peer.names)
                                     : "without a certificate");
  accepted_(std::move(stream), from);
}

std::unique_ptr<TlsStream> TlsAcceptor::remove(std::uint64_t number) {
  const std::unique_ptr<Handshake> handshake = std::move(handshakes_.extract(number).mapped());
  loop_.cancel_timer(handshake->timer);
  loop_.unwatch(handshake->stream->descriptor());
  const auto host = per_host_.find(handshake->from.host());
  if (--host->second == 0) per_host_.erase(host);
  return std::move(handshake->stream);
}

void TlsAcceptor::note_failure(const std::string& host, const std::string& reason) {
  ++failures_;
  const std::string line = fmt::format("{}: TLS with {} failed: {}", name_, host, reason);
  if (const std::optional<std::string> due = lines_.take(line, loop_.now())) {
    logger_.warning("{}", *due);
  }
}

}  // namespace rkv::net
