#pragma once

#include "base/metrics.h"
#include "etcd/upstream/cluster_figures.h"
#include "etcd/upstream/cluster_view.h"

namespace rkv::etcd {

// Adds the metrics about the cluster on which etcd's stock alerts rest, under etcd's names.
// CallCounts has those about calls. `view` and `figures` must outlive the use of the registry.
void add_stock_metrics(const ClusterView& view, const ClusterFigures& figures, Metrics& metrics);

}  // namespace rkv::etcd
