#include "rpc/connection.h"

#include <sys/epoll.h>

#include <utility>

#include "base/check.h"
#include "base/xdr.h"

namespace rkv::rpc {
namespace {

// Most replies are small. For a larger one the buffer grows.
constexpr std::size_t kReplySizeHint = 512;

// Tasks waiting for room that are resumed in one turn. More of them would probably find it full
// again.
constexpr std::size_t kResumedPerTurn = 8;

// A connection that is quiet for this long frees its memory for replies, because there may be many.
constexpr Duration kQuietTime = seconds(2);

// The first byte of a ClientHello. As that of a record mark it would announce over 350 MB.
constexpr char kTlsHandshake = 0x16;

}  // namespace

Connection::Connection(Server& server, std::uint32_t slot, std::uint32_t generation,
                       std::unique_ptr<net::ByteStream> stream, const net::Address& address)
    : Caller(server),
      slot_(slot),
      generation_(generation),
      stream_(std::move(stream)),
      descriptor_(stream_->descriptor()),
      tls_peer_(stream_->tls_peer()),
      address_(address),
      host_(address.host()),
      arrival_(++server.arrivals_),
      reader_({server.limits_.record_size_max, server.limits_.fragments_max}, &server.scratch_),
      active_(server.loop_.now()),
      record_started_(kNever),
      write_progress_(server.loop_.now()) {
  check_right();
  count_stream_output();
  write_blocked_ = output_size() > 0;
  update_watch();
  if (stream_->has_buffered_input()) go_on_next_turn();
}

Connection::~Connection() {
  forget_parked(parked_.size());
  waiting_for_room_.clear();  // destroys their tokens, which do not find this connection any more
  server_.counters_.output_bytes -= output_size();
  count_input(0);
  join(nullptr);
  server_.counters_.plain_connections -= is_plain_ ? 1 : 0;
  server_.loop_.unwatch(descriptor());
}

void Connection::check_right() {
  if (closed_ || !server_.right_check_ || server_.right_check_(address_, tls_peer_)) {
    return join(nullptr);
  }
  join(tls_peer_ == nullptr && !has_called_ ? &server_.newcomers_ : &server_.strangers_);
}

void Connection::join(Crowd* crowd) {
  if (crowd_ != nullptr) {
    crowd_->remove(host_, {arrival_, slot_});
    server_.stranger_input_bytes_ -= input_held_;
  }
  crowd_ = crowd;
  if (crowd_ == nullptr) return;
  crowd_->add(host_, {arrival_, slot_});
  server_.stranger_input_bytes_ += input_held_;
}

void Connection::give_way() {
  ++server_.counters_.refused;
  server_.tcp_port_.inform(fmt::format(
      "{}: closed a connection from {} to make room: it has shown no right", server_.name_, host_));
  close();
}

void Connection::count_input(std::size_t bytes) {
  server_.counters_.input_bytes += bytes - input_held_;
  if (crowd_ != nullptr) server_.stranger_input_bytes_ += bytes - input_held_;
  input_held_ = bytes;
}

void Connection::on_ready(std::uint32_t events) {
  if ((events & EPOLLOUT) != 0) flush();
  if (closed_) return;
  // The next read or write reports errors and hang-ups.
  if ((events & (EPOLLIN | EPOLLERR | EPOLLHUP)) != 0) {
    if (finishing_) {
      drop_input();
      return;
    }
    if (left_over_) return;  // records left from an earlier turn come first
    if (reading_ && !paused_) {
      read_once();
    } else if ((events & (EPOLLERR | EPOLLHUP)) != 0) {
      close();  // both directions are closed: no client is left to answer
    }
  }
}

// Reads once in each turn, so that no connection delays the others. If more bytes are there, the
// loop reports readiness again.
void Connection::read_once() {
  const std::span<char> space = reader_.space();
  const net::IoResult result = stream_->read(space.data(), space.size());
  switch (result.kind) {
    case net::IoResult::Kind::kBytes:
      active_ = server_.loop_.now();
      if (!std::exchange(has_input_, true) && space[0] == kTlsHandshake && tls_peer_ == nullptr) {
        return take_client_hello({space.data(), result.bytes});
      }
      server_.counters_.bytes_received += result.bytes;
      if (byte_counter_ != nullptr) *byte_counter_ += result.bytes;
      if (server_.limits_.renews_record_timeout) record_started_ = kNever;
      reader_.received(result.bytes);
      take_records();
      if (!closed_ && !paused_ && stream_->has_buffered_input()) go_on_next_turn();
      break;
    case net::IoResult::Kind::kWouldBlock:
      keep_rest();
      break;
    case net::IoResult::Kind::kEnd:
      keep_rest();
      stop_reading();
      break;
    case net::IoResult::Kind::kError:
      keep_rest();
      close();
      break;
  }
}

void Connection::drop_input() {
  const std::span<char> space = server_.scratch_.bytes();
  const net::IoResult result = stream_->read(space.data(), space.size());
  if (result.kind == net::IoResult::Kind::kEnd || result.kind == net::IoResult::Kind::kError)
    close();
}

std::size_t Connection::take_left_over() {
  left_over_ = false;
  if (closed_) return 0;
  const std::size_t resumed = resume_waiting();
  if (!reading_ || finishing_) return resumed;
  record_started_ = kNever;  // the time that a partial record had to wait here does not count
  take_records();
  // Do not read if records were left again: they come first.
  if (!closed_ && !paused_ && !left_over_ && stream_->has_buffered_input()) read_once();
  return resumed;
}

void Connection::take_records() {
  const std::size_t share = server_.records_per_turn();
  std::size_t budget = share;
  std::string_view record;
  while (!closed_) {
    paused_ = !may_take_calls();
    if (paused_) break;
    // All connections share the turn's room. But one call of each is always taken: it may be a
    // small one.
    const bool is_first = budget == share;
    if (budget == 0 || (!is_first && !server_.turn_has_room(0))) {
      go_on_next_turn();
      break;
    }
    const RecordReader::Next next = reader_.next(&record);
    if (next == RecordReader::Next::kIncomplete) break;
    if (next == RecordReader::Next::kTooLong) {
      close_malformed("a record over the limit");
    } else if (next == RecordReader::Next::kTooManyFragments) {
      close_malformed("too many fragments in a record");
    } else {
      --budget;
      record_started_ = kNever;
      take_record(record);
    }
  }
  keep_rest();
  if (closed_) return;
  note_record_progress();
  update_watch();
}

// Frees the shared read buffer for the next connection. Bytes that this connection keeps are
// counted. If all connections together hold too much, the one that needs more is closed.
void Connection::keep_rest() {
  reader_.keep_rest();
  count_input(reader_.memory());
  const ServerLimits& limits = server_.limits_;
  const bool fits =
      server_.counters_.input_bytes <= limits.input_bytes_max &&
      (crowd_ == nullptr || server_.stranger_input_bytes_ <= limits.stranger_input_bytes_max);
  if (input_held_ == 0 || fits || closed_) return;
  ++server_.counters_.refused;
  server_.tcp_port_.inform(
      fmt::format("{}: closed the connection from {}: incomplete records take too much memory",
                  server_.name_, host_));
  close();
}

// Starts the timeout of an incomplete record, unless it is running.
void Connection::note_record_progress() {
  if (!reader_.in_record()) {
    record_started_ = kNever;
  } else if (record_started_ == kNever) {
    record_started_ = server_.loop_.now();
  }
}

bool Connection::may_take_calls() const {
  return calls_waiting_ < server_.limits_.calls_per_connection_max && has_room() &&
         waiting_for_room_.empty();
}

bool Connection::has_room() const {
  const ServerLimits& limits = server_.limits_;
  return output_size() <
         (crowd_ == nullptr ? limits.output_per_connection_max : limits.output_per_stranger_max);
}

void Connection::when_room(std::move_only_function<void()> task) {
  waiting_for_room_.push_back(std::move(task));
  if (has_room()) go_on_next_turn();  // only this turn's room is used up
}

std::size_t Connection::resume_waiting() {
  std::size_t resumed = 0;
  for (; resumed < kResumedPerTurn && !waiting_for_room_.empty(); ++resumed) {
    std::move_only_function<void()> task = std::move(waiting_for_room_.front());
    waiting_for_room_.pop_front();
    task();
  }
  return resumed;
}

void Connection::go_on_next_turn() {
  if (!left_over_) server_.unread_.push_back(slot_);
  left_over_ = true;
  server_.loop_.request_turn();
}

// True if work that waited for a limit of this connection can continue.
bool Connection::can_go_on() const {
  if (!waiting_for_room_.empty()) return has_room();
  return paused_ && reading_ && may_take_calls();
}

void Connection::take_record(std::string_view record) {
  if (!take_message(record, false)) close_malformed("a record that is not a call");
  if (!std::exchange(has_called_, true) && crowd_ == &server_.newcomers_) join(&server_.strangers_);
}

// A program such as stunnel begins TLS without asking first.
void Connection::take_client_hello(std::string_view bytes) {
  if (!server_.tcp_port_.has_tls()) return close_malformed("a TLS handshake, but TLS is off");
  tls_start_ = std::make_unique<net::TlsTerms>(
      net::TlsTerms{{kTlsProtocol}, server_.client_certificate_, false, std::string(bytes)});
  close();
}

auth_stat Connection::start_tls(const CallHeader& header) {
  if (!server_.tcp_port_.has_tls()) {
    server_.tcp_port_.warn(
        fmt::format("{}: {} asks for TLS, but TLS is off", server_.name_, host_));
    return AUTH_REJECTEDCRED;
  }
  const bool is_idle = calls_waiting_ == 0 && parked_.empty() && output_size() == 0;
  if (tls_peer_ != nullptr || header.procedure != NULLPROC || !is_idle) return AUTH_BADCRED;
  if (reader_.in_record()) {
    close_malformed("bytes between its request for TLS and the reply");
    return AUTH_OK;
  }
  const std::string reply = xdr::encode(
      header.xid, std::uint32_t{REPLY}, std::uint32_t{MSG_ACCEPTED}, std::uint32_t{AUTH_NONE},
      xdr::bytes(kStartTls, kStartTls.size()), std::uint32_t{SUCCESS});
  const std::string mark = xdr::encode(kLastFragment | static_cast<std::uint32_t>(reply.size()));
  tls_start_ = std::make_unique<net::TlsTerms>(
      net::TlsTerms{{kTlsProtocol}, server_.client_certificate_, true, {}, mark + reply});
  close();
  return AUTH_OK;
}

std::pair<std::unique_ptr<net::ByteStream>, net::TlsTerms> Connection::take_tls_start() {
  if (tls_start_ == nullptr) return {};
  return {std::move(stream_), std::move(*tls_start_)};
}

bool Connection::is_secure_enough() {
  if (tls_peer_ != nullptr) return true;
  if (server_.requires_tls_) {
    server_.tcp_port_.warn(fmt::format(
        "{}: refused a call from {} without TLS: this port requires TLS", server_.name_, host_));
    return false;
  }
  if (std::exchange(is_plain_, true)) return true;
  ++server_.counters_.plain_connections;
  if (server_.tcp_port_.has_tls()) {
    server_.logger_.debug("{}: no TLS with {}", server_.name_, address_.to_string());
  }
  return true;
}

bool Connection::send(absl::FunctionRef<bool(XDR*)> encode) {
  const std::size_t before = output_size();
  if (!append_record(output_, kReplySizeHint, server_.limits_.record_size_max, encode))
    return false;
  server_.counters_.output_bytes += output_size() - before;
  server_.turn_output_ += output_size() - before;
  if (before == 0) write_progress_ = server_.loop_.now();
  if (!unwritten_) server_.unwritten_.push_back(slot_);
  unwritten_ = true;
  return true;
}

ReplyHandle Connection::call_handed_over() {
  ++calls_waiting_;
  return {net::Transport::kTcp, 0, slot_, generation_};
}

void Connection::call_answered() {
  --calls_waiting_;
  active_ = server_.loop_.now();
}

// The upper half of the number is the xid. The lower half tells calls with equal xids apart.
std::uint64_t Connection::park(std::uint32_t xid, std::move_only_function<void()> must_end) {
  const auto of_host = server_.parked_per_host_.find(host_);
  const bool host_is_full = of_host != server_.parked_per_host_.end() &&
                            of_host->second >= server_.limits_.parked_per_host_max;
  if (host_is_full || server_.counters_.calls_parked >= server_.limits_.parked_max) return 0;
  ++server_.parked_per_host_[host_];
  ++server_.counters_.calls_parked;
  --calls_waiting_;
  std::uint64_t number = 0;
  while (number == 0 || parked_.contains(number))
    number = std::uint64_t{xid} << 32U | ++last_parked_;
  parked_.emplace(number, std::move(must_end));
  return number;
}

void Connection::unpark(std::uint64_t number) {
  ++calls_waiting_;
  forget_parked(parked_.erase(number));
}

void Connection::forget_parked(std::size_t count) {
  if (count == 0) return;
  server_.counters_.calls_parked -= count;
  const auto of_host = server_.parked_per_host_.find(host_);
  of_host->second -= count;
  if (of_host->second == 0) server_.parked_per_host_.erase(of_host);
}

// A call that ends removes itself from the table.
std::size_t Connection::end_parked(std::uint32_t first_xid, std::uint32_t last_xid) {
  std::size_t told = 0;
  auto each = parked_.lower_bound(std::uint64_t{first_xid} << 32U);
  while (each != parked_.end() && each->first >> 32U <= last_xid) {
    const std::uint64_t number = each->first;
    if (auto must_end = std::exchange(each->second, nullptr)) {
      must_end();
      ++told;
    }
    each = parked_.upper_bound(number);
  }
  return told;
}

void Connection::end_waiting() {
  end_parked();
  const std::list<std::move_only_function<void()>> dropped = std::exchange(waiting_for_room_, {});
}

void Connection::count_stream_output() {
  const std::size_t before = std::exchange(stream_output_, stream_->buffered_output());
  server_.counters_.output_bytes += stream_output_ - before;
  if (stream_output_ < before) active_ = write_progress_ = server_.loop_.now();
}

void Connection::flush() {
  unwritten_ = false;
  if (closed_) return;
  if (stream_output_ > 0 && stream_->flush().kind == net::IoResult::Kind::kError) return close();
  while (!output_.content().empty()) {
    const std::string_view content = output_.content();
    const net::IoResult result = stream_->write(content.data(), content.size());
    if (result.kind == net::IoResult::Kind::kError) {
      close();
      return;
    }
    if (result.kind != net::IoResult::Kind::kBytes) break;
    output_.consume(result.bytes);
    server_.counters_.output_bytes -= result.bytes;
    server_.counters_.bytes_sent += result.bytes;
    active_ = write_progress_ = server_.loop_.now();
    if (result.bytes < content.size()) break;
  }
  if (tls_peer_ != nullptr) count_stream_output();
  write_blocked_ = output_size() > 0;
  // Records and replies may wait for a limit of this connection. After written bytes or an answered
  // call there may be room for them, so they continue in the next turn.
  if (!left_over_ && can_go_on()) go_on_next_turn();
  update_watch();
  close_if_done();
}

void Connection::finish() {
  if (closed_) return;
  end_parked();
  finishing_ = true;
  stream_->finish_output();
  count_stream_output();
  write_blocked_ |= stream_output_ > 0;
  if (reading_) {
    update_watch();
  } else {
    close();  // both sides have ended
  }
}

void Connection::stop_reading() {
  reading_ = false;
  end_parked();
  update_watch();
  close_if_done();
}

void Connection::close_if_done() {
  if (!reading_ && calls_waiting_ == 0 && parked_.empty() && output_size() == 0) close();
}

void Connection::check_deadlines(TimePoint now) {
  if (closed_) return;
  if (const std::string distrust = stream_->distrust(); !distrust.empty()) {
    server_.tcp_port_.warn(
        fmt::format("{}: closed a connection from {}: {}", server_.name_, host_, distrust));
    return close();
  }
  const ServerLimits& limits = server_.limits_;
  const bool owes_nothing = calls_waiting_ == 0 && parked_.empty() && output_size() == 0;
  const char* reason = nullptr;
  if (owes_nothing && !reader_.in_record() && now - active_ > limits.idle_timeout) {
    reason = "idle";
  } else if (!paused_ && record_started_ != kNever &&
             now - record_started_ > limits.record_timeout) {
    reason = "a record that does not end";
  } else if (output_size() > 0 && now - write_progress_ > limits.write_timeout) {
    reason = "answers that are not read";
  }
  if (reason == nullptr) {
    if (owes_nothing && now - active_ > kQuietTime) output_.release_memory();
    return;
  }
  ++server_.counters_.timed_out;
  server_.logger_.debug("{}: closed the connection from {}: {}", server_.name_, host_, reason);
  close();
}

void Connection::update_watch() {
  if (closed_) return;
  const std::uint32_t in =
      reading_ && (!paused_ || finishing_) ? static_cast<std::uint32_t>(EPOLLIN) : 0;
  const std::uint32_t out = write_blocked_ ? static_cast<std::uint32_t>(EPOLLOUT) : 0;
  server_.loop_.watch(descriptor(), in | out, this);
}

void Connection::close_for_output() {
  ++server_.counters_.refused;
  server_.logger_.info(
      "{}: closed the connection from {}: too many replies are not read, {} "
      "bytes by this client",
      server_.name_, host_, output_size());
  close();
}

void Connection::close_malformed(const char* what) {
  ++server_.counters_.malformed;
  server_.tcp_port_.inform(
      fmt::format("{}: closed the connection from {}: it sent {}", server_.name_, host_, what));
  close();
}

void Connection::close() {
  if (closed_) return;
  closed_ = true;
  // The connection is destroyed at the end of the turn. Its input no longer counts from now on, so
  // that other connections are not closed because of it.
  count_input(0);
  join(nullptr);
  server_.loop_.unwatch(descriptor());
  server_.close_connection(slot_);
  end_parked();
}

}  // namespace rkv::rpc
