#include "replication/admission/disk_record.h"

#include <algorithm>

#include "base/xdr.h"

namespace rkv::admission {
namespace {

constexpr std::uint32_t kFormat = 2;

}  // namespace

void Record::begin(StartId start, std::uint64_t batch) {
  starts.push_back({start, batch});
  if (starts.size() <= kStartsMax) return;
  starts.erase(starts.begin());
  has_dropped_starts = true;
}

bool Record::has_been_at(const Progress& progress) const {
  if (progress.start == 0) return true;
  const auto found =
      std::ranges::find_if(starts, [&](const Start& each) { return each.id == progress.start; });
  if (found == starts.end()) {
    return has_dropped_starts && progress.batch <= starts.front().began_after;
  }
  const auto next = found + 1;
  return next == starts.end() || next->began_after >= progress.batch;
}

std::string Record::why_unfit(const std::vector<ReplicaId>& replicas) const {
  if (disks.empty()) return {};
  std::string missing;
  std::string additional;
  for (const auto& [id, known] : disks) {
    if (!std::ranges::contains(replicas, id)) {
      missing += " " + std::to_string(id.value);
    }
  }
  for (const ReplicaId id : replicas) {
    // An upgraded replica learns the other disks one by one.
    if (!is_upgraded && !disks.contains(id)) additional += " " + std::to_string(id.value);
  }
  if (missing.empty() && additional.empty()) return {};
  return (missing.empty() ? "" : "it lacks replica" + missing) +
         std::string(missing.empty() || additional.empty() ? "" : ", and ") +
         (additional.empty() ? "" : "the cluster has no replica" + additional);
}

std::string Record::encode() const { return xdr::encode(kFormat, *this); }

Result<Record> Record::decode(std::string_view bytes) {
  std::uint32_t format = 0;
  Record record;
  if (!xdr::decode(bytes, format, record).ok() || format != kFormat) {
    return Status::internal("the record of its disks and starts cannot be read by this version");
  }
  return record;
}

}  // namespace rkv::admission
