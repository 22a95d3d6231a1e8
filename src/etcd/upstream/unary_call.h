#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "client/core/client_options.h"
#include "etcd/proto/call.h"
#include "etcd/proto/memory_budget.h"
#include "etcd/upstream/upstream.h"

namespace rkv::etcd {

inline bool is_late(const Call& call, const env::Timers& timers) {
  return call.deadline != kNever && call.deadline <= timers.now();
}

// The service's side of a call with one reply. The callbacks of its calls to rkv own it, so it may
// outlive its client. Its memory is reserved until the last of them has run. For the loop's thread.
class UnaryCall {
 public:
  // Long requests may use only this much of MemoryBudget::requests, so that they shut out no read.
  static constexpr std::size_t kLongRequestBytesMax = std::size_t{64} << 20;
  // Protobuf reads no message of 2 GiB.
  static constexpr std::size_t kReplySizeMax = std::size_t{2000} << 20;
  static constexpr std::size_t kShortRequestSize = 16 * 1024;
  static constexpr std::size_t kRequestCost = 1536;  // bytes beside the message, roughly

  // Without `transport`, the gateway makes the call for itself, and nobody gets its answer.
  UnaryCall(Upstream& of, MemoryBudget& memory, CallPointer transport = nullptr);

  // Calls rkv within the deadline of the client. See Upstream::call().
  template <typename Request, typename Done>
  void ask(Channel channel, Request request, Done done,
           client::Consistency consistency = client::Consistency::kLinearizable) const {
    upstream.call(channel, std::move(request), std::move(done),
                  {.timeout = timeout(), .consistency = consistency, .wants_leases = true});
  }
  // False if the client waits no more. Then no further call to rkv should begin.
  bool is_wanted() const {
    return transport_->is_open() && !is_late(*transport_, upstream.timers());
  }

  // If so, what the call has read before says nothing about what it reads or writes now.
  bool has_met_new_cluster() const { return generation_ != upstream.view().generation(); }

  // Counts the request and its copies as `bytes` in all.
  Error reserve_request(std::size_t bytes);
  // Counts further bytes of the reply. One reply may have half of the memory, because its encoding
  // needs as much again. If it `is_encoded`, it may have three quarters. kReplyTooLarge, or
  // kTooManyRequests if all replies together exceed the memory.
  Error reserve_reply(std::size_t bytes, bool is_encoded = false);
  void release_reply(std::size_t bytes) { reply_.resize(reply_.size() - bytes); }
  std::size_t reply_bytes() const { return reply_.size(); }

  Call& transport() const { return *transport_; }
  void fail(const Error& error) { transport_->end(error); }
  void fail(const Status& status) { fail(upstream.error_for(status)); }
  void answer(const Message& reply) { transport_->answer(reply); }
  // The same for a reply whose header is not filled in yet.
  template <typename Reply>
  void answer(Reply& reply, Position revision) {
    upstream.view().fill(*reply.mutable_header(), revision);
    answer(reply);
  }

  Upstream& upstream;

 private:
  Duration timeout() const;

  MemoryBudget& memory_;
  const CallPointer transport_;
  const std::uint64_t generation_ = upstream.view().generation();
  Reservation request_;
  Reservation reply_;
};
using UnaryCallPointer = std::shared_ptr<UnaryCall>;

}  // namespace rkv::etcd
