#include "etcd/watch/refused_watch.h"

#include <cstddef>
#include <string>
#include <utility>

namespace rkv::etcd {
namespace {

class RefusedWatch final : public ServiceStream {
 public:
  using ServiceStream::ServiceStream;

  void on_request(Message& request) override {
    if (!static_cast<pb::WatchRequest&>(request).has_create_request()) return call().end(kBadToken);
    pb::WatchResponse reply;
    view().fill(*reply.mutable_header(), view().seen());
    reply.set_watch_id(-1);
    reply.set_created(true);
    reply.set_canceled(true);
    reply.set_cancel_reason("rpc error: code = Unauthenticated desc = " +
                            std::string(kBadToken.text));
    call().send(reply);
    call().end(call().is_json ? kBadToken : kVoidToken);
  }
  void on_input_end() override { call().end(kBadToken); }
  void on_room() override {}
  std::size_t bytes() const override { return sizeof *this; }
};

}  // namespace

std::shared_ptr<Stream> open_refused_watch(StreamParts parts) {
  return std::make_shared<RefusedWatch>(std::move(parts));
}

}  // namespace rkv::etcd
