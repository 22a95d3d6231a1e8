#include "store/machine/state_comparison.h"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace rkv::kv {

bool StateComparison::is_wrong(ReplicaId replica) const {
  return has_majority() && std::ranges::contains(different, replica);
}

StateComparison compare_states(const std::vector<ReplicaId>& voters,
                               const HashesByReplica& hashes) {
  std::map<decltype(StateHash::hash), std::vector<ReplicaId>> groups;
  for (const auto& [replica, hash] : hashes) groups[hash].push_back(replica);
  const auto has_majority = [&voters](const std::vector<ReplicaId>& group) {
    const auto votes = std::ranges::count_if(
        group, [&voters](ReplicaId each) { return std::ranges::contains(voters, each); });
    return 2 * static_cast<std::size_t>(votes) > voters.size();
  };
  StateComparison comparison;
  for (auto& [hash, group] : groups) {
    if (has_majority(group)) {
      comparison.equal = std::move(group);
    } else if (groups.size() > 1) {
      comparison.different.insert(comparison.different.end(), group.begin(), group.end());
    }
  }
  std::ranges::sort(comparison.different);
  return comparison;
}

}  // namespace rkv::kv
