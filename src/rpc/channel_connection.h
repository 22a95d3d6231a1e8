#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/random.h"
#include "os/net/byte_stream.h"
#include "rpc/call_output.h"
#include "rpc/channel.h"
#include "rpc/connector.h"
#include "rpc/pending_calls.h"
#include "rpc/record.h"
#include "rpc/tls_starter.h"

namespace rkv::rpc {

// The implementation of a Channel: its connection, which is remade after each loss, and its calls.
//
//     kIdle --call--> kConnecting --> kConnected --lost--> kIdle, or kPausing if it failed early
//                          |failed
//                          +--> kPausing --time--> kIdle
class Channel::Connection final : public net::EventLoop::Handler {
 public:
  Connection(net::EventLoop& loop, net::Resolver& resolver, Logger& logger, std::string host,
             std::uint16_t port, const ChannelOptions& options);
  ~Connection() override;
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  // Accepts a call. Its numbers, deadline and `done` must be set.
  void call(PendingCall call, AUTH* auth, xdrproc_t encode, const void* args);
  // Ends every call, including those that callbacks make meanwhile.
  void close();
  std::optional<CallOutcome> withdraw(std::uint32_t xid);
  void server_is_stopping() { refused_from_ = std::min(refused_from_, answered_end_); }
  void write_calls();
  Flow flow() const;
  std::size_t servers_of_name() const { return connector_.servers_of_name(); }

  void connect_now();
  void reconnect();
  std::uint32_t last_xid() const { return calls_.last_xid(); }
  std::uint64_t connections_lost() const { return connections_lost_; }
  void set_state_listener(StateListener listener) { listener_ = std::move(listener); }
  bool connected() const { return state_ == State::kConnected; }
  bool is_in_handshake() const { return tls_starter_ != nullptr; }
  void set_silence_timeout(Duration timeout) { silence_timeout_ = timeout; }
  std::uint64_t bytes_received() const { return bytes_received_; }
  std::size_t calls_outstanding() const { return calls_.size() + ended_.size(); }
  const std::string& name() const { return connector_.name(); }

 private:
  enum class State { kIdle, kConnecting, kConnected, kPausing, kClosed };
  struct EndedCall {
    RawDone done;
    CallOutcome outcome;
  };

  // Connecting.
  void connect();
  void connect_ended(const Connector::Outcome& outcome);
  void tls_ended(Result<std::unique_ptr<net::ByteStream>> stream);
  void begin_calls(std::unique_ptr<net::ByteStream> stream);
  void attempt_failed(const std::string& reason, const rpc_err& error);
  void end_pause();
  void watch_for_silence();
  void lose(std::string_view what, int error);
  bool was_useful() const;
  void drop_stream();
  void notify(bool connected, const std::string& reason);

  // Output.
  bool encode_call(PendingCall& call, std::uint32_t xid, AUTH* auth, xdrproc_t encode,
                   const void* args, CallOutcome* failure);
  void flush();
  void end_failed_write();
  void update_watch();

  // Input.
  void on_ready(std::uint32_t events) override;
  void read();
  bool take_replies();
  bool take_reply(std::string_view record);

  // Ending calls.
  void arm_deadline();
  void renew_deadlines();
  void end_due();
  CallOutcome give_up(const PendingCall& call);
  void hang_up_if_unneeded();
  void end_unsent(const CallOutcome& outcome);
  void end_later(RawDone done, CallOutcome outcome);
  void run_ended();
  void run_ended_posted();
  void post(void (Connection::*task)());

  net::EventLoop& loop_;
  Logger& logger_;
  const ChannelOptions options_;
  Duration silence_timeout_ = options_.silence_timeout;
  Connector connector_;
  Random random_;
  StateListener listener_;
  std::uint64_t connections_lost_ = 0;
  std::uint64_t bytes_received_ = 0;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // posted tasks hold it weakly

  State state_ = State::kIdle;
  std::uint32_t failures_ = 0;  // failed attempts in a row
  TimePoint pause_end_;
  net::EventLoop::TimerId pause_timer_ = 0;
  CallOutcome pause_outcome_;  // the outcome of calls made in the pause

  // While connected.
  std::unique_ptr<net::ByteStream> stream_;
  std::optional<RecordReader> reader_;
  TimePoint connected_at_;
  TimePoint written_at_;       // the last write, or connected_at_
  bool was_answered_ = false;  // a reply came over this connection
  bool is_writable_ = false;   // as far as is known
  bool watches_output_ = false;
  bool has_withdrawn_ = false;  // a call that was begun
  int write_error_ = 0;         // errno of a failed write, until it is handled
  // Positions of the output.
  std::uint64_t answered_end_ = 0;           // the end of the call that was answered last
  std::uint64_t refused_from_ = UINT64_MAX;  // the server runs no call from here on
  net::EventLoop::TimerId silence_timer_ = 0;
  // For renew_deadlines(), since it last ran.
  std::uint64_t acknowledged_ = 0;  // the position of the output that had reached the other machine
  bool has_read_part_ = false;      // a read has ended within a reply

  PendingCalls calls_;
  CallOutput output_;
  ReadScratch scratch_;
  std::unique_ptr<TlsStarter> tls_starter_;  // in the last step of kConnecting
  net::EventLoop::HookId flush_hook_ = 0;
  TimePoint flushed_in_turn_;  // now() of the turn whose flush() has run

  net::EventLoop::TimerId deadline_timer_ = 0;
  TimePoint deadline_timer_at_ = kNever;

  std::deque<EndedCall> ended_;  // callbacks yet to be run
  bool is_run_ended_posted_ = false;
};

}  // namespace rkv::rpc
