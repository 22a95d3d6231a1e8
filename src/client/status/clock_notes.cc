#include "client/status/clock_notes.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/duration_text.h"
#include "model/cluster/clock_error.h"
#include "model/cluster/counter_names.h"

namespace rkv::client {

void add_clock_warning(const std::vector<StatusRow>& rows, std::vector<std::string>& warnings) {
  std::uint64_t last_answer_s = 0;
  for (const StatusRow& row : rows) {
    if (row.status.ok()) last_answer_s = std::max(last_answer_s, row.status.value().answered_s);
  }
  std::vector<std::pair<std::uint64_t, ReplicaId>> clocks_s;  // as of that answer
  for (const StatusRow& row : rows) {
    if (!row.status.ok()) continue;
    const ReplicaStatus& status = row.status.value();
    if (const auto clock_s = counter_of(status, kClockCounter)) {
      clocks_s.emplace_back(*clock_s + (last_answer_s - status.answered_s), row.replica.id);
    }
  }
  if (clocks_s.empty()) return;
  std::ranges::sort(clocks_s);
  const auto [median_s, of_median] = clocks_s[clocks_s.size() / 2];
  std::vector<std::string> parts;
  for (const auto& [clock_s, id] : clocks_s) {
    const std::uint64_t apart_s = std::max(clock_s, median_s) - std::min(clock_s, median_s);
    if (apart_s <= kClockSkewMaxS) continue;
    parts.push_back(fmt::format("replica {} is {} {} replica {}", id.value, rough_age(apart_s),
                                clock_s > median_s ? "ahead of" : "behind", of_median.value));
  }
  if (parts.empty()) return;
  warnings.push_back(
      fmt::format("the clocks differ: {}; check NTP at those hosts", fmt::join(parts, ", ")));
}

}  // namespace rkv::client
