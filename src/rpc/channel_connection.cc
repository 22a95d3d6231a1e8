#include "rpc/channel_connection.h"

#include <fmt/core.h>
#include <sys/epoll.h>

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/limits.h"
#include "os/net/tcp_state.h"
#include "rpc/call_outcome.h"
#include "rpc/random_seed.h"
#include "rpc/rpc_header.h"

namespace rkv::rpc {
namespace {

// Limits the reads, so that a server that sends without pause does not block the loop's other work.
constexpr int kReadsPerTurnMax = 16;
constexpr std::uint32_t kDoublingsMax = 20;
constexpr int kSilenceChecks = 8;  // within ChannelOptions::silence_timeout
// A server that stops, or that limits idle time, closes a connection in a pause between calls. So
// the first write after a pause of this length checks that the connection is still open.
constexpr Duration kPauseBeforeCheck = milliseconds(10);

void probe_when_idle(int descriptor, const ChannelOptions& options) {
  constexpr std::int64_t kProbes = 2;
  const Duration interval =
      seconds(std::max<std::int64_t>(options.silence_timeout.ms() / 1'000 / (kProbes + 1), 1));
  net::keep_alive(descriptor, interval,
                  std::max(kProbes, options.silence_timeout_max.ns / interval.ns));
}

}  // namespace

Channel::Connection::Connection(net::EventLoop& loop, net::Resolver& resolver, Logger& logger,
                                std::string host, std::uint16_t port, const ChannelOptions& options)
    : loop_(loop),
      logger_(logger),
      options_(options),
      connector_(loop, resolver, std::move(host), port, options),
      random_(random_seed()),
      calls_(static_cast<std::uint32_t>(random_.next())),
      flushed_in_turn_(loop.now()) {
  flush_hook_ = loop_.add_turn_hook(net::EventLoop::TurnPhase::kFlush, [this] { flush(); });
  if (options_.stay_connected) connect();
}

Channel::Connection::~Connection() {
  RKV_CHECK(state_ == State::kClosed && calls_outstanding() == 0, "a channel ends its calls first");
}

void Channel::Connection::close() {
  if (state_ == State::kConnecting) connector_.cancel();
  tls_starter_.reset();
  drop_stream();
  state_ = State::kClosed;
  loop_.remove_turn_hook(flush_hook_);
  loop_.cancel_timer(pause_timer_);
  loop_.cancel_timer(deadline_timer_);
  alive_.reset();
  for (PendingCall& call : calls_.take_before(UINT64_MAX)) {
    const rpc_err error = make_rpc_err(output_.begun(call.extent) ? RPC_CANTRECV : RPC_CANTSEND);
    end_later(std::move(call.done), output_.begun(call.extent)
                                        ? unknown(name(), "the channel was closed", error)
                                        : not_sent(name(), "the channel was closed", error));
  }
  while (!ended_.empty()) run_ended();
}

// Connecting.

void Channel::Connection::connect() {
  state_ = State::kConnecting;
  connector_.start(options_.connect_timeout,
                   [this](const Connector::Outcome& outcome) { connect_ended(outcome); });
}

void Channel::Connection::connect_ended(const Connector::Outcome& outcome) {
  if (outcome.descriptor < 0) {
    attempt_failed(outcome.reason, outcome.error);
    return;
  }
  probe_when_idle(outcome.descriptor, options_);
  std::unique_ptr<net::ByteStream> stream = net::make_tcp_stream(outcome.descriptor);
  if (options_.tls.mode == net::TlsMode::kOff) return begin_calls(std::move(stream));
  ChannelTls tls = options_.tls;
  if (tls.renewed != nullptr) tls.context = tls.renewed->newest().value();
  tls_starter_ = std::make_unique<TlsStarter>(
      loop_, std::move(stream), connector_.host(), std::move(tls),
      options_.handshake_timeout.value_or(options_.connect_timeout), &scratch_,
      [this](Result<std::unique_ptr<net::ByteStream>> secured) { tls_ended(std::move(secured)); });
}

void Channel::Connection::tls_ended(Result<std::unique_ptr<net::ByteStream>> stream) {
  tls_starter_.reset();
  if (stream.ok()) return begin_calls(std::move(stream).value());
  const bool is_refused = stream.status().code() == StatusCode::kDenied;
  attempt_failed(name() + ": " + stream.status().reason(),
                 make_rpc_err(is_refused ? RPC_AUTHERROR : RPC_CANTSEND));
}

void Channel::Connection::begin_calls(std::unique_ptr<net::ByteStream> stream) {
  stream_ = std::move(stream);
  reader_.emplace(RecordReader::Limits{options_.record_size_max, options_.fragments_max},
                  &scratch_);
  state_ = State::kConnected;
  connected_at_ = written_at_ = net::EventLoop::read_clock();
  was_answered_ = has_withdrawn_ = false;
  refused_from_ = UINT64_MAX;
  is_writable_ = true;
  watches_output_ = false;
  loop_.watch(stream_->descriptor(), EPOLLIN, this);
  watch_for_silence();
  notify(true, {});
}

void Channel::Connection::watch_for_silence() {
  const Duration interval = options_.silence_timeout / kSilenceChecks;
  silence_timer_ = loop_.add_timer(net::EventLoop::read_clock() + interval, [this] {
    if (net::is_silent(stream_->descriptor(), silence_timeout_)) {
      lose(describe_errno(ETIMEDOUT), ETIMEDOUT);
    } else if (const std::string distrust = stream_->distrust(); !distrust.empty()) {
      lose(distrust, 0);
    } else {
      renew_deadlines();
      watch_for_silence();
    }
  });
}

void Channel::Connection::attempt_failed(const std::string& reason, const rpc_err& error) {
  end_unsent({CallOutcome::Kind::kNotSent, reason, error});
  const std::int64_t doubled = options_.backoff_min.ns << std::min(failures_, kDoublingsMax);
  const std::int64_t longest = std::min(doubled, options_.backoff_max.ns);
  const auto shortened_by = static_cast<std::int64_t>(
      random_.below(static_cast<std::uint64_t>(std::max<std::int64_t>(longest / 2, 1))));
  ++failures_;
  state_ = State::kPausing;
  pause_outcome_ = {CallOutcome::Kind::kNotSent, reason, error};
  pause_end_ = net::EventLoop::read_clock() + Duration{longest - shortened_by};
  pause_timer_ = loop_.add_timer(pause_end_, [this] { end_pause(); });
  notify(false, reason);
}

void Channel::Connection::end_pause() {
  loop_.cancel_timer(pause_timer_);
  pause_timer_ = 0;
  state_ = State::kIdle;
  if (options_.stay_connected) connect();
}

void Channel::Connection::connect_now() {
  if (state_ == State::kPausing) end_pause();
  if (state_ == State::kIdle) connect();
}

void Channel::Connection::reconnect() {
  if (state_ == State::kConnected) lose("this side has closed the connection", 0);
  connect_now();
}

// A connection that ends soon, and before it has carried a reply, counts as a failed attempt.
// Otherwise a server that accepts and closes connections would be called without pause.
bool Channel::Connection::was_useful() const {
  return was_answered_ || net::EventLoop::read_clock() - connected_at_ >= options_.backoff_max;
}

void Channel::Connection::lose(std::string_view what, int error) {
  ++connections_lost_;
  const bool useful = was_useful();
  drop_stream();
  for (PendingCall& call : calls_.take_before(output_.written())) {
    end_later(std::move(call.done),
              call.extent.begin < refused_from_
                  ? unknown(name(), what, make_rpc_err(RPC_CANTRECV, error))
                  : not_sent(name(), "the server has stopped", make_rpc_err(RPC_CANTSEND)));
  }
  output_.drop_begun();
  const std::string reason = fmt::format("{}: {}", name(), what);
  if (!useful) {
    attempt_failed(reason, make_rpc_err(RPC_CANTSEND, error));
    return;
  }
  // No byte of the other calls was written, so they can wait for the next connection.
  if (!options_.keeps_unsent_calls) end_unsent(missed_connection(name()));
  failures_ = 0;
  state_ = State::kIdle;
  if (options_.stay_connected || calls_.size() > 0) connect();
  notify(false, reason);
}

void Channel::Connection::drop_stream() {
  if (stream_ == nullptr) return;
  loop_.cancel_timer(silence_timer_);
  loop_.unwatch(stream_->descriptor());
  stream_.reset();
  reader_.reset();
  write_error_ = 0;
}

void Channel::Connection::notify(bool connected, const std::string& reason) {
  if (connected) {
    logger_.debug("{}: connected", name());
  } else {
    logger_.debug("{}", reason);
  }
  if (listener_) listener_(connected, reason);
}

// Output.

void Channel::Connection::call(PendingCall call, AUTH* auth, xdrproc_t encode, const void* args) {
  RKV_CHECK(loop_.in_loop_thread(), "a channel belongs to its loop's thread");
  call.started = net::EventLoop::read_clock();
  // The timer of the pause may be overdue if the loop has not run for a while.
  if (state_ == State::kPausing && call.started >= pause_end_) end_pause();
  CallOutcome failure;
  const std::uint32_t xid = calls_.draw_xid();
  if (!encode_call(call, xid, auth, encode, args, &failure)) {
    end_later(std::move(call.done), std::move(failure));
    return;
  }
  calls_.add(xid, std::move(call));
  arm_deadline();
  if (state_ == State::kIdle) connect();
  // If this turn's flush() has run, or no turn is running, the loop must not sleep before it sends
  // the call.
  if (state_ == State::kConnected && loop_.now() == flushed_in_turn_) loop_.request_turn();
}

bool Channel::Connection::encode_call(PendingCall& call, std::uint32_t xid, AUTH* auth,
                                      xdrproc_t encode, const void* args, CallOutcome* failure) {
  const rpc_err error = make_rpc_err(RPC_CANTSEND);
  if (state_ == State::kPausing) {
    *failure = pause_outcome_;
    return false;
  }
  if (state_ == State::kClosed) {
    *failure = not_sent(name(), "the channel was closed", error);
    return false;
  }
  if (calls_outstanding() >= options_.calls_max) {
    constexpr const char* kText = "{} calls are under way already (limit calls_max)";
    *failure = not_sent(name(), fmt::format(kText, calls_outstanding()), error);
    return false;
  }
  const auto encode_record = [&](XDR* xdr) {
    return encode_call_header(xdr, xid, call.program, call.version, call.procedure, auth) &&
           encode(xdr, const_cast<void*>(args)) != FALSE;
  };
  if (!output_.append(options_.record_size_max, encode_record, &call.extent)) {
    constexpr const char* kText = "the call cannot be encoded in {} bytes (limit record_size_max)";
    *failure = not_sent(name(), fmt::format(kText, options_.record_size_max),
                        make_rpc_err(RPC_CANTENCODEARGS));
    return false;
  }
  if (output_.size() > options_.output_size_max) {
    const std::size_t size = call.extent.size();
    output_.retract(call.extent);
    constexpr const char* kText =
        "{} bytes wait to be written and {} more are over {} (limit output_size_max)";
    *failure =
        not_sent(name(), fmt::format(kText, output_.size(), size, options_.output_size_max), error);
    return false;
  }
  return true;
}

void Channel::Connection::flush() {
  flushed_in_turn_ = loop_.now();
  write_calls();
}

void Channel::Connection::write_calls() {
  if (state_ != State::kConnected || !is_writable_) return;
  if (output_.size() == 0 && stream_->buffered_output() == 0) return;
  // If the server has closed the connection, the calls stay unsent and wait for the next one.
  const TimePoint now = net::EventLoop::read_clock();
  if (now - written_at_ >= kPauseBeforeCheck && net::is_closed_by_other(stream_->descriptor()))
    return;
  written_at_ = now;
  net::IoResult result = output_.write(*stream_);
  if (options_.traffic != nullptr) options_.traffic->sent += result.bytes;
  if (result.kind == net::IoResult::Kind::kBytes) result = stream_->flush();
  is_writable_ = result.kind == net::IoResult::Kind::kBytes;
  if (result.kind == net::IoResult::Kind::kError) {
    // Callbacks must not run this late in the turn: the work that they cause would wait for the
    // next event.
    write_error_ = result.error;
    post(&Connection::end_failed_write);
  }
  update_watch();
}

// Replies may have arrived before the connection broke, so read them first.
void Channel::Connection::end_failed_write() {
  if (write_error_ == 0) return;  // the connection was lost meanwhile
  const int error = write_error_;
  read();
  if (write_error_ != 0) lose(describe_errno(error), error);
}

void Channel::Connection::update_watch() {
  const bool watches_output = !is_writable_ && write_error_ == 0;
  if (watches_output == watches_output_) return;
  watches_output_ = watches_output;
  loop_.watch(stream_->descriptor(),
              watches_output ? std::uint32_t{EPOLLIN | EPOLLOUT} : std::uint32_t{EPOLLIN}, this);
}

// Input.

void Channel::Connection::on_ready(std::uint32_t events) {
  if ((events & EPOLLOUT) != 0) is_writable_ = true;  // flush() writes, later in this turn
  if ((events & (EPOLLIN | EPOLLERR | EPOLLHUP)) != 0) read();
  hang_up_if_unneeded();
}

void Channel::Connection::read() {
  for (int i = 0; i < kReadsPerTurnMax || stream_->has_buffered_input(); ++i) {
    const std::span<char> space = reader_->space();
    const net::IoResult result = stream_->read(space.data(), space.size());
    switch (result.kind) {
      case net::IoResult::Kind::kBytes:
        if (options_.traffic != nullptr) options_.traffic->received += result.bytes;
        bytes_received_ += result.bytes;
        reader_->received(result.bytes);
        if (!take_replies()) return;
        reader_->keep_rest();
        has_read_part_ |= reader_->in_record();
        if (result.bytes < space.size() && !stream_->has_buffered_input()) return;
        break;
      case net::IoResult::Kind::kWouldBlock:
        return;
      case net::IoResult::Kind::kEnd:
        lose("the server has closed the connection", 0);
        return;
      case net::IoResult::Kind::kError:
        lose(describe_errno(result.error), result.error);
        return;
    }
  }
}

// False if the connection was given up.
bool Channel::Connection::take_replies() {
  std::string_view record;
  while (true) {
    switch (reader_->next(&record)) {
      case RecordReader::Next::kRecord:
        if (take_reply(record)) break;
        lose("the server has sent something that is not a reply", 0);
        return false;
      case RecordReader::Next::kIncomplete:
        return true;
      case RecordReader::Next::kTooLong:
        lose(fmt::format("the server has sent a reply of more than {} bytes (limit "
                         "record_size_max)",
                         options_.record_size_max),
             0);
        return false;
      case RecordReader::Next::kTooManyFragments:
        lose(fmt::format("the server has sent a reply of more than {} fragments (limit "
                         "fragments_max)",
                         options_.fragments_max),
             0);
        return false;
    }
  }
}

bool Channel::Connection::take_reply(std::string_view record) {
  ReplyHeader reply;
  if (!parse_reply(record, &reply)) return false;
  was_answered_ = true;
  failures_ = 0;
  const PendingCall* const found = calls_.find(reply.xid);
  // No call waits for this reply: its deadline has passed, or the call was not sent yet.
  if (found == nullptr || !output_.begun(found->extent)) return true;
  const PendingCall call = calls_.take(reply.xid);
  answered_end_ = call.extent.end;
  call.done(outcome_of_reply(name(), call, reply), reply.results);
  return true;
}

// Ending calls.

// One timer serves all calls. It stays set when its call ends earlier: it then finds no call due
// and is set anew.
void Channel::Connection::arm_deadline() {
  const TimePoint first = calls_.first_deadline();
  if (first >= deadline_timer_at_) return;
  loop_.cancel_timer(deadline_timer_);
  deadline_timer_at_ = first;
  deadline_timer_ = loop_.add_timer(first, [this] { end_due(); });
}

Flow Channel::Connection::flow() const {
  const std::uint64_t written = output_.written();
  const std::uint64_t on_the_way =
      stream_ == nullptr ? 0 : std::min(written, net::unacknowledged_bytes(*stream_));
  return {bytes_received_, written - on_the_way, on_the_way + output_.size(),
          reader_ && reader_->in_record(), connector_.is_looking_up()};
}

// Any reply may wait behind the one that is arriving.
void Channel::Connection::renew_deadlines() {
  if (!options_.renews_deadlines || calls_.size() == 0) return;
  const std::uint64_t before = acknowledged_;
  acknowledged_ = std::max(before, flow().delivered);
  if (std::exchange(has_read_part_, false)) {
    calls_.renew_beyond(0, loop_.now());
  } else if (acknowledged_ > before) {
    calls_.renew_beyond(before, loop_.now());
  }
}

void Channel::Connection::end_due() {
  deadline_timer_ = 0;
  deadline_timer_at_ = kNever;
  for (PendingCall& call : calls_.take_due(loop_.now())) {
    ended_.push_back({std::move(call.done), give_up(call)});
  }
  arm_deadline();
  run_ended();
}

CallOutcome Channel::Connection::give_up(const PendingCall& call) {
  if (output_.begun(call.extent)) return not_answered_in_time(name(), call);
  output_.cancel(call.extent);
  if (connector_.is_looking_up()) return not_sent_in_time(name(), call, kIsLookingUp);
  return not_sent_in_time(
      name(), call,
      connected() ? "the server does not read its input" : "there is no connection yet");
}

std::optional<CallOutcome> Channel::Connection::withdraw(std::uint32_t xid) {
  if (calls_.find(xid) == nullptr) return std::nullopt;
  PendingCall call = calls_.take(xid);
  call.deadline = std::min(call.deadline, net::EventLoop::read_clock());
  has_withdrawn_ |= output_.begun(call.extent);
  return give_up(call);
}

void Channel::Connection::hang_up_if_unneeded() {
  if (!has_withdrawn_ || !connected() || !calls_.has_only_probes()) return;
  if (reader_->in_record() || output_.size() > kShortCallSizeMax)
    lose("this side has closed the connection", 0);
}

// Without a connection, no call is partly written.
void Channel::Connection::end_unsent(const CallOutcome& outcome) {
  for (PendingCall& call : calls_.take_before(UINT64_MAX)) {
    output_.cancel(call.extent);
    end_later(std::move(call.done), outcome);
  }
}

void Channel::Connection::end_later(RawDone done, CallOutcome outcome) {
  ended_.push_back({std::move(done), std::move(outcome)});
  if (is_run_ended_posted_ || state_ == State::kClosed) return;
  is_run_ended_posted_ = true;
  post(&Connection::run_ended_posted);
}

// Runs the callbacks of the calls that have ended so far. Calls that end meanwhile wait for the
// next turn.
void Channel::Connection::run_ended() {
  for (std::size_t left = ended_.size(); left > 0; --left) {
    const EndedCall call = std::move(ended_.front());
    ended_.pop_front();
    call.done(call.outcome, {});
  }
}

void Channel::Connection::run_ended_posted() {
  is_run_ended_posted_ = false;
  run_ended();
}

void Channel::Connection::post(void (Connection::*task)()) {
  loop_.post([this, task, alive = std::weak_ptr<bool>(alive_)] {
    if (!alive.expired()) (this->*task)();
  });
}

}  // namespace rkv::rpc
