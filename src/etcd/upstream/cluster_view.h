#pragma once

#include <etcd.pb.h>

#include <algorithm>
#include <cstdint>

#include "base/ids.h"
#include "client/core/results.h"

namespace rkv::etcd {

// What a gateway knows of its cluster. Pure.
//
// Another cluster may take the place of the first one. It has another id or other disks, or it
// gives a linearizable answer below a revision that was seen before the call began. Then a new
// generation begins, and the view forgets the revisions of the former cluster.
class ClusterView {
 public:
  // What was known when a call began.
  struct Mark {
    std::uint64_t generation = 0;
    Position seen = 0;
  };
  // Which cluster an answer is of.
  enum class Source {
    kPresent,
    kFormer,          // or that is not known
    kOtherId,         // a new generation has begun with this answer
    kLowerRevisions,  // the same
    kOtherDisks,      // the same
  };
  struct Health {
    // The cluster has been reached, and has a revision above 0: Kubernetes refuses 0.
    bool is_ready = false;
    bool is_shut_out = false;             // TLS or the access rules have refused the last probe
    std::uint64_t leaderless_probes = 0;  // in a row
  };

  Mark mark() const { return {generation_, seen_}; }
  // Both take the answer to a call that began at `mark`. `cluster` is all 0 if it is not known.
  // `is_present`: `revision` is the present one, as after a write or a linearizable read.
  Source on_answer(const Mark& mark, const ClusterId& cluster, Position revision, bool is_present);
  Source on_status(const Mark& mark, const client::ReplicaStatus& status);
  // The client has taken another cluster. If that has the same id, its answers need not show it.
  Source on_other_cluster(const ClusterId& cluster);
  void on_compaction(Position revision) { compacted_ = std::max(compacted_, revision); }
  void set_member(ReplicaId member) { member_ = member; }

  std::uint64_t generation() const { return generation_; }
  // The highest revision of any answer in this generation, and in the earlier ones.
  Position seen() const { return seen_; }
  Position seen_formerly() const { return seen_formerly_; }
  // The highest compacted revision that this gateway knows; 0 before its first compaction. The
  // gateway refuses lower revisions itself, because a lagging replica would still serve them.
  Position compacted() const { return compacted_; }
  // False while no replica that answers knows a leader. It takes up to 3 s to become false.
  bool has_leader() const { return health.leaderless_probes == 0; }
  bool serves() const { return health.is_ready && has_leader(); }
  // The term never falls while the id of the cluster stays.
  void fill(pb::ResponseHeader& header, Position revision) const;

  Health health;  // ClusterProbe keeps it up to date
  // rkvd has denied a range that covers several watches: see WatchRequests.
  bool has_narrow_rights = false;

 private:
  void begin_generation(const ClusterId& cluster, Position revision);

  ClusterId cluster_;  // all 0 before the first answer
  ReplicaId member_;
  std::uint64_t term_ = 1;
  std::uint64_t generation_ = 0;
  bool has_new_id_ = false;  // the id tells this generation from the one before
  Position seen_ = 0;
  Position seen_formerly_ = 0;
  Position compacted_ = 0;
};

// The number by which etcd's clients know a cluster. It is not 0.
std::uint64_t etcd_id_of(const ClusterId& cluster);

}  // namespace rkv::etcd
