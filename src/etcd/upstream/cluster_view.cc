#include "etcd/upstream/cluster_view.h"

#include "base/bytes.h"
#include "client/core/cluster_verdict.h"

namespace rkv::etcd {

std::uint64_t etcd_id_of(const ClusterId& cluster) {
  const auto* const id = reinterpret_cast<const char*>(cluster.bytes.data());
  return XdrReader({id, cluster.bytes.size()}).read_uint64() | 1U;
}

ClusterView::Source ClusterView::on_answer(const Mark& mark, const ClusterId& cluster,
                                           Position revision, bool is_present) {
  if (mark.generation != generation_) {
    if (!has_new_id_ || cluster != cluster_) return Source::kFormer;
    seen_ = std::max(seen_, revision);
    return Source::kPresent;
  }
  if (is_present) health.leaderless_probes = 0;
  if (cluster_ == ClusterId()) cluster_ = cluster;
  if (cluster != ClusterId() && cluster != cluster_) {
    begin_generation(cluster, revision);
    return Source::kOtherId;
  }
  if (is_present && revision < mark.seen) {
    begin_generation(cluster_, revision);
    return Source::kLowerRevisions;
  }
  seen_ = std::max(seen_, revision);
  return Source::kPresent;
}

// A replica of another cluster that has no leader may be left over from a former one.
ClusterView::Source ClusterView::on_status(const Mark& mark, const client::ReplicaStatus& status) {
  const bool is_other = cluster_ != ClusterId() && status.cluster != cluster_;
  if (!status.paxos || (is_other && status.leader == ReplicaId())) return Source::kFormer;
  const std::uint64_t round = status.paxos->ballot.round;
  const Source source = on_answer(mark, status.cluster, status.applied, false);
  if (source != Source::kFormer) term_ = std::max(term_, round);
  return source;
}

ClusterView::Source ClusterView::on_other_cluster(const ClusterId& cluster) {
  if (cluster != cluster_) return Source::kPresent;
  begin_generation(cluster, 0);
  return Source::kOtherDisks;
}

void ClusterView::fill(pb::ResponseHeader& header, Position revision) const {
  header.set_cluster_id(etcd_id_of(cluster_));
  header.set_member_id(member_.value);
  header.set_revision(static_cast<std::int64_t>(revision));
  header.set_raft_term(term_);
}

// Patroni refuses a lower term under the same id, so only another id begins the terms anew.
void ClusterView::begin_generation(const ClusterId& cluster, Position revision) {
  ++generation_;
  has_new_id_ = cluster != cluster_;
  if (has_new_id_) term_ = 1;
  cluster_ = cluster;
  seen_formerly_ = std::max(seen_formerly_, seen_);
  seen_ = revision;
  compacted_ = 0;
  health.is_ready = health.is_ready && revision > 0;
}

}  // namespace rkv::etcd
