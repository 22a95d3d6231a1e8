#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "base/env/timer.h"
#include "etcd/upstream/cluster_figures.h"
#include "etcd/upstream/upstream.h"

namespace rkv::etcd {

// Asks the cluster for its status at intervals, and so keeps ClusterView::health and its figures up
// to date. It makes a write only if the cluster has no revision and gets none by itself. For the
// loop's thread.
class ClusterProbe {
 public:
  // `on_probed` runs after each probe. Its status is kInvalid if the gateway can never work with
  // that cluster, and kDenied if TLS or the access rules shut it out. The object must be destroyed
  // in the same turn as `upstream`. `first_server` is the name of the one that the gateway prefers.
  ClusterProbe(Upstream& upstream, std::string first_server,
               std::function<void(const Status&)> on_probed);

  // Begins the next probe now, unless one is under way.
  void on_new_cluster();
  // True if the cluster has had no leader for longer than an election takes.
  bool is_leader_lost() const;
  const ClusterFigures& figures() const { return figures_; }

 private:
  using Mark = ClusterView::Mark;

  void ask();
  void on_status(const Mark& mark, const Result<client::ReplicaStatus>& answer);
  void try_read(const Mark& mark, const client::ReplicaStatus& status);
  void ask_after_read(const Mark& mark, const client::ReplicaStatus& before);
  void on_empty_replica();
  void on_first_write(const Result<client::HealthTrial>& trial);
  void leave_empty_replica(bool is_patient);
  void note_figures(const client::ReplicaStatus& status);
  void check_history(const client::ReplicaStatus& status);
  void end_probe(const Status& status);

  Upstream& upstream_;
  ClusterView& view_;
  ClusterView::Health& health_;
  const std::string first_server_;
  const std::function<void(const Status&)> on_probed_;
  env::Timer timer_;  // runs between two probes
  std::optional<client::ReplicaStatus> last_status_;
  std::optional<TimePoint> empty_since_;  // replicas with a leader have had no revision
  bool has_written_ = false;              // in this probe
  ClusterFigures figures_;
  std::uint64_t figures_generation_ = 0;
};

}  // namespace rkv::etcd
