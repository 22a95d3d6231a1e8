#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/log.h"
#include "base/metrics.h"
#include "base/status.h"
#include "base/time.h"
#include "os/net/event_loop.h"
#include "server/peers/peer_service.h"
#include "server/peers/peers.h"
#include "server/transfer/slow_hasher.h"
#include "server/wire/peer_messages.h"
#include "store/cache/store.h"
#include "store/machine/state_comparison.h"

namespace rkv::transfer {

// Finds out whether the replicas of a forward cluster hold different keys or values. They have no
// common position, so their states can be compared only while no write is under way. Every write
// reaches every replica, so one replica can tell by its own position when that is.
//
// The replica with the lowest id that is up waits for such a moment, and asks all others for a
// hash. A write that is delayed in the network can still make one comparison differ, so only a
// second difference in a row is reported. Versions are left out: writing a key again must mend it.
// For the loop's thread.
class IdleComparer {
 public:
  struct Environment {
    ReplicaId self;
    const peers::Peers& peers;
    kv::Store& store;
    net::EventLoop& loop;
    Logger& logger;
    peers::PeerService& service;  // gets HASH_STATE
    Metrics& metrics;
    Duration interval;  // as for StateComparer
  };
  // Everything passed by reference must outlive the object.
  explicit IdleComparer(const Environment& environment);
  ~IdleComparer();
  IdleComparer(const IdleComparer&) = delete;
  IdleComparer& operator=(const IdleComparer&) = delete;

 private:
  using HashDone = std::move_only_function<void(Result<wire::HashedState> hash)>;

  void after(Duration pause, void (IdleComparer::*step)());
  void hash(HashDone done);
  bool is_lowest() const;
  void look();
  void begin_if_idle();
  void check_still_idle();
  void take(ReplicaId from, const Result<wire::HashedState>& hashed);
  void count_down();
  void judge();
  void set_problem(std::string problem);

  const Environment environment_;
  SlowHasher hasher_;
  HashDone hash_done_;  // of the hash that is under way
  net::EventLoop::TimerId timer_ = 0;

  // The present comparison, or the last one.
  Position position_ = 0;  // of this replica, a moment before it
  bool is_idle_ = false;
  std::size_t missing_ = 0;  // hashes that may still come, and check_still_idle()
  kv::HashesByReplica hashes_;
  std::vector<std::unique_ptr<peers::PeerChannel>> channels_;

  bool has_differed_ = false;  // in the last comparison
  std::string problem_;
  std::uint64_t compared_ = 0;
};

}  // namespace rkv::transfer
