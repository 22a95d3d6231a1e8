#pragma once

#include <functional>
#include <optional>

#include "base/env/timer.h"
#include "etcd/upstream/upstream.h"

namespace rkv::etcd {

// Asks the cluster for its status at intervals, and so keeps ClusterView::health up to date. Its
// first probe also makes a write, because a new cluster has no revision. For the loop's thread.
class ClusterProbe {
 public:
  // `on_probed` runs after each probe. Its status is kInvalid if the gateway can never work with
  // that cluster, and kDenied if TLS or the access rules shut it out. The object must be destroyed
  // in the same turn as `upstream`.
  ClusterProbe(Upstream& upstream, std::function<void(const Status&)> on_probed);

  // Begins the next probe now, unless one is under way.
  void on_new_cluster();
  // True if the cluster has had no leader for longer than an election takes.
  bool is_leader_lost() const;

 private:
  using Mark = ClusterView::Mark;

  void ask();
  void on_status(const Mark& mark, const Result<client::ReplicaStatus>& answer);
  void try_read(const Mark& mark, const client::ReplicaStatus& status);
  void ask_after_read(const Mark& mark, const client::ReplicaStatus& before);
  void on_first_write(const Result<client::HealthTrial>& trial, bool has_revision);
  void leave_empty_replica();
  void check_history(const client::ReplicaStatus& status);
  void end_probe(const Status& status);

  Upstream& upstream_;
  ClusterView& view_;
  ClusterView::Health& health_;
  const std::function<void(const Status&)> on_probed_;
  env::Timer timer_;  // runs between two probes
  std::optional<client::ReplicaStatus> last_status_;
  bool has_written_ = false;  // in this probe
};

}  // namespace rkv::etcd
