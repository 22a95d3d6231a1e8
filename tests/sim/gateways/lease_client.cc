#include <algorithm>
#include <deque>
#include <vector>

#include "sim/gateways/etcd_client.h"

namespace rkv::sim::gateways {
namespace {

// Grants, renews, reads and revokes the leases on which the key client puts keys.
class LeaseClient final : public EtcdClient {
 public:
  using EtcdClient::EtcdClient;

  void leave() override {
    if (renewals_ == nullptr) return;
    world_.expect(unanswered_.empty(), kServed, "a renewal has no answer");
    renewals_->give_up();
  }

 private:
  void act() override {
    const int id = world_.between(1, kSharedLeases);
    if (world_.chance(0.3)) return grant(id);
    if (world_.chance(0.1)) return revoke(id);
    if (world_.chance(0.2)) return read(id);
    for (int i = 1; i <= id; ++i) renew(i);
  }

  // 0 if there is no such lease.
  static std::int64_t ttl_in(const Revision& state, int id) {
    return state.lease_ttls_s.contains(id) ? state.lease_ttls_s.at(id) : 0;
  }
  bool had_ttl(const Clusters::Moment& since, int id,
               absl::FunctionRef<bool(std::int64_t)> fits) const {
    return clusters_.any_since(
        since, [&](const Revisions& all, std::int64_t at) { return fits(ttl_in(all[at], id)); });
  }

  // `ttl_s` is 0 for a revoke.
  void check_write(const Clusters::Moment& begun, int id, int ttl_s, const Error& error,
                   const pb::ResponseHeader& header) {
    if (is_outage(error)) return;
    const auto refuses = [ttl_s](std::int64_t found_s) { return (found_s == 0) == (ttl_s == 0); };
    if (!error.ok()) {
      const Error refusal = ttl_s == 0 ? etcd::kNoSuchLease : etcd::kLeaseExists;
      world_.expect(error == refusal && had_ttl(begun, id, refuses), kErrorFitsModel,
                    "lease {}: {}", id, error.text);
    } else if (const RkvCluster* const cluster = clusters_.check_header(header, begun)) {
      const auto after = cluster->revisions.begin() + header.revision();
      world_.expect(!refuses(ttl_in(after[-1], id)) && ttl_in(*after, id) == ttl_s, kFitsModel,
                    "lease {} at {}", id, header.revision());
    }
  }

  void grant(int id) {
    const int ttl_s = world_.between(2, 10);
    pb::LeaseGrantRequest request;
    request.set_id(id);
    request.set_ttl(ttl_s);
    const auto done = [=, this, begun = clusters_.now()](const Error& error, const auto& response) {
      check_write(begun, id, ttl_s, error, response.header());
    };
    ask<pb::LeaseGrantResponse>("lease/grant", request, {}, done);
  }

  void revoke(int id) {
    pb::LeaseRevokeRequest request;
    request.set_id(id);
    const auto done = [=, this, begun = clusters_.now()](const Error& error, const auto& response) {
      check_write(begun, id, 0, error, response.header());
    };
    ask<pb::HeaderResponse>("lease/revoke", request, {}, done);
  }

  void read(int id) {
    pb::LeaseTimeToLiveRequest request;
    request.set_id(id);
    request.set_keys(true);
    const auto done = [=, this, begun = clusters_.now()](const Error& error, const auto& response) {
      const auto fits = [&](const Revisions& all, std::int64_t at) {
        std::vector<std::string> keys;
        for (const auto& [key, entry] : *all[at].keys) {
          if (std::cmp_equal(entry.lease, id)) keys.push_back(key);
        }
        return ttl_in(all[at], id) == response.grantedttl() &&
               std::ranges::equal(keys, response.keys());
      };
      world_.expect(error.ok() ? clusters_.any_since(begun, fits) : is_outage(error), kFitsModel,
                    "the time of lease {} {}", id, error.text);
    };
    ask<pb::LeaseTimeToLiveResponse>("lease/timetolive", request, {}, done);
  }

  void renew(int id) {
    if (renewals_ == nullptr) {
      unanswered_.clear();
      renewals_ = open<pb::LeaseKeepAliveResponse>(
          "lease/keepalive", {}, [this](const auto& response) { on_renewed(response); },
          [this](const Error& error) {
            expect_final_end(*std::exchange(renewals_, nullptr), error);
          });
    }
    if (world_.chance(0.02)) renewals_->stop_reading(world_.up_to(seconds(3)));
    pb::LeaseKeepAliveRequest request;
    request.set_id(id);
    unanswered_.emplace_back(id, clusters_.now());
    renewals_->write(request);
  }

  void on_renewed(const pb::LeaseKeepAliveResponse& response) {
    if (!world_.expect(!unanswered_.empty(), kFitsModel, "a renewal is answered twice")) return;
    const auto [id, begun] = unanswered_.front();
    unanswered_.pop_front();
    clusters_.check_header(response.header(), begun);
    const auto fits = [&response](std::int64_t ttl_s) { return ttl_s == response.ttl(); };
    world_.expect(response.id() == id && had_ttl(begun, id, fits), kFitsModel, "the renewal of {}",
                  id);
    world_.count("renewals");
  }

  ExchangePointer renewals_;
  std::deque<std::pair<int, Clusters::Moment>> unanswered_;
};

}  // namespace

std::unique_ptr<EtcdClient> make_lease_client(Site& site) {
  return std::make_unique<LeaseClient>(site);
}

}  // namespace rkv::sim::gateways
