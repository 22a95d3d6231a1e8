#pragma once

#include <cstddef>
#include <memory>
#include <utility>

#include "etcd/auth/principal.h"
#include "etcd/auth/required_rights.h"
#include "etcd/proto/call.h"
#include "etcd/upstream/unary_call.h"
#include "etcd/upstream/upstream.h"

namespace rkv::etcd {

// What a stream is made of. The references must outlive it.
struct StreamParts {
  Upstream& upstream;
  ReplyMemory& memory;
  const Method& method;
  Call& call;
  Principal principal;
};

// A call with one request that waits long, or has many replies. It is a stream, so that it holds up
// no other call of its connection. It ends when its client loses the right to it.
class ServerStream : public Stream,
                     private Upstream::Observer,
                     public std::enable_shared_from_this<ServerStream> {
 public:
  explicit ServerStream(StreamParts parts) : Observer(parts.upstream), parts_(std::move(parts)) {}

  void on_request(Message& request) final;
  void on_input_end() final;
  void on_room() override {}
  std::size_t bytes() const override { return bytes_; }

 protected:
  // The client has the right to the request, which has the type of the method.
  virtual void begin(const Message& request) = 0;

  Upstream& upstream() const { return parts_.upstream; }
  Call& call() const { return parts_.call; }
  const StreamParts& parts() const { return parts_; }
  // Makes a callback that does nothing once the call has ended.
  auto while_open(auto function) {
    return [weak = weak_from_this(), function](auto&&... arguments) {
      const std::shared_ptr<ServerStream> self = weak.lock();
      if (self != nullptr && self->call().is_open()) {
        function(std::forward<decltype(arguments)>(arguments)...);
      }
    };
  }

 private:
  void on_new_cluster() override { call().end(kNewCluster); }
  void on_no_leader() override;
  void on_new_rules() override;

  const StreamParts parts_;
  std::unique_ptr<Message> request_;
  std::size_t bytes_ = 0;
};

// The work on a call that the gateway makes for itself. It has no client.
UnaryCallPointer make_inner_call(Upstream& upstream, ReplyMemory& memory);

}  // namespace rkv::etcd
