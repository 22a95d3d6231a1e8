#include "rkv/bulk/backup_choice.h"

#include <map>

namespace rkv::cli {

std::vector<BackupFate> choose_backups(const std::vector<BackupHead>& backups,
                                       std::uint64_t count) {
  std::vector<BackupFate> fates;
  std::map<std::string, Position> later_revisions;  // by cluster
  std::size_t clusters = 0;
  std::uint64_t with_keys = 0;
  for (const BackupHead& each : backups) {
    BackupFate fate = BackupFate::kRemoved;
    if (each.has_keys) {
      const auto [later, is_new] = later_revisions.try_emplace(each.cluster);
      const bool is_last = is_new || later->second < each.revision;
      later->second = each.revision;
      if (is_last && ++clusters <= kKeptClustersMax) fate = BackupFate::kLastOfCluster;
      if (++with_keys <= count) fate = BackupFate::kNewestWithKeys;
    }
    fates.push_back(fates.size() < count ? BackupFate::kNewest : fate);
  }
  return fates;
}

}  // namespace rkv::cli
