#include "rpc/server.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "rpc/connection.h"
#include "rpc/datagram.h"
#include "rpc/datagram_port.h"

namespace rkv::rpc {
namespace {

// The interval between checks of the deadlines. A connection outlives its deadline by at most this.
constexpr Duration kSweepInterval = seconds(1);

// Waiting replies of all connections that are resumed in one turn. Large replies fill the turn's
// room soon, and the rest would find it full again.
constexpr std::size_t kResumedPerTurnMax = 32;
// This many connections with a backlog get records_per_turn_max each. More of them divide that sum.
constexpr std::size_t kFullSharesMax = 8;

// Replies up to this size get extra room, so that they do not wait behind large ones.
constexpr std::size_t kSmallAnswerMax = 4096;

}  // namespace

Server::Server(net::EventLoop& loop, Logger& logger, std::string name, const ServerLimits& limits)
    : loop_(loop),
      logger_(logger),
      name_(std::move(name)),
      limits_(limits),
      duplicates_({.calls_max = limits.duplicates_max,
                   .bytes_max = limits.duplicate_bytes_max,
                   .answer_max = kDatagramSizeMax,
                   .age_max = limits.duplicate_age_max}),
      tcp_port_(loop, logger, name_, {limits.connections_max, limits.connections_per_host_max},
                std::bind_front(&Server::take_connection, this)) {
  read_hook_ = loop_.add_turn_hook(net::EventLoop::TurnPhase::kStep, [this] { read_left_over(); });
  flush_hook_ = loop_.add_turn_hook(net::EventLoop::TurnPhase::kFlush, [this] { flush(); });
  sweep_timer_ = loop_.add_timer(loop_.now() + kSweepInterval, [this] { sweep(); });
}

Server::~Server() {
  for (Slot& slot : slots_) slot.connection.reset();
  datagram_ports_.clear();
  RKV_CHECK(counters_.calls_waiting == 0, "a reply token outlives its server");
  loop_.cancel_timer(sweep_timer_);
  loop_.remove_turn_hook(read_hook_);
  loop_.remove_turn_hook(flush_hook_);
}

void Server::add_program(std::uint32_t program, std::uint32_t version, Dispatcher dispatcher,
                         void* context) {
  programs_[{program, version}] = {dispatcher, context};
}

std::string Server::encode_results(xdrproc_t routine, const void* result) const {
  OutputBuffer encoded;
  RKV_CHECK(append_record(encoded, 0, limits_.record_size_max,
                          [routine, result](XDR* xdr) {
                            return routine(xdr, const_cast<void*>(result)) != FALSE;
                          }),
            "a prepared reply can be encoded");
  return std::string(encoded.content().substr(kRecordMarkSize));
}

void Server::set_overload_reply(std::uint32_t program, std::uint32_t version,
                                std::uint32_t procedure, xdrproc_t routine, const void* result) {
  overload_replies_[{program, version, procedure}] = encode_results(routine, result);
}

void Server::set_stop_reply(std::uint32_t program, std::uint32_t version, std::uint32_t procedure,
                            xdrproc_t routine, const void* result) {
  stop_replies_[{program, version, procedure}] = encode_results(routine, result);
}

void Server::set_datagram_reply(std::uint32_t program, std::uint32_t version,
                                std::uint32_t procedure, DatagramReply use, xdrproc_t routine,
                                const void* result) {
  std::string results = encode_results(routine, result);
  RKV_CHECK(results.size() + kSuccessHeaderSize <= kDatagramSizeMax,
            "a datagram reply fits a datagram");
  datagram_replies_[{program, version, procedure}] = {use, std::move(results)};
}

void Server::remember_duplicates(std::uint32_t program, std::uint32_t version,
                                 std::uint32_t procedure) {
  remembered_.push_back({program, version, procedure});
}

void Server::use_tls(net::TlsMode mode, std::shared_ptr<const net::TlsContext> context,
                     net::TlsTerms::ClientCertificate client_certificate,
                     const net::HandshakeLimits& limits) {
  if (mode == net::TlsMode::kOff) return;
  requires_tls_ = mode == net::TlsMode::kRequire;
  client_certificate_ = client_certificate;
  tcp_port_.offer_tls(std::move(context), limits, std::bind_front(&Server::add_connection, this));
}

void Server::set_right_check(RightCheck check) {
  right_check_ = std::move(check);
  for (Slot& slot : slots_) {
    if (slot.connection != nullptr) slot.connection->check_right();
  }
}

Result<net::Address> Server::listen(const net::Address& address, net::Transport transport) {
  if (transport == net::Transport::kUdp) {
    return add(DatagramPort::open(*this, next_port(), address));
  }
  return add(tcp_port_.listen(address));
}

Result<net::Address> Server::listen_on(int descriptor) {
  int type = 0;
  socklen_t size = sizeof type;
  if (getsockopt(descriptor, SOL_SOCKET, SO_TYPE, &type, &size) == 0 && type == SOCK_DGRAM) {
    return add(DatagramPort::adopt(*this, next_port(), descriptor));
  }
  return add(tcp_port_.listen_on(descriptor));
}

Result<net::Address> Server::add(Result<net::Address> bound) {
  if (bound.ok()) endpoints_.push_back({net::Transport::kTcp, bound.value()});
  return bound;
}

Result<net::Address> Server::add(Result<std::unique_ptr<DatagramPort>> port) {
  RKV_CHECK(!requires_tls_, "there is no TLS over UDP");
  if (!port.ok()) return port.status();
  datagram_ports_.push_back(std::move(port).value());
  endpoints_.push_back({net::Transport::kUdp, datagram_ports_.back()->address()});
  return endpoints_.back().address;
}

std::uint32_t Server::next_port() const {
  return static_cast<std::uint32_t>(datagram_ports_.size());
}

std::vector<net::Endpoint> Server::endpoints() const { return endpoints_; }

void Server::stop_taking_calls() {
  tcp_port_.stop_listening();
  endpoints_.clear();
  refusing_ = true;
  for (const auto& [procedure, reply] : stop_replies_) overload_replies_[procedure] = reply;
  for (Slot& slot : slots_) {
    if (slot.connection != nullptr) slot.connection->end_parked();
  }
}

void Server::end_waiting_calls() {
  for (Slot& slot : slots_) {
    if (slot.connection != nullptr) slot.connection->end_waiting();
  }
}

void Server::hang_up() {
  tcp_port_.cancel_handshakes();
  for (Slot& slot : slots_) {
    if (slot.connection != nullptr) slot.connection->finish();
  }
}

void Server::close_connections() {
  hang_up();
  for (const auto& port : datagram_ports_) port->stop_reading();
}

bool Server::quiet() const { return counters_.calls_waiting == 0 && counters_.output_bytes == 0; }

void Server::take_connection(std::unique_ptr<net::ByteStream> stream, const net::Address& from) {
  if (accept_filter_ && !accept_filter_(from)) {
    ++counters_.refused;
    tcp_port_.warn(fmt::format("{}: refused a connection from {}: not an address of this cluster",
                               name_, from.host()));
    return;
  }
  if (add_connection(std::move(stream), from)) ++counters_.accepted;
}

bool Server::add_connection(std::unique_ptr<net::ByteStream> stream, const net::Address& from) {
  const std::string host = from.host();
  make_room(host);
  if (const net::Port::Entry entry = tcp_port_.enter(host); entry != net::Port::Entry::kCounted) {
    ++counters_.refused;
    const bool is_full = entry == net::Port::Entry::kPortIsFull;
    tcp_port_.warn(fmt::format(
        "{}: closed a connection from {}: {} are open{}", name_, host,
        is_full ? limits_.connections_max : limits_.connections_per_host_max,
        is_full ? " (limit connections_max)" : " from there (limit connections_per_host_max)"));
    return false;
  }
  if (free_slots_.empty()) {
    free_slots_.push_back(static_cast<std::uint32_t>(slots_.size()));
    slots_.emplace_back();
  }
  const std::uint32_t index = free_slots_.back();
  free_slots_.pop_back();
  Slot& slot = slots_[index];
  ++slot.generation;
  ++counters_.connections;
  slot.connection =
      std::make_unique<Connection>(*this, index, slot.generation, std::move(stream), from);
  return true;
}

// No function of a connection is on the stack, so closed ones can free their descriptors now.
void Server::make_room(const std::string& host) {
  using enum net::Port::Entry;
  if (!right_check_ || tcp_port_.room_for(host) == kCounted) return;
  destroy_closed();
  const net::Port::Entry room = tcp_port_.room_for(host);
  if (room == kCounted) return;
  for (const Crowd* const crowd : {&strangers_, &newcomers_}) {
    const auto slot = room == kHostIsFull ? crowd->oldest_of(host) : crowd->oldest_of_largest();
    if (!slot) continue;
    slots_[*slot].connection->give_way();
    return destroy_closed();
  }
}

void Server::limit_strangers() {
  while (strangers_.size() > limits_.strangers_max) {
    if (const auto slot = strangers_.oldest_of_largest()) slots_[*slot].connection->give_way();
  }
}

// The connection is destroyed at the end of the turn, because its functions may be on the stack
// now.
void Server::close_connection(std::uint32_t slot) { closed_.push_back(slot); }

void Server::destroy_closed() {
  for (const std::uint32_t index : std::exchange(closed_, {})) {
    Slot& slot = slots_[index];
    tcp_port_.leave(slot.connection->host());
    --counters_.connections;
    auto [stream, terms] = slot.connection->take_tls_start();
    const net::Address from = slot.connection->address();
    slot.connection.reset();
    free_slots_.push_back(index);
    if (stream != nullptr && !refusing_) {
      tcp_port_.begin_tls(std::move(stream), from, std::move(terms));
    }
  }
}

const Server::Program* Server::find_program(std::uint32_t program, std::uint32_t version) const {
  const auto found = programs_.find({program, version});
  return found == programs_.end() ? nullptr : &found->second;
}

bool Server::version_range(std::uint32_t program, std::uint32_t* low, std::uint32_t* high) const {
  const auto first = programs_.lower_bound({program, 0});
  if (first == programs_.end() || first->first.first != program) return false;
  *low = first->first.second;
  *high = std::prev(programs_.upper_bound({program, UINT32_MAX}))->first.second;
  return true;
}

bool Server::overloaded(const ProcedureId& procedure) const {
  if (refusing_ || counters_.output_bytes >= limits_.output_bytes_max) return true;
  if (counters_.calls_waiting < limits_.calls_max && call_bytes_ < limits_.call_bytes_max)
    return false;
  return !std::ranges::contains(urgent_, procedure) ||
         counters_.calls_waiting >= limits_.calls_max + limits_.urgent_calls_extra;
}

bool Server::remembers_duplicates(const ProcedureId& procedure) const {
  return std::ranges::contains(remembered_, procedure);
}

bool Server::turn_has_room(std::size_t answer_size) const {
  const std::size_t most = limits_.output_per_turn_max;
  return turn_output_ < (answer_size <= kSmallAnswerMax ? most / 2 * 3 : most);
}

std::size_t Server::records_per_turn() const {
  const std::size_t sharing = std::max({kFullSharesMax, unread_.size(), unread_before_});
  return std::max<std::size_t>(limits_.records_per_turn_max * kFullSharesMax / sharing, 1);
}

void Server::token_taken(std::size_t request_size) {
  ++counters_.calls_waiting;
  call_bytes_ += request_size;
}

void Server::token_released(std::size_t request_size) {
  --counters_.calls_waiting;
  call_bytes_ -= request_size;
}

void Server::use_token(const ReplyHandle& handle, std::size_t request_size,
                       absl::FunctionRef<void(Caller&)> answer) {
  RKV_CHECK(loop_.in_loop_thread(), "calls are answered on the loop's thread");
  token_released(request_size);
  if (handle.transport == net::Transport::kUdp) {
    DatagramCaller caller = datagram_ports_[handle.port]->release(handle.slot, handle.generation);
    answer(caller);
    caller.call_answered();
    return;
  }
  Connection* connection = connection_at(handle);
  if (connection == nullptr) return;
  answer(*connection);
  connection->call_answered();
}

net::Address Server::sender_at(const ReplyHandle& handle) const {
  if (handle.transport == net::Transport::kUdp)
    return datagram_ports_[handle.port]->sender(handle.slot);
  const Connection* const connection = connection_at(handle);
  return connection == nullptr ? net::Address() : connection->address();
}

Connection* Server::connection_at(const ReplyHandle& handle) const {
  if (handle.transport != net::Transport::kTcp) return nullptr;
  const Slot& slot = slots_[handle.slot];
  return slot.generation == handle.generation ? slot.connection.get() : nullptr;
}

void Server::read_left_over() {
  std::vector<std::uint32_t> first_of_next_turn;
  std::size_t resumed = 0;
  unread_before_ = unread_.size();
  for (const std::uint32_t slot : std::exchange(unread_, {})) {
    Connection* connection = slots_[slot].connection.get();
    if (connection == nullptr) continue;
    if (resumed >= kResumedPerTurnMax && connection->has_waiting_answers()) {
      first_of_next_turn.push_back(slot);
    } else {
      resumed += connection->take_left_over();
    }
  }
  if (first_of_next_turn.empty()) return;
  unread_.insert(unread_.begin(), first_of_next_turn.begin(), first_of_next_turn.end());
  loop_.request_turn();
}

void Server::write_replies() {
  for (const std::uint32_t slot : std::exchange(unwritten_, {})) {
    if (slots_[slot].connection != nullptr) slots_[slot].connection->flush();
  }
}

void Server::flush() {
  write_replies();
  for (const auto& port : datagram_ports_) port->flush();
  turn_output_ = 0;
  limit_strangers();
  close_largest_output();
  destroy_closed();
}

// If the memory for output is almost full, closes the clients that do not read their replies,
// before calls of other clients must be refused.
void Server::close_largest_output() {
  while (counters_.output_bytes >= limits_.output_bytes_max / 8 * 7) {
    Connection* largest = nullptr;
    for (const Slot& slot : slots_) {
      if (slot.connection == nullptr) continue;
      if (largest == nullptr || slot.connection->output_size() > largest->output_size()) {
        largest = slot.connection.get();
      }
    }
    if (largest == nullptr || largest->output_size() == 0) return;
    largest->close_for_output();
    destroy_closed();
  }
}

void Server::sweep() {
  for (Slot& slot : slots_) {
    if (slot.connection != nullptr) slot.connection->check_deadlines(loop_.now());
  }
  duplicates_.expire(loop_.now());
  sweep_timer_ = loop_.add_timer(loop_.now() + kSweepInterval, [this] { sweep(); });
}

}  // namespace rkv::rpc
