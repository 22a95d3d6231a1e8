#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "base/env/disk.h"
#include "base/status.h"
#include "store/log/log_format.h"

namespace rkv::storage {

// A readable batch and its place.
struct FoundBatch {
  SegmentNumber segment = 0;
  std::size_t sector = 0;
  std::size_t end_sector = 0;
  LogBatch batch;
};

// What the file of a log segment holds.
struct SegmentContent {
  SegmentNumber segment = 0;
  SegmentNumber former = 0;  // SegmentHeader::former
  env::Disk::Content file;
  bool is_cut_short = false;
  std::vector<FoundBatch> batches;  // in their order
  std::vector<std::string> damage;  // a line for a person about each
  // Fails if the file belongs to another replica, or has a format that is not known. The reason
  // names the remedy.
  Status status;
};

// Decodes the file of a segment. Depends on its arguments only, so any thread may call it.
SegmentContent decode_segment(const LogIdentity& identity, SegmentNumber segment,
                              env::Disk::Content file);

}  // namespace rkv::storage
