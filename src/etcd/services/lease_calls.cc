#include "etcd/services/lease_calls.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "model/kv/lease.h"

namespace rkv::etcd {
namespace {

// etcd's limits of a time to live, in seconds.
constexpr std::int64_t kEtcdTtlMin = 2;
constexpr std::int64_t kEtcdTtlMax = 9'000'000'000;
constexpr std::int64_t kRkvTtlMax = kv::kTtlMsMax / 1000;

std::int64_t whole_seconds(Duration duration) { return duration.ms() / 1000; }

void read_time_to_live(const UnaryCallPointer& call, const Principal& principal,
                       const client::LeaseQuery& query, pb::LeaseTimeToLiveResponse reply) {
  auto on_answer = [call, principal, query,
                    reply = std::move(reply)](client::LeasesOutcome read) mutable {
    if (read.status.code() == StatusCode::kNotFound) {
      pb::LeaseTimeToLiveResponse none;
      none.set_id(reply.id());
      none.set_ttl(-1);
      return call->answer(none, call->upstream.view().seen());
    }
    if (!read.status.ok()) return call->fail(read.status);
    const Error denial =
        principal.check_keys("Lease/LeaseTimeToLive", access::Right::kRead, read.page.keys);
    if (!denial.ok()) return call->fail(denial);
    reply.set_ttl(whole_seconds(read.page.leases.front().left));
    reply.set_grantedttl(whole_seconds(read.page.leases.front().ttl));
    for (std::string& key : read.page.keys) reply.add_keys(std::move(key));
    if (!read.page.more) return call->answer(reply, read.position);
    if (!call->is_wanted()) return call->fail(kTooLate);
    if (const Error error = call->reserve_reply(kPageSizeMax); !error.ok())
      return call->fail(error);
    const client::LeaseQuery rest{query.id, false, true, *reply.keys().rbegin()};
    read_time_to_live(call, principal, rest, std::move(reply));
  };
  call->ask(Channel::kCalls, client::ReadLeases{query}, std::move(on_answer));
}

using LeaseEnds = std::vector<std::pair<TimePoint, client::LeaseId>>;

// As in etcd, the lease that ends first comes first.
void answer_leases(const UnaryCallPointer& call, LeaseEnds ends, Position revision) {
  std::ranges::sort(ends);
  pb::LeaseLeasesResponse reply;
  for (const auto& [end, id] : ends) reply.add_leases()->set_id(static_cast<std::int64_t>(id));
  call->answer(reply, revision);
}

void read_leases_above(const UnaryCallPointer& call, client::LeaseId id, LeaseEnds ends) {
  auto on_answer = [call, ends = std::move(ends)](const client::LeasesOutcome& read) mutable {
    if (!read.status.ok()) return call->fail(read.status);
    const TimePoint now = call->upstream.timers().now();
    for (const kv::LeaseState& each : read.page.leases) ends.emplace_back(now + each.left, each.id);
    if (!read.page.more) return answer_leases(call, std::move(ends), read.position);
    if (!call->is_wanted()) return call->fail(kTooLate);
    if (const Error error = call->reserve_reply(kPageSizeMax); !error.ok())
      return call->fail(error);
    read_leases_above(call, read.page.leases.back().id, std::move(ends));
  };
  call->ask(Channel::kCalls, client::ReadLeases{{id, true}}, std::move(on_answer));
}

}  // namespace

void serve_grant(const UnaryCallPointer& call, const pb::LeaseGrantRequest& request) {
  if (request.ttl() > kEtcdTtlMax) return call->fail(kTtlTooLarge);
  const std::int64_t ttl_s = std::clamp(request.ttl(), kEtcdTtlMin, kRkvTtlMax);
  const auto answer = [call, ttl_s](const client::NumberOutcome& granted) {
    if (granted.status.code() == StatusCode::kInvalid) return call->fail(kLeaseExists);
    if (granted.status.code() == StatusCode::kOverLimit &&
        granted.status.cause() != Cause::kStoreFull) {
      return call->fail(kTooManyRequests);
    }
    if (!granted.status.ok()) return call->fail(granted.status);
    pb::LeaseGrantResponse reply;
    reply.set_id(static_cast<std::int64_t>(granted.number));
    reply.set_ttl(ttl_s);
    call->answer(reply, granted.position);
  };
  call->ask(Channel::kCalls,
            client::Grant{seconds(ttl_s), static_cast<client::LeaseId>(request.id())}, answer);
}

void serve_revoke(const UnaryCallPointer& call, const pb::LeaseRevokeRequest& request) {
  if (request.id() == 0) return call->fail(kNoSuchLease);
  const auto answer = [call](const client::NumberOutcome& revoked) {
    pb::HeaderResponse reply;
    revoked.status.ok() ? call->answer(reply, revoked.position) : call->fail(revoked.status);
  };
  call->ask(Channel::kCalls, client::Revoke{static_cast<client::LeaseId>(request.id())}, answer);
}

void serve_time_to_live(const UnaryCallPointer& call, const pb::LeaseTimeToLiveRequest& request,
                        const Principal& principal) {
  pb::LeaseTimeToLiveResponse reply;
  reply.set_id(request.id());
  read_time_to_live(call, principal,
                    {static_cast<client::LeaseId>(request.id()), false, request.keys()},
                    std::move(reply));
}

void serve_leases(const UnaryCallPointer& call) { read_leases_above(call, 0, {}); }

}  // namespace rkv::etcd
