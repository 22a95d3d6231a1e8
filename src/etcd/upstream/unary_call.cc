#include "etcd/upstream/unary_call.h"

#include <algorithm>

namespace rkv::etcd {
namespace {

class InnerCall final : public Call {
 public:
  bool is_open() const override { return true; }
  bool has_room() const override { return true; }
  std::size_t unread_of_connection() const override { return 0; }
  void send_parts(const Message& /*head*/, const ReplyParts& /*parts*/) override {}
  void end(const Error& /*error*/) override {}
};

}  // namespace

UnaryCall::UnaryCall(Upstream& of, MemoryBudget& memory, CallPointer transport)
    : upstream(of),
      memory_(memory),
      transport_(transport != nullptr ? std::move(transport) : std::make_shared<InnerCall>()),
      request_(memory.requests),
      reply_(memory.replies) {}

// A very short timeout would make good replicas count as failed.
Duration UnaryCall::timeout() const {
  constexpr Duration kTimeoutMin = seconds(3);
  constexpr Duration kTimeoutMax = seconds(10);
  if (transport_->deadline == kNever) return kTimeoutMax;
  return std::clamp(transport_->deadline - upstream.timers().now(), kTimeoutMin, kTimeoutMax);
}

Error UnaryCall::reserve_request(std::size_t bytes) {
  request_.resize(kRequestCost + bytes);
  const Budget& all = memory_.requests;
  const std::size_t limit = bytes > kShortRequestSize ? kLongRequestBytesMax : all.limit();
  return all.used() > limit ? kTooManyRequests : Error();
}

Error UnaryCall::reserve_reply(std::size_t bytes, bool is_encoded) {
  reply_.grow(bytes);
  const std::size_t share = memory_.replies.limit() / 4 * (is_encoded ? 3 : 2);
  if (reply_.size() > std::min(share, kReplySizeMax)) return kReplyTooLarge;
  return reply_.size() > 0 && memory_.replies.is_exceeded() ? kTooManyRequests : Error();
}

}  // namespace rkv::etcd
