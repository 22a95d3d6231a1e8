#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/env/disk.h"
#include "base/env/log_device.h"
#include "base/status.h"
#include "store/log/log_format.h"
#include "store/log/log_segments.h"

namespace rkv::storage {

// The file of a segment.
struct SegmentFile {
  std::uint64_t size = 0;      // bytes
  SegmentNumber former = 0;    // SegmentHeader::former
  std::size_t end_sector = 0;  // after its last batch; 0: not known
};

// The content of a log's files, and the work to do before the log can continue.
struct LogRecovery {
  env::LogDevice::Recovered recovered;
  LogSegments segments;

  // Of the last batch; zero if there is none.
  BatchSequence sequence = 0;
  Position highest_slot = 0;  // of any record ever written
  SegmentNumber first_segment = 0;

  // The place of the next batch: this segment (0: none exists yet), which has `last_sectors`
  // sectors, and the sector in it.
  SegmentNumber last_segment = 0;
  std::size_t last_sectors = 0;
  std::size_t end_sector = 0;
  // The sectors from end_sector up to this one may have remains. They must be cleared first.
  std::size_t unclean_end = 0;

  // The last of the segments that come right after the last one, with complete files in which
  // nothing is written yet: the log can use them. 0: there is none.
  SegmentNumber spare = 0;
  // Other files after the last segment, which hold no batch. They must be removed in this order.
  std::vector<SegmentNumber> unused;
  // Files before first_segment. They are not needed.
  std::vector<SegmentNumber> outdated;
  std::map<SegmentNumber, SegmentFile> files;  // all of them
  // The files in the folder of old segments, in their order. They were not read.
  std::vector<SegmentNumber> old;

  // One line for a person about each damage.
  std::vector<std::string> damage;
};

// Reads the log in these files. Fails if they belong to another replica, have an unknown format, or
// are so damaged that the last batch, and with it the hard state, is unknown. The reason names the
// place and the remedy.
//
// A batch is written after the previous one is durable. So only the last one can be torn: some of
// its sectors are still unwritten. It counts as never written. A batch with other damage, or with
// remains of a later batch after it, was durable and is lost.
Result<LogRecovery> recover_log(env::Disk& disk, const LogIdentity& identity);

// True if these files hold at most the batch that begins a new log. No replica has relied on such a
// log. Needs no identity, and so does not check whether the batch is whole.
Result<bool> has_only_first_batch(env::Disk& disk);

}  // namespace rkv::storage
