#include "etcd/long_call.h"

#include <google/protobuf/message.h>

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

void LongCall::take(Message& request) {
  if (request_ != nullptr) return call().end(kBadMessage);
  request_.reset(request.New());
  request_->CopyFrom(request);
  // A derived class may keep a copy, and have another one at rkv.
  bytes_ = Work::kRequestCost + 3 * request.SpaceUsedLong();
  parts_.pass.admit(demand_of(parts_.method, request), while_open([this](const Error& error) {
                      error.ok() ? begin(*request_) : call().end(error);
                    }));
}

void LongCall::on_input_end() {
  if (request_ == nullptr) call().end(kBadMessage);
}

void LongCall::on_no_leader() {
  if (call().needs_leader) call().end(kNoLeader);
}

void LongCall::on_new_rules() {
  if (request_ == nullptr) return;
  const Error error = parts_.pass.check(demand_of(parts_.method, *request_));
  if (!error.ok()) call().end(error == kBadToken ? kVoidToken : error);
}

WorkPointer make_inner_work(Backend& backend, ReplyMemory& memory) {
  return std::make_shared<Work>(backend, memory, std::make_shared<InnerCall>());
}

}  // namespace rkv::etcd
