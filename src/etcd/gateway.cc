#include "etcd/gateway.h"

#include <fmt/format.h>

#include "etcd/key_calls.h"
#include "etcd/lease_calls.h"
#include "etcd/request_parser.h"
#include "etcd/watch_stream.h"

namespace rkv::etcd {

void Gateway::count_end(const Method& method, Call& call) {
  call.on_end = [&counts = counts_, &method, begun = backend_.loop().now()](Code code) {
    counts.ended(method, code, net::EventLoop::read_clock() - begun);
  };
}

void Gateway::note_too_large() {
  backend_.warn(fmt::format("a request is refused: it has over {} bytes, or over {} fields",
                            kMessageSizeMax, kRequestItemsMax));
}

Error Gateway::refusal_of(const Call& call) const {
  if (is_late(call)) return kTooLate;
  return backend_.is_ready() && (backend_.has_leader() || !call.needs_leader) ? Error() : kNoLeader;
}

void Gateway::run(const Method& method, Message& request, CallPointer call) {
  using Id = Method::Id;
  count_end(method, *call);
  if (method.id == Id::kVersion) return serve_version(*call);
  if (const Error error = refusal_of(*call); !error.ok()) return call->end(error);
  const auto work = std::make_shared<Work>(backend_, memory_, std::move(call));
  if (const Error error = work->hold_request(request.SpaceUsedLong()); !error.ok()) {
    return work->fail(error);
  }
  switch (method.id) {
    case Id::kRange:
      return serve_range(work, static_cast<pb::RangeCall&>(request));
    case Id::kPut:
      return serve_put(work, static_cast<pb::PutCall&>(request));
    case Id::kDelete:
      return serve_delete(work, static_cast<pb::DeleteCall&>(request));
    case Id::kTxn:
      return serve_txn(work, static_cast<pb::TxnCall&>(request));
    case Id::kCompact:
      return serve_compact(work, static_cast<pb::CompactCall&>(request));
    case Id::kGrant:
      return serve_grant(work, static_cast<pb::GrantCall&>(request));
    case Id::kRevoke:
      return serve_revoke(work, static_cast<pb::LeaseName&>(request));
    case Id::kTimeLeft:
      return serve_time_left(work, static_cast<pb::TimeLeftCall&>(request));
    case Id::kLeases:
      return serve_leases(work);
    case Id::kMembers:
      return serve_members(work, advertised_);
    case Id::kStatus:
      return serve_status(work);
    case Id::kAlarm:
      return serve_alarm(work, static_cast<pb::AlarmCall&>(request));
    case Id::kAuthenticate:
      return work->fail(kNoAuthentication);
    case Id::kHealth:
      return serve_health(work);
    case Id::kVersion:
    case Id::kWatch:
    case Id::kKeepAlive:
      break;
  }
  RKV_CHECK(false, "a method with one reply");
}

std::shared_ptr<Stream> Gateway::open(const Method& method, Call& call) {
  count_end(method, call);
  if (const Error error = refusal_of(call); !error.ok()) {
    call.end(error);
    return nullptr;
  }
  return method.id == Method::Id::kWatch ? open_watch_stream(backend_, memory_, call)
                                         : open_keep_alive(backend_, call);
}

}  // namespace rkv::etcd
