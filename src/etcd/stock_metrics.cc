#include "etcd/stock_metrics.h"

#include <fmt/format.h>

#include <cstdint>
#include <optional>

namespace rkv::etcd {

// The size in use is left out: its alert would ask for a defragmentation, which nobody needs.
void add_stock_metrics(const ClusterView& view, const ClusterFigures& figures, Metrics& metrics) {
  using enum Metric::Kind;
  // A number that is not known has no series, because alerts would take 0 for a fact.
  const auto add_number = [&metrics](const char* name, Metric::Kind kind, const char* help,
                                     auto read) {
    metrics.add_family({name, kind, help, {}, [read](MetricFamily::Add add) {
                          const std::optional<std::uint64_t> number = read();
                          if (number) add({}, static_cast<double>(*number));
                        }});
  };
  add_number("etcd_server_has_leader", kGauge,
             "1 if the gateway reaches a replica that knows a leader",
             [&view] { return view.serves() ? 1U : 0U; });
  add_number("etcd_server_is_leader", kGauge, "1 if the gateway's first replica leads",
             [&view, &figures] { return view.serves() && figures.first_leads ? 1U : 0U; });
  add_number("etcd_server_leader_changes_seen_total", kCounter,
             "rounds of elections since the cluster was made; the same at all gateways",
             [&figures] { return figures.round; });
  add_number("etcd_mvcc_db_total_size_in_bytes", kGauge,
             "the size of the data, as rkv limit counts it",
             [&figures] { return figures.size_bytes; });
  add_number("etcd_server_quota_backend_bytes", kGauge,
             "the limit of that size; absent if there is none",
             [&figures] { return figures.size_limit_bytes; });
  // etcdMembersDown joins the dead targets and these series with `or`, which drops a series that
  // has only the labels of a target. So it needs a further label. The rule removes "endpoint"
  // later.
  metrics.add_family({"etcd_network_peer_sent_failures_total",
                      kCounter,
                      "probes that have found the member down; there is about one each second",
                      {"To", "endpoint"},
                      [&figures](MetricFamily::Add add) {
                        for (const auto& [id, count] : figures.times_down) {
                          add({fmt::format("{:x}", id.value), "peer"}, static_cast<double>(count));
                        }
                      }});
}

}  // namespace rkv::etcd
