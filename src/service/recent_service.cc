#include "service/recent_service.h"

#include <algorithm>
#include <numeric>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "net/address.h"
#include "posix/memory_allowed.h"
#include "service/client_call.h"

namespace rkv::service {
namespace {

static_assert(kGatewaysMax == KV_GATEWAYS_MAX && kHappeningsMax == KV_HAPPENINGS_MAX);
constexpr std::uint64_t kRepairShownMs = 3'600'000;

void add_figures(const Metrics& metrics, Recent& recent) {
  for (const MetricFamily& family : metrics.families()) {
    if (family.name == "rkv_sync_duration_seconds") {
      const LatencyCounts syncs = family.histogram();
      recent.syncs = std::reduce(syncs.counts.begin(), syncs.counts.end());
      recent.sync_us = static_cast<std::uint64_t>(syncs.sum_s * 1e6);
    }
    if (family.name != "rkv_calls_ended_total") continue;
    family.read([&recent](std::initializer_list<std::string_view> labels, double calls) {
      const std::string_view status = labels.begin()[1];
      if (status == "ok" || status == "not_found") return;
      recent.failed_calls += static_cast<std::uint64_t>(calls);
    });
  }
}

}  // namespace

RecentService::RecentService(const api::Requests& requests, Metrics& metrics, net::EventLoop& loop)
    : requests_(requests), metrics_(metrics), loop_(loop) {
  constexpr Metric::Shown kShown = Metric::Shown::kNowhere;
  metrics.add_gauge(
      "gateways", "gateways for etcd's clients that have called in the last hour",
      [this] { return gateways_.at(loop_.now()).size(); }, kShown);
  metrics.add_gauge(
      "gateways_silent", "those of them that have not called for 10 s",
      [this] { return std::ranges::count_if(gateways_.at(loop_.now()), &SeenGateway::is_silent); },
      kShown);
  metrics.add_gauge(
      "state_repaired", "1 if a damaged or wrong state was replaced in the last hour",
      [this] {
        return std::ranges::any_of(requests_.logger().happenings(), [](const Happening& each) {
          return each.text == kRepairHappening && each.age_ms < kRepairShownMs;
        });
      },
      kShown);
}

Recent RecentService::report() const {
  Recent recent{.gateways = gateways_.at(loop_.now()),
                .happenings = requests_.logger().happenings(),
                .memory_bytes = posix::memory_resident(),
                .http_port = http_port_,
                .uses_https = uses_https_};
  add_figures(metrics_, recent);
  return recent;
}

void RecentService::recent(const kv_recent_args& args, rpc::Reply<kv_recent_result> reply) {
  const api::Caller caller = caller_of(reply);
  const bool is_gateway = args.gateway_port != 0;
  // The address of a datagram can be forged.
  if (is_gateway && caller.transport == net::Transport::kTcp && args.gateway_port <= UINT16_MAX) {
    const std::string named = printable(args.gateway_host, kHostSizeMax);
    gateways_.heard(net::join_host_port(named.empty() ? caller.address.host() : named,
                                        static_cast<std::uint16_t>(args.gateway_port)),
                    loop_.now());
  }
  const Recent all = is_gateway ? Recent() : report();
  std::vector<kv_gateway> gateways;
  gateways.reserve(all.gateways.size());
  for (const auto& [address, age_ms] : all.gateways) {
    gateways.push_back({wire::string_to_wire(address), age_ms});
  }
  std::vector<kv_happening> happenings;
  happenings.reserve(all.happenings.size());
  for (const auto& [age_ms, is_trouble, text] : all.happenings) {
    happenings.push_back({age_ms, is_trouble ? TRUE : FALSE, wire::string_to_wire(text)});
  }
  kv_recent_result result{};
  result.status = KV_OK;
  result.kv_recent_result_u.ok.recent = {{static_cast<u_int>(gateways.size()), gateways.data()},
                                         {static_cast<u_int>(happenings.size()), happenings.data()},
                                         all.memory_bytes,
                                         all.failed_calls,
                                         all.syncs,
                                         all.sync_us,
                                         all.http_port,
                                         all.uses_https ? TRUE : FALSE};
  reply.send(result);
}

}  // namespace rkv::service
