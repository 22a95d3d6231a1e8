#pragma once

#include <algorithm>
#include <cstddef>
#include <memory>
#include <utility>

#include "client/client_options.h"
#include "etcd/backend.h"
#include "etcd/call.h"

namespace rkv::etcd {

// The memory of the replies that are being put together.
struct ReplyMemory {
  std::size_t bytes_max = 0;
  std::size_t bytes = 0;
  std::size_t refetched_bytes = 0;  // of events that were put off, and are being read again
};

// The work on a call with one reply. It lives in the callbacks of its calls to rkv. For the loop's
// thread.
class Work {
 public:
  Work(Backend& of, ReplyMemory& memory, CallPointer call)
      : backend(of), memory_(memory), call_(std::move(call)) {}
  ~Work() { memory_.bytes -= bytes_; }
  Work(const Work&) = delete;
  Work& operator=(const Work&) = delete;

  // For the next call to rkv. A very short timeout would make good replicas count as failed.
  client::CallOptions options() const {
    constexpr Duration kTimeoutMin = seconds(3);
    constexpr Duration kTimeoutMax = seconds(10);
    const TimePoint now = backend.loop().now();
    const TimePoint end = std::clamp(call_->deadline, now + kTimeoutMin, now + kTimeoutMax);
    client::CallOptions options{.timeout = end - now, .wants_leases = true};
    options.wants_cluster = true;
    return options;
  }
  // False if the client waits no more. Then no further call to rkv should begin.
  bool is_wanted() const { return call_->is_open(); }

  // Counts bytes of the reply, until the work is over. One reply may have half of the memory.
  Error hold(std::size_t bytes) {
    bytes_ += bytes;
    memory_.bytes += bytes;
    if (bytes_ > memory_.bytes_max / 2) return kReplyTooLarge;
    return memory_.bytes > memory_.bytes_max ? kTooManyRequests : Error();
  }

  void fail(const Error& error) { call_->end(error); }
  void fail(const Status& status) { fail(backend.error_for(status)); }
  void answer(const Message& reply) { call_->answer(reply); }
  // The same for a reply whose header is not filled in yet.
  template <typename Reply>
  void answer(Reply& reply, Position revision) {
    backend.fill(*reply.mutable_header(), revision);
    answer(reply);
  }

  Backend& backend;

 private:
  ReplyMemory& memory_;
  const CallPointer call_;
  std::size_t bytes_ = 0;
};
using WorkPointer = std::shared_ptr<Work>;

}  // namespace rkv::etcd
