#include "etcd/gateway.h"

#include <fmt/format.h>

#include "base/bytes.h"
#include "etcd/contest_calls.h"
#include "etcd/key_calls.h"
#include "etcd/lease_calls.h"
#include "etcd/request_parser.h"
#include "etcd/watch_stream.h"
#include "http/prometheus_text.h"

namespace rkv::etcd {

void Gateway::count_end(const Method& method, Call& call) {
  call.on_end = [&counts = parts_.counts, &method, begun = parts_.backend.loop().now()](Code code) {
    counts.ended(method, code, net::EventLoop::read_clock() - begun);
  };
}

void Gateway::note_too_large() {
  parts_.backend.warn(fmt::format("a request is refused: it has over {} bytes, or over {} fields",
                                  kMessageSizeMax, kRequestItemsMax));
}

void Gateway::note_left_out(const LeftOut& left_out) {
  parts_.counts.left_out(left_out);
  parts_.backend.warn(
      fmt::format("a call of the kind '{}' is refused: {}", left_out.name, left_out.error.text));
}

Error Gateway::refusal_of(const Call& call) const {
  if (is_late(call)) return kTooLate;
  const Backend& backend = parts_.backend;
  return backend.is_ready() && (backend.has_leader() || !call.needs_leader) ? Error() : kNoLeader;
}

// These need neither the cluster nor a right.
bool Gateway::answer_alone(const Method& method, Call& call) const {
  using enum Method::Id;
  if (method.id == kVersion) serve_version(call);
  if (method.id == kCheckServing) call.answer(serving_of(parts_.backend));
  if (method.id == kLive) call.answer_text(kPlainTextType, "ok\n");
  if (method.id == kMetrics) {
    call.answer_text(http::kPrometheusType, http::prometheus_text(kMetricsPrefix, parts_.metrics));
  }
  return !call.is_open();
}

void Gateway::run(const Method& method, Message& request, CallPointer call) {
  count_end(method, *call);
  if (answer_alone(method, *call)) return;
  if (const Error error = refusal_of(*call); !error.ok()) return call->end(error);
  const Pass pass(parts_.door, parts_.backend, *call);
  const auto work = std::make_shared<Work>(parts_.backend, parts_.memory, std::move(call));
  if (const Error error = work->hold_request(request.SpaceUsedLong()); !error.ok()) {
    return work->fail(error);
  }
  if (pass.checks_nothing()) return serve(method, request, work, pass);
  const std::shared_ptr<Message> kept(request.New());
  kept->GetReflection()->Swap(kept.get(), &request);
  // A failure may come while the backend closes, when the gateway is gone.
  pass.admit(demand_of(method, *kept), [this, &method, kept, work, pass](const Error& error) {
    error.ok() ? serve(method, *kept, work, pass) : work->fail(error);
  });
}

void Gateway::serve(const Method& method, Message& request, const WorkPointer& work,
                    const Pass& pass) {
  using enum Method::Id;
  switch (method.id) {
    case kRange:
      return serve_range(work, static_cast<pb::RangeCall&>(request));
    case kPut:
      return serve_put(work, static_cast<pb::PutCall&>(request));
    case kDelete:
      return serve_delete(work, static_cast<pb::DeleteCall&>(request));
    case kTxn:
      return serve_txn(work, static_cast<pb::TxnCall&>(request));
    case kCompact:
      return serve_compact(work, static_cast<pb::CompactCall&>(request));
    case kGrant:
      return serve_grant(work, static_cast<pb::GrantCall&>(request));
    case kRevoke:
      return serve_revoke(work, static_cast<pb::LeaseName&>(request));
    case kTimeLeft:
      return serve_time_left(work, static_cast<pb::TimeLeftCall&>(request), pass);
    case kLeases:
      return serve_leases(work);
    case kUnlock:
      return serve_unlock(work, static_cast<pb::UnlockCall&>(request));
    case kProclaim:
      return serve_proclaim(work, static_cast<pb::LeaderCall&>(request));
    case kLeader:
      return serve_leader(work, static_cast<pb::ContendCall&>(request));
    case kResign:
      return serve_resign(work, static_cast<pb::LeaderCall&>(request));
    case kMembers:
      return serve_members(work, parts_.advertised);
    case kStatus:
      return serve_status(work);
    case kAlarm:
      return serve_alarm(work, static_cast<pb::AlarmCall&>(request));
    case kDefragment:
      return serve_defragment(work);
    case kAuthenticate:
      return serve_login(work, static_cast<pb::LoginCall&>(request));
    case kAuthStatus:
      return serve_auth_status(work, !parts_.door.users().empty());
    default:
      RKV_CHECK(method.id == kHealth || method.id == kReady, "a method with one reply");
      return serve_health(work, method.id == kReady);
  }
}

void Gateway::serve_login(const WorkPointer& work, const pb::LoginCall& call) {
  if (parts_.door.users().empty()) return work->fail(kNoAuthentication);
  const std::string host = work->call().origin->address.host();
  const auto answer = [work, host, name = printable(call.name())](const Error& error,
                                                                  const std::string& token) {
    if (!error.ok()) {
      const char* const why = error == kBadLogin ? "a wrong user or password" : "too many logins";
      work->backend.note_denial(host, fmt::format("{} cannot log in as {}: {}", host, name, why));
      return work->fail(error);
    }
    pb::LoginReply reply;
    reply.set_token(token);
    work->answer(reply, work->backend.seen());
  };
  logins_.log_in(parts_.door.users(), host, call.name(), call.password(), answer);
}

std::shared_ptr<Stream> Gateway::open(const Method& method, Call& call) {
  using enum Method::Id;
  count_end(method, call);
  StreamParts parts{parts_.backend, parts_.memory, method, call,
                    Pass(parts_.door, parts_.backend, call)};
  if (method.id == kWatchServing) return open_serving_watch(std::move(parts));
  Error error = refusal_of(call);
  if (error.ok()) error = parts.pass.check({method.name(), method.standing});
  if (!error.ok()) {
    call.end(error);
    return nullptr;
  }
  if (method.id == kWatch) return open_watch_stream(std::move(parts), polls_);
  if (method.id == kKeepAlive) return open_keep_alive(std::move(parts));
  if (method.id == kSnapshot) return open_snapshot(std::move(parts), snapshots_);
  return method.id == kObserve ? open_observer(std::move(parts)) : open_contender(std::move(parts));
}

}  // namespace rkv::etcd
