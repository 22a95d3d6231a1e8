#include "client/status/recent_view.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

namespace rkv::client {
namespace {

// Equal events of several replicas within this time are one event.
constexpr std::uint64_t kSameEventMs = 3000;

void add_event(std::vector<RecentView::Event>& merged, RecentView::Event event) {
  for (auto earlier = merged.rbegin(); earlier != merged.rend(); ++earlier) {
    if (earlier->happening.age_ms - event.happening.age_ms > kSameEventMs) break;
    std::vector<std::uint32_t>& ids = earlier->replicas;
    const std::uint32_t id = event.replicas.front();
    if (earlier->happening.text != event.happening.text) continue;
    if (std::ranges::contains(ids, id)) break;
    return void(ids.insert(std::ranges::upper_bound(ids, id), id));
  }
  merged.push_back(std::move(event));
}

}  // namespace

RecentView RecentView::of(const std::map<ReplicaId, Recent>& by_replica) {
  std::map<std::string, std::uint64_t> ages_ms;
  std::vector<Event> all;
  for (const auto& [id, recent] : by_replica) {
    for (const auto& [address, age_ms] : recent.gateways) {
      std::uint64_t& least = ages_ms.try_emplace(address, age_ms).first->second;
      least = std::min(least, age_ms);
    }
    for (const Happening& each : recent.happenings) all.push_back({each, {id.value}});
  }
  RecentView view;
  for (const auto& [address, age_ms] : ages_ms) view.gateways.push_back({address, age_ms});
  std::ranges::stable_sort(all, std::greater(),
                           [](const Event& it) { return it.happening.age_ms; });
  for (Event& each : all) add_event(view.events, std::move(each));
  return view;
}

std::string RecentView::gateway_warning() const {
  std::vector<std::string> silent;
  for (const SeenGateway& each : gateways) {
    if (each.is_silent()) silent.push_back(each.address);
  }
  if (silent.empty()) return {};
  const std::string names = fmt::format("{}", fmt::join(silent, ", "));
  if (silent.size() == gateways.size()) {
    return "all gateways are silent, so etcd's clients have no store: start rkv-etcd at " + names;
  }
  return fmt::format("{} of {} gateways {} silent: start rkv-etcd at {}", silent.size(),
                     gateways.size(), silent.size() == 1 ? "is" : "are", names);
}

Json RecentView::gateways_json() const {
  Json list = Json::array();
  for (const SeenGateway& each : gateways) {
    list.push_back(
        {{"address", each.address}, {"age_ms", each.age_ms}, {"is_silent", each.is_silent()}});
  }
  return list;
}

Json RecentView::events_json() const {
  Json list = Json::array();
  for (const auto& [happening, replicas] : events) {
    list.push_back({{"age_ms", happening.age_ms},
                    {"is_trouble", happening.is_trouble},
                    {"text", happening.text},
                    {"replicas", replicas}});
  }
  return list;
}

}  // namespace rkv::client
