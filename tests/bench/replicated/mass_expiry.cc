#include "mass_expiry.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "bench/fail.h"
#include "bench/workload.h"
#include "client/core/async_client.h"
#include "client/status/status_query.h"
#include "model/cluster/clock_error.h"

namespace rkv::bench {
namespace {

constexpr std::size_t kLeases = 10'000;
constexpr std::size_t kGrantsInFlight = 256;
constexpr Duration kTtl = seconds(5);  // all grants must fit into it
constexpr Duration kExpiryPatience = seconds(60);
constexpr Duration kExpiryStatusTimeout = seconds(10);
constexpr Duration kLookPause = milliseconds(2);
constexpr const char* kLeasedPrefix = "leased/";

void check(const Status& status, const std::string& what) {
  if (!status.ok()) fail((what + " fails: " + status.reason()).c_str());
}

// From the leader on.
client::Target target_of(Store& store) {
  const std::size_t leader = store.leader();
  std::vector<client::Server> servers;
  servers.reserve(store.replicas());
  for (std::size_t i = 0; i < store.replicas(); ++i) {
    servers.push_back({"127.0.0.1", store.port((leader + i) % store.replicas())});
  }
  return {std::move(servers), net::Transport::kTcp, nullptr};
}

class MassExpiry {
 public:
  explicit MassExpiry(Store& store) : client_(loop_, target_of(store)) {}

  ExpiryResult measure() {
    for (std::size_t i = 0; i < kGrantsInFlight; ++i) grant_next();
    wait_for([this] { return leases_.size() == kLeases; });
    const std::uint64_t elections_before = elections();
    const TimePoint due = net::EventLoop::read_clock() + by_fast_clock(kTtl);
    renew_all();
    loop_.run_until([] { return false; }, due);
    put_until_gone();
    look_until_gone();
    wait_for([this] { return gone_at_ != kNever && !is_putting_; });
    return {gone_at_ - due, longest_put_, elections() - elections_before};
  }

 private:
  void wait_for(const std::function<bool()>& done) {
    if (!loop_.run_until(done, net::EventLoop::read_clock() + kExpiryPatience)) {
      fail("the leases are not granted, or do not end, in a minute");
    }
  }

  // As the replica counts that has seen the most.
  std::uint64_t elections() const {
    std::uint64_t most = 0;
    for (const auto& status :
         client::ask_each(client_.target(), client::AskStatus{}, kExpiryStatusTimeout)) {
      if (!status.ok()) fail("a replica does not tell its status");
      most = std::max(most, status.value().paxos.value_or(client::PaxosStatus()).elections);
    }
    return most;
  }

  void grant_next() {
    if (grants_begun_ == kLeases) return;
    ++grants_begun_;
    client_.call(client::Grant{kTtl}, [this](const client::NumberOutcome& granted) {
      check(granted.status, "a grant");
      put_on(granted.number);
    });
  }

  void put_on(kv::LeaseId lease) {
    client::Step step = client::Step::put(kLeasedPrefix + kv::lease_name(lease), value());
    step.lease = lease;
    client_.call(client::Transact{{{}, {std::move(step)}, {}}},
                 [this, lease](const client::TransactOutcome& put) {
                   check(put.status, "a put on a lease");
                   leases_.push_back(lease);
                   grant_next();
                 });
  }

  // So all leases are due at the same time.
  void renew_all() {
    while (!leases_.empty()) {
      const auto count = static_cast<std::ptrdiff_t>(std::min(leases_.size(), kv::kRenewMax));
      client::Renew renew{{leases_.end() - count, leases_.end()}};
      client_.call(std::move(renew), [](const client::RenewOutcome& done) {
        check(done.status, "a renewal");
        if (std::ranges::count(done.ttls, Duration()) > 0) {
          fail("a lease has ended before all were granted: the machine is too busy");
        }
      });
      leases_.erase(leases_.end() - count, leases_.end());
    }
  }

  void put_until_gone() {
    is_putting_ = gone_at_ == kNever;
    if (!is_putting_) return;
    const TimePoint sent_at = net::EventLoop::read_clock();
    client_.call(client::Put{key_of(0), value()}, [this, sent_at](const client::WriteOutcome& put) {
      check(put.status, "a put during the expiry");
      longest_put_ = std::max(longest_put_, net::EventLoop::read_clock() - sent_at);
      put_until_gone();
    });
  }

  void look_until_gone() {
    client::RangeQuery query;
    query.range = kv::Range::of_prefix(kLeasedPrefix);
    query.limit = 1;
    query.one_page = true;
    client_.call(client::ReadPage{std::move(query)}, [this](const client::PageOutcome& page) {
      check(page.status, "a read during the expiry");
      if (page.entries.empty()) {
        gone_at_ = net::EventLoop::read_clock();
      } else {
        loop_.add_timer(loop_.now() + kLookPause, [this] { look_until_gone(); });
      }
    });
  }

  net::EventLoop loop_;
  client::AsyncClient client_;
  std::size_t grants_begun_ = 0;
  std::vector<kv::LeaseId> leases_;  // that have their key, and are not renewed yet
  TimePoint gone_at_ = kNever;
  bool is_putting_ = false;
  Duration longest_put_;
};

}  // namespace

ExpiryResult measure_mass_expiry(Store& store) { return MassExpiry(store).measure(); }

}  // namespace rkv::bench
