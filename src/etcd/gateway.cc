#include "etcd/gateway.h"

#include <fmt/format.h>

#include <utility>

#include "base/bytes.h"
#include "etcd/keys/key_calls.h"
#include "etcd/services/keep_alive_stream.h"
#include "etcd/services/lease_calls.h"
#include "etcd/services/lock_calls.h"
#include "etcd/services/move_leader.h"
#include "etcd/services/range_stream.h"
#include "etcd/services/user_calls.h"
#include "etcd/transport/request_parser.h"
#include "etcd/watch/refused_watch.h"
#include "etcd/watch/watch_stream.h"
#include "model/access/zone_rules.h"
#include "os/http/prometheus_text.h"

namespace rkv::etcd {

Gateway::Gateway(Parts parts)
    : parts_(std::move(parts)),
      denials_(parts_.environment),
      upstream_(parts_.environment, [this] { on_new_cluster(); }),
      probe_(upstream_, parts_.first_server, [this](const Status& status) { on_probed(status); }),
      logins_(parts_.environment),
      snapshots_{parts_.environment, parts_.spool_dir},
      polls_(upstream_, parts_.api.fragment_bytes_max) {}

void Gateway::on_probed(const Status& status) {
  if (probe_.is_leader_lost()) streams_.announce_no_leader();
  parts_.on_probed(status);
}

void Gateway::on_new_cluster() {
  streams_.announce_new_cluster();
  probe_.on_new_cluster();
}

void Gateway::note_too_large() {
  upstream_.warn(fmt::format("a request is refused: it has over {} bytes, or over {} fields",
                             parts_.api.request_bytes_max, kRequestItemsMax));
}

void Gateway::note_left_out(const LeftOut& left_out) {
  counts_.left_out(left_out);
  upstream_.warn(
      fmt::format("a call of the kind '{}' is refused: {}", left_out.name, left_out.error.text));
}

void Gateway::note_stalled(const Call& call) {
  upstream_.warn("a call of " + call.origin->address.host() +
                 " is reset: it does not read its replies");
}

void Gateway::note_foreign_page(const Call& call, const std::string& reason) {
  denials_.add(call.origin->address.host(), reason);
}

// A private address may do what the rule `read,write ""` allows. A Snapshot and a Defragment need
// no more than that at rkvd, so backup jobs work there too.
Error Gateway::check_zone(const Method& method, const Message& request, const Call& call) {
  using enum Method::Id;
  using enum access::Needs::Standing;
  if (parts_.zones == nullptr || method.is_probe()) return {};
  const net::Zone zone = parts_.zones->of(call.origin->address);
  if (zone == net::Zone::kTrusted) return {};
  access::Needs needs{method.name().data(), method.standing};
  if (method.id == kAlarm) needs.standing = rights_for(method, request).standing;
  if (method.id == kSnapshot || method.id == kDefragment) needs.standing = kOwnLine;
  const Status status = access::check_zone(zone, {call.origin->address}, needs);
  if (status.ok()) return {};
  denials_.add(call.origin->address.host(), status.reason());
  parts_.zones->refresh();
  return kUntrusted;
}

Error Gateway::refusal_of(const Call& call) {
  if (is_late(call, upstream_.timers())) return kTooLate;
  const ClusterView& view = upstream_.view();
  return view.health.is_ready && (view.has_leader() || !call.needs_leader) ? Error() : kNoLeader;
}

// These need neither the cluster nor a right.
bool Gateway::answer_alone(const Method& method, Call& call) {
  using enum Method::Id;
  if (method.id == kVersion) serve_version(call, parts_.api.version);
  if (method.id == kCheckServing) call.answer(serving_of(upstream_.view()));
  if (method.id == kLive) call.answer_text(kPlainTextType, "ok\n");
  if (method.id == kMetrics) {
    call.answer_text(http::kPrometheusType, http::prometheus_text(kMetricsPrefix, parts_.metrics));
  }
  return !call.is_open();
}

void Gateway::run(const Method& method, Message& request, CallPointer transport) {
  counts_.count(method, *transport);
  if (const Error error = check_zone(method, request, *transport); !error.ok()) {
    return transport->end(error);
  }
  if (answer_alone(method, *transport)) return;
  if (const Error error = refusal_of(*transport); !error.ok()) return transport->end(error);
  if (parts_.api.is_too_large(request)) {
    note_too_large();
    return transport->end(kTooLarge);
  }
  const Principal principal(parts_.auth, denials_, upstream_, *transport);
  const auto call = std::make_shared<UnaryCall>(upstream_, parts_.memory, std::move(transport));
  if (const Error error = call->reserve_request(request.SpaceUsedLong()); !error.ok()) {
    return call->fail(error);
  }
  if (principal.checks_nothing()) return serve(method, request, call, principal);
  const std::shared_ptr<Message> kept(request.New());
  kept->GetReflection()->Swap(kept.get(), &request);
  principal.admit(rights_for(method, *kept),
                  [this, &method, kept, call, principal](const Error& error) {
                    error.ok() ? serve(method, *kept, call, principal) : call->fail(error);
                  });
}

void Gateway::serve(const Method& method, Message& request, const UnaryCallPointer& call,
                    const Principal& principal) {
  using enum Method::Id;
  switch (method.id) {
    case kRange:
      return serve_range(ranges_, call, static_cast<pb::RangeRequest&>(request));
    case kPut:
      return serve_put(ranges_, call, static_cast<pb::PutRequest&>(request));
    case kDelete:
      return serve_delete(ranges_, call, static_cast<pb::DeleteRangeRequest&>(request));
    case kTxn:
      return serve_txn(ranges_, call, static_cast<pb::TxnRequest&>(request));
    case kCompact:
      return serve_compact(call, static_cast<pb::CompactionRequest&>(request));
    case kGrant:
      return serve_grant(call, static_cast<pb::LeaseGrantRequest&>(request));
    case kRevoke:
      return serve_revoke(call, static_cast<pb::LeaseRevokeRequest&>(request));
    case kTimeToLive:
      return serve_time_to_live(call, static_cast<pb::LeaseTimeToLiveRequest&>(request), principal);
    case kLeases:
      return serve_leases(call);
    case kUnlock:
      return serve_unlock(ranges_, call, static_cast<pb::UnlockRequest&>(request));
    case kProclaim:
      return serve_proclaim(ranges_, call, static_cast<pb::ProclaimRequest&>(request));
    case kLeader:
      return serve_leader(ranges_, call, static_cast<pb::CampaignRequest&>(request));
    case kResign:
      return serve_resign(ranges_, call, static_cast<pb::ProclaimRequest&>(request));
    case kMembers:
      return serve_members(call, parts_.advertised);
    case kStatus:
      return serve_status(call, parts_.api.version, parts_.first_server);
    case kAlarm:
      return serve_alarm(call, static_cast<pb::AlarmRequest&>(request));
    case kDefragment:
      return serve_defragment(call);
    case kMoveLeader:
      return serve_move_leader(call, static_cast<pb::MoveLeaderRequest&>(request));
    case kAuthenticate:
      return serve_login(call, static_cast<pb::AuthenticateRequest&>(request));
    case kAuthStatus:
      return serve_auth_status(call, !parts_.auth.users().empty());
    case kUserList:
      return serve_user_list(call, parts_.auth.users());
    case kRoleList:
      return serve_role_list(call);
    default:
      RKV_CHECK(method.id == kHealth || method.id == kReady, "a method with one reply");
      return serve_health(call, method.id == kReady);
  }
}

void Gateway::serve_login(const UnaryCallPointer& call, const pb::AuthenticateRequest& request) {
  if (parts_.auth.users().empty()) return call->fail(kNoAuthentication);
  const std::string host = call->transport().origin->address.host();
  const auto answer = [this, call, host, name = printable(request.name())](
                          const Error& error, const std::string& token) {
    if (!error.ok()) {
      const char* const why = error == kBadLogin ? "a wrong user or password" : "too many logins";
      denials_.add(host, fmt::format("{} cannot log in as {}: {}", host, name, why));
      return call->fail(error);
    }
    pb::AuthenticateResponse reply;
    reply.set_token(token);
    call->answer(reply, call->upstream.view().seen());
  };
  logins_.log_in(parts_.auth.users(), host, request.name(), request.password(), answer);
}

std::shared_ptr<Stream> Gateway::open(const Method& method, Call& call) {
  using enum Method::Id;
  counts_.count(method, call);
  if (const Error error = check_zone(method, method.request, call); !error.ok()) {
    call.end(error);
    return nullptr;
  }
  StreamParts parts{upstream_, parts_.memory, streams_,
                    method,    call,          Principal(parts_.auth, denials_, upstream_, call),
                    parts_.api};
  if (method.id == kWatchServing) return open_serving_watch(std::move(parts));
  Error error = refusal_of(call);
  // After "no leader", Go's client would close all watches of the stream for good.
  if (error == kNoLeader && !call.needs_leader && method.id == kWatch) error = kNotReady;
  if (error.ok()) error = parts.principal.check({method.name(), method.standing});
  if (error == kBadToken && method.id == kWatch) return open_refused_watch(std::move(parts));
  if (!error.ok()) {
    call.end(error);
    return nullptr;
  }
  if (method.id == kWatch) return open_watch_stream(std::move(parts), polls_);
  if (method.id == kRangeStream) return open_range_stream(std::move(parts), ranges_, page_turns_);
  if (method.id == kKeepAlive) return open_keep_alive(std::move(parts));
  if (method.id == kSnapshot) return open_snapshot(std::move(parts), snapshots_);
  return method.id == kObserve ? open_observer(std::move(parts), ranges_)
                               : open_lock(std::move(parts), ranges_, abandoned_);
}

}  // namespace rkv::etcd
