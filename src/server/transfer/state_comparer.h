#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/log.h"
#include "base/metrics.h"
#include "base/status.h"
#include "base/time.h"
#include "model/cluster/cluster.h"
#include "os/net/event_loop.h"
#include "server/peers/peers.h"
#include "server/replica/manager.h"
#include "server/transfer/slow_hasher.h"
#include "server/wire/peer_messages.h"
#include "store/cache/store.h"
#include "store/machine/state_comparison.h"

namespace rkv::transfer {

// How long the slowest replica may take to hash a state of this size.
Duration hash_time_max(std::uint64_t keys, std::uint64_t bytes);

// " 1 has 0a1b2c3d 2 has 4e5f6a7b"
std::string text_of(const kv::HashesByReplica& hashes);
void add_comparison_metrics(Metrics& metrics, std::function<std::uint64_t()> compared,
                            std::function<bool()> differ);

// Compares the state of this replica with those of the others. The leader names a position that
// no replica has reached yet. Each replica hashes its state there, asks all others for their
// hashes, and judges by itself whether its own state is wrong. For the loop's thread.
class StateComparer {
 public:
  struct Environment {
    const Cluster& cluster;
    const peers::Peers& peers;
    replica::Manager& manager;
    kv::Store& store;
    net::EventLoop& loop;
    Logger& logger;
    // How often the leader begins a comparison; 0: never. If that would take more than half a
    // percent of a processor or of the disk, it is less often.
    Duration interval;
    // The state of this replica differs from those of `equal`, which are a majority.
    std::function<void(const std::string& reason, const std::vector<ReplicaId>& equal)> is_wrong;
  };
  // Everything passed by reference must outlive the object.
  explicit StateComparer(Environment environment);
  ~StateComparer();
  StateComparer(const StateComparer&) = delete;
  StateComparer& operator=(const StateComparer&) = delete;

  // Another replica asks for the hash of this state at a position. This begins a comparison here
  // too. kUnavailable: the state is past that position, or cannot be hashed.
  using HashDone = std::move_only_function<void(Result<wire::HashedState> hash)>;
  void hash(ReplicaId from, Position position, HashDone done);

  // From now on there is nothing to compare: the state of this replica is wrong, or gone.
  void stop(const std::string& reason);

  // The states of the replicas differ, and no majority is equal: a line for an operator. Else
  // empty.
  const std::string& problem() const { return problem_; }
  std::uint64_t compared() const { return compared_; }  // comparisons of this start

 private:
  void wait(Duration pause);
  void look_if_leader();
  void begin(Position position);
  void ask(const env::PeerState& peer);
  void hashed(const std::optional<kv::StateHash>& hash);
  void end_if_complete();
  Duration least_pause() const;
  void judge();
  void end(const std::string& why);
  void drop_channels();

  const Environment environment_;
  SlowHasher hasher_;
  net::EventLoop::TimerId timer_ = 0;     // when to begin the next comparison
  net::EventLoop::TimerId deadline_ = 0;  // when the position must have been reached
  std::string why_stopped_;               // empty: it is not

  // The present comparison, or the last one.
  Position position_ = 0;
  bool is_open_ = false;
  kv::HashesByReplica hashes_;     // that are known
  std::size_t missing_ = 0;        // answers of others that may still come
  bool is_complete_ = false;       // no replica has refused
  Result<wire::HashedState> own_;  // kUnavailable: it is not known yet, or there is none
  std::vector<HashDone> waiting_;  // for it
  std::set<ReplicaId> asked_;      // the replicas that have asked for it
  TimePoint hashed_at_;            // when it became known
  Duration longest_delay_;         // of the hashes of others after that
  std::vector<std::unique_ptr<peers::PeerChannel>> channels_;

  std::string problem_;
  std::uint64_t compared_ = 0;
  // Callbacks hold this weakly; each comparison has another one.
  std::shared_ptr<bool> round_;
};

}  // namespace rkv::transfer
