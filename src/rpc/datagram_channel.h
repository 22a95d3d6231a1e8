#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/random.h"
#include "base/time.h"
#include "os/net/address.h"
#include "os/net/event_loop.h"
#include "os/net/resolver.h"
#include "rpc/call_channel.h"
#include "rpc/pending_calls.h"

namespace rkv::rpc {

struct DatagramChannelOptions {
  Duration resend_first = milliseconds(200);  // a call without a reply is resent after this,
  Duration resend_max = seconds(2);           // then after twice the previous pause, up to this
  std::size_t calls_max = 4096;               // calls outstanding
  std::size_t server_number = 0;              // see net::begin_with_server()
};

// Makes calls to one server over UDP (RFC 5531, section 10), many at once. A call and its reply are
// one datagram each; the call has at most kDatagramSizeMax bytes. A call without a reply is resent,
// with the same bytes and the same xid, until its deadline. No received datagram causes a resend:
// the channel drops replies to calls that have ended or never were, messages that are not replies,
// and datagrams from other addresses.
//
// The server may run a call as many times as it was sent. The outcomes mean:
//   kNotSent  the call is too long, or nothing was sent, or it was sent once to each address of the
//             server and the machine there reported the port as closed each time.
//   kUnknown  the call was sent and not answered. Also if the machine reports the port as closed
//             after several sends: the server may have stopped in between.
//   kRefused  as for a Channel.
class DatagramChannel final : public CallChannel, private net::EventLoop::Handler {
 public:
  static constexpr std::size_t kRepliesPerTurnMax = 256;  // then the loop's other work has its turn

  // `host` may be a name; `resolver` looks it up at the first call, and again after a refusal.
  // Arguments passed by reference must outlive the channel.
  DatagramChannel(net::EventLoop& loop, net::Resolver& resolver, const std::string& host,
                  std::uint16_t port, const DatagramChannelOptions& options);
  // Calls under way end as kNotSent or kUnknown before this returns. Calls that their callbacks
  // make end as kNotSent. Do not destroy a channel from within one of its callbacks.
  ~DatagramChannel() override;

  void call_raw(std::uint32_t program, std::uint32_t version, std::uint32_t procedure, AUTH* auth,
                xdrproc_t encode, const void* args, TimePoint deadline, RawDone done) override;

  std::optional<CallOutcome> withdraw(std::uint32_t xid) override;
  Flow flow() const override;
  std::size_t servers_of_name() const override;
  std::uint32_t last_xid() const override { return last_xid_; }
  std::size_t calls_outstanding() const override { return calls_.size() + ended_.size(); }
  const std::string& name() const override { return name_; }

 private:
  struct Call {
    PendingCall pending;
    std::string message;
    std::uint32_t times_sent = 0;
    Duration pause;  // before the next resend
    TimePoint due;   // when to resend or end the call
  };
  struct EndedCall {
    RawDone done;
    CallOutcome outcome;
  };

  // Sending.
  bool encode_call(std::uint32_t xid, AUTH* auth, xdrproc_t encode, const void* args, Call* call,
                   CallOutcome* failure) const;
  std::uint32_t draw_xid();
  void send(std::uint32_t xid);
  void schedule(std::uint32_t xid, Call& call, TimePoint due);
  void arm_timer();
  void work_on_due();

  // The server's addresses. One is used at a time.
  void look_up();
  void looked_up(Result<std::vector<net::Address>> addresses);
  bool connect_next();
  void drop_socket();

  // Receiving.
  void on_ready(std::uint32_t events) override;
  void take_replies();
  void take_reply(std::string_view message);
  std::vector<std::uint32_t> read_refusals() const;
  void take_refusals(const std::vector<std::uint32_t>& xids);

  // Ending calls.
  Call take(std::uint32_t xid);
  CallOutcome timed_out(const Call& call) const;
  void end_all_not_sent(const std::string& why, const rpc_err& error);
  void end_later(RawDone done, CallOutcome outcome);
  void run_ended();

  net::EventLoop& loop_;
  net::Resolver& resolver_;
  const DatagramChannelOptions options_;
  const std::string host_;
  const std::uint16_t port_;
  const std::string name_;
  Random random_;
  // Posted tasks and look-ups hold it weakly.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  bool is_closed_ = false;
  std::uint32_t last_xid_ = 0;
  std::uint64_t bytes_received_ = 0;

  bool is_looking_up_ = false;
  std::vector<net::Address> addresses_;
  std::size_t next_address_ = 0;
  int descriptor_ = -1;  // connected to one of the addresses
  int connect_error_ = 0;
  const std::unique_ptr<char[]> input_;

  std::unordered_map<std::uint32_t, Call> calls_;  // by xid
  std::set<std::pair<TimePoint, std::uint32_t>> schedule_;
  net::EventLoop::TimerId timer_ = 0;
  TimePoint timer_at_ = kNever;

  std::deque<EndedCall> ended_;  // callbacks yet to be run
  bool is_run_ended_posted_ = false;
};

}  // namespace rkv::rpc
