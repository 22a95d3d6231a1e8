#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "base/ids.h"

namespace rkv::cli {

// Which files `rkv backup --keep` leaves. Pure.

// The newest backup with keys stays for this many clusters.
constexpr std::size_t kKeptClustersMax = 3;

// What the beginning of a backup says. A file that is no dump has no keys.
struct BackupHead {
  std::string cluster;
  Position revision = 0;
  bool has_keys = false;
};

enum class BackupFate {
  kNewest,          // it is one of the newest `count`
  kNewestWithKeys,  // the same, if backups without keys are not counted
  kLastOfCluster,
  kRemoved,
};

// `backups`: the newest first. A cluster whose revision has fallen is another one with the same id.
std::vector<BackupFate> choose_backups(const std::vector<BackupHead>& backups, std::uint64_t count);

}  // namespace rkv::cli
