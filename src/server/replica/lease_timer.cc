#include "server/replica/lease_timer.h"

#include <algorithm>

#include "base/limits.h"
#include "base/xdr.h"
#include "model/cluster/clock_error.h"
#include "model/kv/command.h"

namespace rkv::replica {
namespace {

// The interval doubles after each save. So half of even a short run counts after a restart.
constexpr Duration kLeaseSaveIntervalMin = milliseconds(500);
constexpr Duration kLeaseSaveIntervalMax = seconds(60);

}  // namespace

LeaseTimer::LeaseTimer(ReplicaId self, const kv::Store& store, WriteQueue& writes, Memory memory)
    : self_(self),
      store_(store),
      writes_(writes),
      save_(std::move(memory.save)),
      save_interval_(kLeaseSaveIntervalMin) {
  // Without saved times, each lease has its whole TTL.
  if (!xdr::decode(memory.saved, time_.ns, timeline_).ok()) {
    time_ = {};
    timeline_ = {};
  }
  saved_at_ = time_;
  for (const auto& [id, row] : store.coordination().leases().rows()) set_deadline(id, row.lease);
}

void LeaseTimer::begin_turn(TimePoint now, const protocol::Role& role) {
  const bool runs =
      role.leader != ReplicaId{} && now <= role.in_touch_until && last_turn_ != kLongAgo;
  const Duration step = runs ? std::min(now - last_turn_, kStepMax) : Duration();
  last_turn_ = now;
  time_ = time_ + step;
  led_for_ = role.leader == self_ ? led_for_ + step : Duration();
  if (deadlines_.empty()) return;
  save_if_due();
  if (led_for_ >= kNewLeaderPause) expire_due();
}

Duration LeaseTimer::renewed_at(const kv::Lease& lease) const {
  return {timeline_.time_of(lease.renewed, time_.ns)};
}

void LeaseTimer::set_deadline(kv::LeaseId id, const kv::Lease& lease) {
  const Duration deadline = renewed_at(lease) + by_fast_clock(lease.ttl());
  deadlines_[id] = deadline;
  queue_.emplace(deadline, id);
}

void LeaseTimer::changed(const std::vector<kv::LeaseChange>& changes) {
  for (const auto& [id, lease] : changes) {
    if (const auto old = deadlines_.extract(id)) queue_.erase({old.mapped(), id});
    if (lease) set_deadline(id, *lease);
  }
}

void LeaseTimer::expire_due() {
  while (!queue_.empty() && queue_.begin()->first <= time_ && expiries_ < kExpiriesMax) {
    const kv::LeaseId id = queue_.begin()->second;
    const kv::LeaseTable::Row& row = *store_.coordination().leases().find(id);
    if (expiries_ > 0 && expiring_keys_ + row.keys.size() > kExpiringKeysMax) return;
    queue_.erase(queue_.begin());
    expire(id, row);
  }
}

void LeaseTimer::expire(kv::LeaseId id, const kv::LeaseTable::Row& row) {
  ++expiries_;
  expiring_keys_ += row.keys.size();
  writes_.begin_own(
      kv::Command::of_lease(kv::Command::Kind::kExpire, {{id}, 0, row.lease.renewed}),
      [this, id, keys = row.keys.size(), tried = deadlines_.at(id)](const WriteResult& write) {
        --expiries_;
        expiring_keys_ -= keys;
        const auto left = deadlines_.find(id);
        if (left == deadlines_.end()) {
          expired_ += write.status.ok() && write.applied.outcome == kv::Applied::Outcome::kApplied;
        } else if (left->second == tried) {
          // The proposal has failed. Try again a little later.
          queue_.erase({tried, id});
          left->second = std::max(tried, time_ + kTick);
          queue_.emplace(left->second, id);
        }
      });
}

void LeaseTimer::save_if_due() {
  if (time_ - saved_at_ < save_interval_ || !save_) return;
  saved_at_ = time_;
  save_interval_ = std::min(save_interval_ * 2, kLeaseSaveIntervalMax);
  timeline_.add(store_.applied(), time_.ns);
  save_(xdr::encode(time_.ns, timeline_));
}

kv::LeaseState LeaseTimer::state_of(kv::LeaseId id, const kv::LeaseTable::Row& row) const {
  const Duration ttl = row.lease.ttl();
  const Duration left = deadlines_.at(id) - (by_fast_clock(ttl) - ttl) - time_;
  return {id, ttl, std::clamp(left, Duration(), ttl), row.keys.size()};
}

kv::LeasePage LeaseTimer::read(const kv::LeaseQuery& query) const {
  const kv::LeaseTable& leases = store_.coordination().leases();
  kv::LeasePage page;
  if (query.all) {
    auto each = leases.rows().upper_bound(query.id);
    for (; each != leases.rows().end() && page.leases.size() < kEntriesMax; ++each) {
      page.leases.push_back(state_of(each->first, each->second));
    }
    page.more = each != leases.rows().end();
    return page;
  }
  for (const kv::LeaseId id : query.ids) {
    if (const auto* const each = leases.find(id)) page.leases.push_back(state_of(id, *each));
  }
  if (!query.ids.empty()) return page;
  const kv::LeaseTable::Row* const row = leases.find(query.id);
  if (row != nullptr) page.leases.push_back(state_of(query.id, *row));
  if (row == nullptr || !query.wants_keys) return page;
  auto key = row->keys.upper_bound(query.keys_after);
  for (std::size_t size = 0; key != row->keys.end() && size + key->size() <= kPageSizeMax; ++key) {
    size += key->size();
    page.keys.push_back(*key);
  }
  page.more = key != row->keys.end();
  return page;
}

}  // namespace rkv::replica
