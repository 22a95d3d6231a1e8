#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "base/ids.h"
#include "base/sequence_map.h"
#include "store/log/log_format.h"

namespace rkv::storage {

// The segments that hold durable batches, and the reasons to keep each. The oldest one may be
// removed once the slot of every record in it is truncated or has a later record in a later
// segment. But if damage in it may have cost records of slots that are not truncated, it must stay,
// so that every start finds the damage.
class LogSegments {
 public:
  // Adds an existing segment, later than all others.
  void add(SegmentNumber segment);
  // Adds a segment that should exist but is missing.
  void add_missing(SegmentNumber segment);
  bool contains(SegmentNumber segment) const { return segments_.contains(segment); }

  // Notes that the latest record of this slot is durable in this segment.
  void hold(SegmentNumber segment, Position slot);
  // Notes that damage in this segment cost records of slots up to this one.
  void hold_lost(SegmentNumber segment, Position lost_up_to);

  // Notes that records of the slots up to this one are not needed.
  void truncate(Position slot);
  // The oldest segment that must stay. The newest one always must. 0 if there is none.
  SegmentNumber first_needed() const;
  // Drops all segments before this one. Returns those that have a file, the oldest first.
  std::vector<SegmentNumber> drop_before(SegmentNumber segment);

 private:
  struct Segment {
    bool has_file = true;
    std::uint64_t slots_held = 0;  // not truncated, and without a record in a later segment
    Position lost_up_to = 0;
  };

  std::map<SegmentNumber, Segment> segments_;
  SequenceMap<SegmentNumber> newest_;  // the segment of each slot's last record
  Position truncated_ = 0;
};

}  // namespace rkv::storage
