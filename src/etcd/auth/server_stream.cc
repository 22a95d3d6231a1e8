#include "etcd/auth/server_stream.h"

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

void ServerStream::on_request(Message& request) {
  if (request_ != nullptr) return call().end(kBadMessage);
  request_.reset(request.New());
  request_->CopyFrom(request);
  // A derived class may keep a copy, and have another one at rkv.
  bytes_ = UnaryCall::kRequestCost + 3 * request.SpaceUsedLong();
  parts_.principal.admit(rights_for(parts_.method, request), while_open([this](const Error& error) {
                           error.ok() ? begin(*request_) : call().end(error);
                         }));
}

void ServerStream::on_input_end() {
  if (request_ == nullptr) call().end(kBadMessage);
}

void ServerStream::on_no_leader() {
  if (call().needs_leader) call().end(kNoLeader);
}

void ServerStream::on_new_rules() {
  if (request_ == nullptr) return;
  const Error error = parts_.principal.check(rights_for(parts_.method, *request_));
  if (!error.ok()) call().end(error == kBadToken ? kVoidToken : error);
}

UnaryCallPointer make_inner_call(Upstream& upstream, ReplyMemory& memory) {
  return std::make_shared<UnaryCall>(upstream, memory, std::make_shared<InnerCall>());
}

}  // namespace rkv::etcd
