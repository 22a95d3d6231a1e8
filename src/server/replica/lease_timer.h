#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/time.h"
#include "model/kv/lease.h"
#include "replication/protocol/protocol.h"
#include "server/replica/timeline.h"
#include "server/replica/write_queue.h"
#include "store/cache/store.h"

namespace rkv::replica {

// Counts the time of each lease, and proposes its expiry while this replica leads. For one thread.
//
// Why no lease ends early: a replica applies a renewal after the client has sent it, and proposes
// an expiry a TTL later at the earliest. The expiry names that renewal, and is void if another one
// is chosen first. So it does not matter who leads, or how late the expiry arrives.
//
// All other rules only delay an expiry, so that an outage does not cost the holders their leases.
// Lease time runs only while the replica hears a leader, and a pause of the process does not count.
// A new leader waits until clients have found it.
class LeaseTimer {
 public:
  static constexpr Duration kTick = milliseconds(100);
  static constexpr Duration kStepMax = milliseconds(200);  // of lease time, between two turns
  static constexpr Duration kNewLeaderPause = seconds(3);
  // Of the expiries that are proposed and not applied. So a mass expiry causes no election.
  static constexpr std::size_t kExpiriesMax = 512;
  static constexpr std::size_t kExpiringKeysMax = 10'000;

  // Lets a replica go on with its times after a restart. Both parts may be empty.
  struct Memory {
    std::string saved;                            // the last bytes that became durable
    std::function<void(std::string bytes)> save;  // makes them durable some time, or never
  };
  // `store` and `writes` must outlive the object.
  LeaseTimer(ReplicaId self, const kv::Store& store, WriteQueue& writes, Memory memory);

  // To be called before the turn applies anything. `role`: as it was since the last turn.
  void begin_turn(TimePoint now, const protocol::Role& role);
  TimePoint next_turn() const { return deadlines_.empty() ? kNever : last_turn_ + kTick; }
  // To be called with the changes of each position.
  void changed(const std::vector<kv::LeaseChange>& changes);

  // Reads the store as it is. Without `all`, the page is empty if there is no such lease.
  kv::LeasePage read(const kv::LeaseQuery& query) const;
  std::uint64_t expired() const { return expired_; }  // by proposals of this replica

 private:
  // Times here are lease time, which goes on over restarts.
  Duration renewed_at(const kv::Lease& lease) const;
  void set_deadline(kv::LeaseId id, const kv::Lease& lease);
  void expire_due();
  void expire(kv::LeaseId id, const kv::LeaseTable::Row& row);
  void save_if_due();
  kv::LeaseState state_of(kv::LeaseId id, const kv::LeaseTable::Row& row) const;

  const ReplicaId self_;
  const kv::Store& store_;
  WriteQueue& writes_;
  const std::function<void(std::string bytes)> save_;
  Duration time_;
  Timeline timeline_;
  TimePoint last_turn_ = kLongAgo;
  Duration led_for_;
  Duration saved_at_;
  Duration save_interval_;
  std::map<kv::LeaseId, Duration> deadlines_;         // of all leases
  std::set<std::pair<Duration, kv::LeaseId>> queue_;  // those whose expiry is not under way
  std::size_t expiries_ = 0;
  std::size_t expiring_keys_ = 0;
  std::uint64_t expired_ = 0;
};

}  // namespace rkv::replica
