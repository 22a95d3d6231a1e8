#include "server/monitor/past.h"

#include <algorithm>
#include <cmath>
#include <nlohmann/json.hpp>
#include <numeric>
#include <utility>

namespace rkv::monitor {
namespace {

double growth(std::uint64_t then, std::uint64_t now) {
  return static_cast<double>(now - std::min(now, then));
}

// Adds the calls between two reports to `sum`, and returns their number.
double add_growth(const LatencyCounts& then, const LatencyCounts& now, LatencyCounts& sum) {
  double calls = 0;
  for (std::size_t i = 0; i < LatencyCounts::kBuckets; ++i) {
    calls += growth(then.counts[i], now.counts[i]);
    sum.counts[i] += static_cast<std::uint64_t>(growth(then.counts[i], now.counts[i]));
  }
  return calls;
}

// It takes the calls of a bucket to be spread evenly.
std::optional<double> percentile_99_ms(const LatencyCounts& calls) {
  double left = 0.99 * static_cast<double>(std::reduce(calls.counts.begin(), calls.counts.end()));
  for (std::size_t i = 0; i < LatencyCounts::kBuckets; ++i) {
    const auto count = static_cast<double>(calls.counts[i]);
    const double bound_ms = static_cast<double>(LatencyCounts::bound_of(i).ns) / 1e6;
    if (count > 0 && left <= count) return bound_ms * (1 + left / count) / 2;
    left -= count;
  }
  return std::nullopt;
}

Json rounded(std::optional<double> number) {
  return number ? Json(std::round(*number * 100) / 100) : Json();
}

}  // namespace

void Past::add(Tallies tallies, TimePoint now) {
  if (now - last_at_ < kStep) return;
  Point point{now};
  LatencyCounts reads;
  LatencyCounts writes;
  for (const auto& [id, tally] : tallies) {
    point.lag = std::max(point.lag, tally.lag);
    const auto earlier = last_.find(id);
    // A replica that has restarted counts from 0 again.
    const Tally then = earlier == last_.end() || earlier->second.uptime >= tally.uptime
                           ? Tally()
                           : earlier->second;
    if (tally.syncs > then.syncs) {
      syncs_ms_[id] = growth(then.sync_us, tally.sync_us) / growth(then.syncs, tally.syncs) / 1e3;
    }
    if (then.uptime == Duration()) continue;
    const double elapsed_s = static_cast<double>((tally.uptime - then.uptime).ns) / 1e9;
    point.reads += add_growth(then.reads, tally.reads, reads) / elapsed_s;
    point.writes += add_growth(then.writes, tally.writes, writes) / elapsed_s;
    point.failures += growth(then.failed_calls, tally.failed_calls) / elapsed_s;
  }
  point.read_ms = percentile_99_ms(reads);
  point.write_ms = percentile_99_ms(writes);
  if (!last_.empty()) points_.push_back(point);
  while (!points_.empty() && now - points_.front().at > kLength) points_.pop_front();
  std::erase_if(syncs_ms_, [&tallies](const auto& each) { return !tallies.contains(each.first); });
  last_ = std::move(tallies);
  last_at_ = now;
}

Json Past::json(TimePoint now) const {
  Json list = Json::array();
  for (const Point& each : points_) {
    list.push_back({(now - each.at).ms(), rounded(each.reads), rounded(each.writes),
                    rounded(each.failures), rounded(each.read_ms), rounded(each.write_ms),
                    each.lag ? Json(*each.lag) : Json()});
  }
  return list;
}

std::optional<double> Past::sync_ms(ReplicaId replica) const {
  const auto found = syncs_ms_.find(replica);
  return found == syncs_ms_.end() ? std::nullopt : std::optional(found->second);
}

}  // namespace rkv::monitor
