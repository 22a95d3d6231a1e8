#include "etcd/services/server_stream.h"

#include <google/protobuf/message.h>

#include "etcd/auth/required_rights.h"
#include "etcd/upstream/unary_call.h"

namespace rkv::etcd {

void ServerStream::on_request(Message& request) {
  if (request_ != nullptr) return call().end(kBadMessage);
  if (api().is_too_large(request)) {
    upstream().warn("a request is refused: it is over --max-request-bytes");
    return call().end(kTooLarge);
  }
  request_.reset(request.New());
  request_->CopyFrom(request);
  // A derived class may keep a copy, and have another one at rkv.
  bytes_ = UnaryCall::kRequestCost + 3 * request.SpaceUsedLong();
  principal().admit(rights_for(method(), request), while_open([this](const Error& error) {
                      error.ok() ? begin(*request_) : call().end(error);
                    }));
}

void ServerStream::on_input_end() {
  if (request_ == nullptr) call().end(kBadMessage);
}

void ServerStream::on_new_rules() {
  if (request_ == nullptr) return;
  const Error error = principal().check(rights_for(method(), *request_));
  if (!error.ok()) call().end(error);
}

}  // namespace rkv::etcd
