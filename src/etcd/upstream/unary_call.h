#pragma once

#include <algorithm>
#include <cstddef>
#include <memory>
#include <utility>

#include "client/client_options.h"
#include "etcd/proto/call.h"
#include "etcd/upstream/upstream.h"

namespace rkv::etcd {

// The memory of the replies that are being put together, and of their requests.
struct ReplyMemory {
  std::size_t bytes_max = 0;
  std::size_t bytes = 0;
  std::size_t refetched_bytes = 0;  // of events that were put off, and are being read again
  std::size_t request_bytes = 0;    // has limits of its own, those of UnaryCall
};

// The time of the loop's turn is too old for this: a deadline may be in the same turn.
inline bool is_late(const Call& call) {
  return call.deadline != kNever && call.deadline <= net::EventLoop::read_clock();
}

// The work on a call with one reply. It lives in the callbacks of its calls to rkv. For the loop's
// thread.
class UnaryCall {
 public:
  // Of all requests together. Short ones have a reserve, so that long writes shut out no read.
  static constexpr std::size_t kRequestBytesMax = std::size_t{64} << 20;
  static constexpr std::size_t kShortRequestBytesMax = std::size_t{96} << 20;
  static constexpr std::size_t kShortRequestSize = 16 * 1024;
  static constexpr std::size_t kRequestCost = 1536;  // bytes beside the message, roughly

  UnaryCall(Upstream& of, ReplyMemory& memory, CallPointer call)
      : upstream(of), memory_(memory), call_(std::move(call)) {}
  ~UnaryCall() {
    memory_.bytes -= bytes_;
    memory_.request_bytes -= request_bytes_;
  }
  UnaryCall(const UnaryCall&) = delete;
  UnaryCall& operator=(const UnaryCall&) = delete;

  // For the next call to rkv. A very short timeout would make good replicas count as failed.
  client::CallOptions options() const {
    constexpr Duration kTimeoutMin = seconds(3);
    constexpr Duration kTimeoutMax = seconds(10);
    const TimePoint now = upstream.loop().now();
    const TimePoint end = std::clamp(call_->deadline, now + kTimeoutMin, now + kTimeoutMax);
    client::CallOptions options{.timeout = end - now, .wants_leases = true};
    options.wants_cluster = true;
    return options;
  }
  // False if the client waits no more. Then no further call to rkv should begin.
  bool is_wanted() const { return call_->is_open() && !is_late(*call_); }

  // Counts the request and its copies as `bytes` in all, until the work is over.
  Error hold_request(std::size_t bytes) {
    memory_.request_bytes -= std::exchange(request_bytes_, kRequestCost + bytes);
    memory_.request_bytes += request_bytes_;
    const std::size_t max = bytes > kShortRequestSize ? kRequestBytesMax : kShortRequestBytesMax;
    return memory_.request_bytes > max ? kTooManyRequests : Error();
  }

  // Counts bytes of the reply, until the work is over. One reply may have half of the memory,
  // because its encoding needs as much again. If it `is_encoded`, it may have three quarters.
  Error hold(std::size_t bytes, bool is_encoded = false) {
    bytes_ += bytes;
    memory_.bytes += bytes;
    if (bytes_ > memory_.bytes_max / 4 * (is_encoded ? 3 : 2)) return kReplyTooLarge;
    return memory_.bytes > memory_.bytes_max ? kTooManyRequests : Error();
  }

  Call& transport() const { return *call_; }
  void fail(const Error& error) { call_->end(error); }
  void fail(const Status& status) { fail(upstream.error_for(status)); }
  void answer(const Message& reply) { call_->answer(reply); }
  // The same for a reply whose header is not filled in yet.
  template <typename Reply>
  void answer(Reply& reply, Position revision) {
    upstream.fill(*reply.mutable_header(), revision);
    answer(reply);
  }

  Upstream& upstream;

 private:
  ReplyMemory& memory_;
  const CallPointer call_;
  std::size_t bytes_ = 0;
  std::size_t request_bytes_ = 0;
};
using UnaryCallPointer = std::shared_ptr<UnaryCall>;

}  // namespace rkv::etcd
