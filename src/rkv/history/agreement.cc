#include "rkv/history/agreement.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

namespace rkv::cli {
namespace {

// The intervals that most opinions share, each with those opinions (Marzullo's algorithm).
std::map<Interval, std::vector<Opinion>> most_shared(const std::vector<Opinion>& opinions,
                                                     Interval Opinion::* field) {
  std::map<Interval, std::vector<Opinion>> found;
  for (const Opinion& candidate : opinions) {
    Interval shared = candidate.*field;
    std::vector<Opinion> group;
    for (const Opinion& each : opinions) {
      if ((each.*field).low > shared.low || (each.*field).high < shared.low) continue;
      shared.high = std::min(shared.high, (each.*field).high);
      group.push_back(each);
    }
    const std::size_t most = found.empty() ? 0 : found.begin()->second.size();
    if (group.size() > most) found.clear();
    if (group.size() >= most) found[shared] = std::move(group);
  }
  return found;
}

}  // namespace

Agreement find_agreement(const std::vector<Opinion>& opinions, bool prefers_high) {
  std::vector<Opinion> results;
  for (const auto& [shared, group] : most_shared(opinions, &Opinion::loose)) {
    if (group.size() * 2 <= opinions.size()) return {hull_of(opinions), false};
    const auto answers = most_shared(group, &Opinion::exact);
    const auto median =
        std::next(answers.begin(), (std::ssize(answers) - (prefers_high ? 0 : 1)) / 2);
    results.push_back({median->first, shared});
  }
  return {hull_of(results), results.size() == 1};
}

Interval hull_of(const std::vector<Opinion>& opinions) {
  Interval hull = opinions.front().exact;
  for (const Opinion& each : opinions) {
    hull = {std::min(hull.low, each.exact.low), std::max(hull.high, each.exact.high)};
  }
  return hull;
}

}  // namespace rkv::cli
