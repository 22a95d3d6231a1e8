#include "os/net/port.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include "base/check.h"

namespace rkv::net {
namespace {

constexpr int kAcceptsPerTurnMax = 64;
constexpr Duration kPause = milliseconds(100);
constexpr Duration kLogInterval = seconds(60);

int open_reserve() { return ::open("/dev/null", O_RDONLY | O_CLOEXEC); }

}  // namespace

// One listening socket, which it owns.
class Port::Listener final : public EventLoop::Handler {
 public:
  Listener(Port& port, int descriptor, const Address& address)
      : port_(port), loop_(port.loop_), descriptor_(descriptor), address_(address) {
    loop_.watch(descriptor_, EPOLLIN, this);
  }
  ~Listener() override {
    loop_.cancel_timer(pause_timer_);
    loop_.unwatch(descriptor_);
    close(descriptor_);
    if (reserve_ >= 0) close(reserve_);
  }
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;

  void on_ready(std::uint32_t /*events*/) override {
    for (int i = 0; i < kAcceptsPerTurnMax; ++i) {
      sockaddr_storage from{};
      socklen_t size = sizeof from;
      const int descriptor = accept4(descriptor_, reinterpret_cast<sockaddr*>(&from), &size,
                                     SOCK_CLOEXEC | SOCK_NONBLOCK);
      if (descriptor >= 0) {
        port_.take(descriptor, Address(reinterpret_cast<const sockaddr*>(&from), size));
        continue;
      }
      if (errno == EAGAIN || errno == EWOULDBLOCK) return;
      // Continue if a client gave up while it waited.
      if (errno == ECONNABORTED || errno == EINTR || errno == EPROTO) continue;
      const int error = errno;
      if (error == EMFILE || error == ENFILE) turn_one_away();
      return pause(error);
    }
  }

 private:
  void turn_one_away() {
    if (reserve_ >= 0) close(reserve_);
    const int descriptor = accept4(descriptor_, nullptr, nullptr, SOCK_CLOEXEC);
    if (descriptor >= 0) close(descriptor);
    reserve_ = open_reserve();
  }

  void pause(int error) {
    if (loop_.now() >= log_again_) {
      port_.logger_.error("{}: cannot accept connections at {}: {}; trying again every {} ms",
                          port_.name_, address_.to_string(), std::strerror(error), kPause.ms());
      log_again_ = loop_.now() + kLogInterval;
    }
    loop_.unwatch(descriptor_);
    pause_timer_ = loop_.add_timer(loop_.now() + kPause, [this] {
      pause_timer_ = 0;
      loop_.watch(descriptor_, EPOLLIN, this);
    });
  }

  Port& port_;
  EventLoop& loop_;
  const int descriptor_;
  const Address address_;
  int reserve_ = open_reserve();
  TimePoint log_again_;  // pauses before then are not logged
  EventLoop::TimerId pause_timer_ = 0;
};

struct Port::Handshake final : EventLoop::Handler {
  void on_ready(std::uint32_t /*events*/) override {
    port->loop_.unwatch(stream->descriptor());
    port->enqueue(number);
  }

  Port* port = nullptr;
  std::uint64_t number = 0;
  std::unique_ptr<TlsStream> stream;
  Address from;
  std::string host;
  TimePoint begun;
  bool is_ready = false;  // it waits for this side
  EventLoop::TimerId timer = 0;
};

Port::Port(EventLoop& loop, Logger& logger, std::string name, const Limits& limits,
           Accepted accepted)
    : loop_(loop),
      logger_(logger),
      name_(std::move(name)),
      accepted_(std::move(accepted)),
      connections_{limits} {}

Port::~Port() {
  cancel_handshakes();
  if (has_tls()) loop_.remove_turn_hook(hook_);
}

void Port::require_tls(std::shared_ptr<const TlsContext> context, const HandshakeLimits& limits,
                       TlsTerms terms) {
  offer_tls(std::move(context), limits, accepted_);
  required_terms_ = std::move(terms);
}

void Port::offer_tls(std::shared_ptr<const TlsContext> context, const HandshakeLimits& limits,
                     Accepted secured) {
  RKV_CHECK(!has_tls() && context != nullptr, "a port gets its TLS once");
  tls_ = std::move(context);
  secured_ = std::move(secured);
  handshake_limits_ = limits;
  under_way_.limits = {limits.under_way_max, limits.per_host_max};
  hook_ = loop_.add_turn_hook(EventLoop::TurnPhase::kStep, [this] { run_ready(); });
}

Result<Address> Port::listen(const Address& address) {
  const Result<int> descriptor = listen_tcp(address);
  return descriptor.ok() ? listen_on(descriptor.value()) : descriptor.status();
}

Result<Address> Port::listen(const std::vector<ListenAddress>& addresses) {
  Result<Address> first = Status::unavailable("there is no address to listen at");
  for (const ListenAddress& each : addresses) {
    Result<Address> bound = listen(each.address);
    if (!bound.ok() && !each.optional) return bound;
    if (bound.ok() && !first.ok()) first = bound;
  }
  return first;
}

Result<Address> Port::listen_on(int descriptor) {
  Result<Address> bound = Address::local_of(descriptor);
  if (bound.ok()) {
    listeners_.push_back(std::make_unique<Listener>(*this, descriptor, bound.value()));
  } else {
    close(descriptor);
  }
  return bound;
}

void Port::stop_listening() { listeners_.clear(); }

void Port::take(int descriptor, const Address& from) {
  if (required_terms_) return begin_tls(make_tcp_stream(descriptor), from, *required_terms_);
  accepted_(make_tcp_stream(descriptor), from);
}

Port::Entry Port::Count::room_for(const std::string& host) const {
  const auto known = per_host.find(host);
  const std::size_t of_host = known == per_host.end() ? 0 : known->second;
  if (of_host >= limits.connections_per_host_max) return Entry::kHostIsFull;
  return all >= limits.connections_max ? Entry::kPortIsFull : Entry::kCounted;
}

Port::Entry Port::Count::enter(const std::string& host) {
  if (all >= limits.connections_max) return Entry::kPortIsFull;
  if (const Entry room = room_for(host); room != Entry::kCounted) return room;
  ++all;
  ++per_host[host];
  return Entry::kCounted;
}

void Port::Count::leave(const std::string& host) {
  --all;
  if (--per_host.at(host) == 0) per_host.erase(host);
}

void Port::warn(const std::string& line) {
  if (const auto due = warnings_.take(line, loop_.now())) logger_.warning("{}", *due);
}

void Port::inform(const std::string& line) {
  if (const auto due = notes_.take(line, loop_.now())) logger_.info("{}", *due);
}

// Otherwise a caller without a certificate could hold all places until its handshakes time out.
void Port::end_stalled_handshake(const std::string& for_host) {
  const Entry room = under_way_.room_for(for_host);
  if (room == Entry::kCounted) return;
  for (const auto& [number, handshake] : handshakes_) {
    if (loop_.now() - handshake->begun < handshake_limits_.stalled_after) return;
    if (handshake->is_ready || (room == Entry::kHostIsFull && handshake->host != for_host))
      continue;
    note_failure(
        handshake->host,
        fmt::format("it has stalled, and another needs its place (limit {})",
                    room == Entry::kHostIsFull ? "handshakes_per_host_max" : "handshakes_max"));
    remove(handshake->number);
    return;
  }
}

void Port::cancel_handshakes() {
  while (!handshakes_.empty()) remove(handshakes_.begin()->first);
}

void Port::begin_tls(std::unique_ptr<ByteStream> stream, const Address& from, TlsTerms terms) {
  const std::string host = from.host();
  end_stalled_handshake(host);
  const Entry entry = under_way_.enter(host);
  if (entry == Entry::kPortIsFull) {
    return note_failure(host, fmt::format("{} handshakes are under way (limit handshakes_max)",
                                          handshake_limits_.under_way_max));
  }
  if (entry == Entry::kHostIsFull) {
    return note_failure(
        host, fmt::format("{} handshakes from there are under way (limit handshakes_per_host_max)",
                          handshake_limits_.per_host_max));
  }
  auto handshake = std::make_unique<Handshake>();
  const std::uint64_t number = ++last_number_;
  handshake->port = this;
  handshake->number = number;
  handshake->stream = std::make_unique<TlsStream>(tls_, std::move(stream), std::move(terms));
  handshake->from = from;
  handshake->host = host;
  handshake->begun = loop_.now();
  handshake->timer = loop_.add_timer(loop_.now() + handshake_limits_.timeout, [this, number, host] {
    remove(number);
    note_failure(host, fmt::format("no handshake within {} ms", handshake_limits_.timeout.ms()));
  });
  handshakes_[number] = std::move(handshake);
  enqueue(number);
}

void Port::enqueue(std::uint64_t number) {
  Handshake& handshake = *handshakes_.at(number);
  handshake.is_ready = true;
  ready_[handshake.host].push_back(number);
  loop_.request_turn();
}

void Port::run_ready() {
  if (ready_.empty()) return;
  const TimePoint until = EventLoop::read_clock() + handshake_limits_.per_turn;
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

void Port::step(std::uint64_t number) {
  Handshake& handshake = *handshakes_.at(number);
  handshake.is_ready = false;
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
  secured_(std::move(stream), from);
}

std::unique_ptr<TlsStream> Port::remove(std::uint64_t number) {
  const std::unique_ptr<Handshake> handshake = std::move(handshakes_.extract(number).mapped());
  loop_.cancel_timer(handshake->timer);
  loop_.unwatch(handshake->stream->descriptor());
  under_way_.leave(handshake->host);
  return std::move(handshake->stream);
}

void Port::note_failure(const std::string& host, const std::string& reason) {
  ++handshakes_failed_;
  const std::string line = fmt::format("{}: TLS with {} failed: {}", name_, host, reason);
  if (const auto due = failures_.take(line, loop_.now())) logger_.warning("{}", *due);
}

}  // namespace rkv::net
