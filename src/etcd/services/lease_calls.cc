#include "etcd/services/lease_calls.h"

#include <algorithm>
#include <cstdint>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "kv/lease.h"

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

void read_leases_above(const UnaryCallPointer& call, client::LeaseId id,
                       pb::LeaseLeasesResponse reply) {
  auto on_answer = [call, reply = std::move(reply)](const client::LeasesOutcome& read) mutable {
    if (!read.status.ok()) return call->fail(read.status);
    for (const kv::LeaseState& each : read.page.leases) {
      reply.add_leases()->set_id(static_cast<std::int64_t>(each.id));
    }
    if (!read.page.more) return call->answer(reply, read.position);
    if (!call->is_wanted()) return call->fail(kTooLate);
    if (const Error error = call->reserve_reply(kPageSizeMax); !error.ok())
      return call->fail(error);
    read_leases_above(call, read.page.leases.back().id, std::move(reply));
  };
  call->ask(Channel::kCalls, client::ReadLeases{{id, true}}, std::move(on_answer));
}

// The requests that arrive during one renewal share the next one.
class KeepAliveStream final : public ServiceStream {
 public:
  using ServiceStream::ServiceStream;

  void on_request(Message& request) override {
    if (waiting_.size() == kWaitingMax) return call().end(kTooManyRequests);
    waiting_.push_back(
        static_cast<client::LeaseId>(static_cast<pb::LeaseKeepAliveRequest&>(request).id()));
    go_on();
  }
  void on_input_end() override {
    has_input_ended_ = true;
    go_on();
  }
  void on_room() override { go_on(); }
  std::size_t bytes() const override {
    return sizeof *this + kEmptyQueueSize + waiting_.size() * sizeof(client::LeaseId);
  }

 private:
  static constexpr std::size_t kWaitingMax = 100'000;
  // A renewal outlives a stream that is reset. So beyond this many, each has only a few leases.
  static constexpr std::size_t kLongRenewalsMax = 1024;
  static constexpr std::size_t kShortRenewalSize = 32;

  void go_on() {
    if (is_renewing_ || !call().is_open() || !call().has_room()) return;
    if (waiting_.empty()) return has_input_ended_ ? call().end({}) : void();
    is_renewing_ = true;
    const bool is_busy = upstream().calls_under_way(Channel::kRenewals) >= kLongRenewalsMax;
    const auto count = static_cast<std::ptrdiff_t>(
        std::min(waiting_.size(), is_busy ? kShortRenewalSize : kv::kRenewMax));
    std::vector<client::LeaseId> ids(waiting_.begin(), waiting_.begin() + count);
    if (principal().checks_nothing()) return renew(std::move(ids));
    principal().admit({method().name(), method().standing, {}, ids},
                      while_open([this, ids](const Error& error) {
                        error.ok() ? renew(ids) : call().end(error);
                      }));
  }

  void renew(std::vector<client::LeaseId> ids) {
    const auto on_answer = while_open(
        [this, count = ids.size()](const client::RenewOutcome& it) { answer(it, count); });
    upstream().call(Channel::kRenewals, client::Renew{std::move(ids)}, on_answer);
  }

  // A TTL of 0 tells the client that its lease is gone, so a failure must end the stream.
  void answer(const client::RenewOutcome& outcome, std::size_t count) {
    is_renewing_ = false;
    const bool has_none = outcome.status.code() == StatusCode::kNotFound;
    if (!outcome.status.ok() && !has_none) return call().end(upstream().error_for(outcome.status));
    pb::LeaseKeepAliveResponse reply;
    view().fill(*reply.mutable_header(), view().seen());
    for (std::size_t i = 0; i < count; ++i, waiting_.pop_front()) {
      reply.set_id(static_cast<std::int64_t>(waiting_.front()));
      reply.set_ttl(has_none ? 0 : whole_seconds(outcome.ttls[i]));
      call().send(reply);
    }
    go_on();
  }

  std::deque<client::LeaseId> waiting_;
  bool is_renewing_ = false;  // the first ones of them
  bool has_input_ended_ = false;
};

}  // namespace

void serve_grant(const UnaryCallPointer& call, const pb::LeaseGrantRequest& request) {
  if (request.ttl() > kEtcdTtlMax) return call->fail(kTtlTooLarge);
  const std::int64_t ttl_s = std::clamp(request.ttl(), kEtcdTtlMin, kRkvTtlMax);
  const auto answer = [call, ttl_s](const client::NumberOutcome& granted) {
    if (granted.status.code() == StatusCode::kInvalid) return call->fail(kLeaseExists);
    if (granted.status.code() == StatusCode::kOverLimit) return call->fail(kTooManyRequests);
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

std::shared_ptr<Stream> open_keep_alive(StreamParts parts) {
  return std::make_shared<KeepAliveStream>(std::move(parts));
}

}  // namespace rkv::etcd
