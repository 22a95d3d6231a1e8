#include "store/reclaim/disk_space.h"

#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/sst_file_manager.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "base/thresholds.h"
#include "store/files/state_folder.h"
#include "store/reclaim/small_tables.h"

namespace rkv::storage {
namespace {

// Bytes that RocksDB's own compactions leave free, so that deletes are still taken.
constexpr std::uint64_t kCompactionReserve = kDiskReserve / 2;
constexpr std::chrono::milliseconds kRecentAge{100};  // of recent_free_bytes()
// More than any disk has. RocksDB has one limit for the size of its files. A compaction that would
// leave less than this buffer below the limit is postponed, but a write above the limit would fail.
constexpr std::uint64_t kCompactionBuffer = std::uint64_t{1} << 60U;

// Large values are in files of their own. A compaction copies those that it meets in the oldest
// files, up to this share of the files. The first one is RocksDB's default.
constexpr std::array kCopiedShares = {0.25, 0.125, 0.0625, 0.03125, 0.0};

// Large values are copied only while there is a byte of garbage for this many live ones.
constexpr std::uint64_t kLivePerGarbageMax = 4;

// The sum of the oldest files, up to this share of them.
ValueFile sum_of(const std::vector<ValueFile>& files, double share) {
  const auto count = static_cast<std::size_t>(share * static_cast<double>(files.size()));
  ValueFile sum;
  for (std::size_t i = 0; i < count; ++i) {
    sum.live += files[i].live;
    sum.garbage += files[i].garbage;
  }
  return sum;
}

// The most live bytes in any run of successive files that has this share of them.
std::uint64_t largest_run(const std::vector<ValueFile>& files, double share) {
  const auto count = static_cast<std::size_t>(std::ceil(share * static_cast<double>(files.size())));
  std::uint64_t live = 0;
  std::uint64_t largest = 0;
  for (std::size_t i = 0; i < files.size(); ++i) {
    live += files[i].live;
    if (i >= count) live -= files[i - count].live;
    largest = std::max(largest, live);
  }
  return largest;
}

}  // namespace

// The garbage of all files counts, because the oldest ones must go before later ones can.
double share_to_copy(const std::vector<ValueFile>& files, std::uint64_t room,
                     std::uint64_t file_bytes) {
  const ValueFile all = sum_of(files, 1);
  if (all.garbage * kLivePerGarbageMax <= all.live) return kCopiedShares.back();
  const std::uint64_t oldest_max = room < 2 * file_bytes ? room / 4 : room;
  return *std::ranges::find_if(kCopiedShares, [&](double share) {
    // True for the last share.
    return sum_of(files, share).live <= oldest_max && largest_run(files, share) <= room / 2;
  });
}

DiskSpace::DiskSpace(std::string directory, rocksdb::Env* env)
    : directory_(std::move(directory)), env_(env), files_(rocksdb::NewSstFileManager(env)) {
  files_->SetCompactionBufferSize(kCompactionBuffer);
}

// Practically unlimited if the system does not report it.
std::uint64_t DiskSpace::free_bytes() const {
  std::uint64_t free = 0;
  if (!env_->GetFreeSpace(directory_, &free).ok()) free = UINT64_MAX / 2;
  // For root, RocksDB also counts reserved blocks. ext4 gives some of them to no file.
  free = std::min(free, room_on_disk_of(directory_));
  last_free_ = free;
  last_free_expires_ = Clock::now() + kRecentAge;
  return free;
}

std::uint64_t DiskSpace::recent_free_bytes() const {
  return Clock::now() < last_free_expires_.load() ? last_free_.load() : free_bytes();
}

std::uint64_t DiskSpace::file_bytes() const { return files_->GetTotalSize(); }

std::uint64_t DiskSpace::room() const { return std::max(free_bytes(), kFloor) - kFloor; }

std::uint64_t DiskSpace::reserve() const { return disk_reserve_for(file_bytes()); }

bool DiskSpace::is_nearly_full() const { return free_bytes() < reserve() + kDiskReserve; }

// New tables may take the room that the copies of large values leave.
void DiskSpace::bound_compactions(rocksdb::DB& database) {
  const std::uint64_t room = std::max(free_bytes(), kCompactionReserve) - kCompactionReserve;
  const std::uint64_t total = files_->GetTotalSize();
  if (std::exchange(listed_at_bytes_, total) != total)
    value_files_ = FileLayout::of(database).values;
  const double share = fixed_share_.value_or(share_to_copy(value_files_, room, total));
  set_copied_share(database, share);
  const std::uint64_t copied = std::min(sum_of(value_files_, share).live, room);
  const std::uint64_t tables = std::max(room - copied, kSmallTablesMax);
  files_->SetMaxAllowedSpaceUsage(total + tables + kCompactionBuffer);
}

// RocksDB writes its options to the disk each time.
void DiskSpace::set_copied_share(rocksdb::DB& database, double share) {
  if (share == copied_share_) return;
  copied_share_ = share;
  // It is in force even if RocksDB cannot write its options.
  database.SetOptions({{"blob_garbage_collection_age_cutoff", std::to_string(share)}})
      .PermitUncheckedError();
}

void DiskSpace::lift_bound(rocksdb::DB& database, double copied_share) {
  set_copied_share(database, copied_share);
  files_->SetMaxAllowedSpaceUsage(0);  // no limit
}

}  // namespace rkv::storage
