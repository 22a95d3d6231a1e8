#pragma once

#include <cstddef>
#include <vector>

#include "base/env/disk.h"
#include "base/log_record.h"
#include "store/log/log_format.h"

namespace rkv::storage {

// The durable part of a log, with its old segments.
struct LogExtent {
  LogIdentity identity;
  SegmentNumber first_segment = 0;
  SegmentNumber last_segment = 0;
  std::size_t end_sector = 0;       // after the last batch, in the last segment
  std::size_t segment_sectors = 0;  // of a usual segment
};

// Finds what env::LogDevice::read_settled() returns. It needs no index, and holds little more than
// one batch and its result in memory. Blocks: call it within env::Disk::read_aside(). The log may
// write, move, reuse and remove files meanwhile.
//
// A record counts only if every batch from its own up to one that settles its slot was read,
// without a gap in the sequences. So damage or a missing file ends the result early, and never
// lets a replaced record pass for the last one.
std::vector<LogRecord> find_settled(const env::Disk& disk, const LogExtent& extent,
                                    const SettledWanted& wanted);

}  // namespace rkv::storage
