#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/xdr.h"
#include "model/kv/range.h"
#include "model/kv/revision_times.h"

namespace rkv::storage {

// The parts of a file of the history, as FORMAT.txt describes them.

// Also of format 2, so that release 0.3.0 finds such files, and removes them.
constexpr std::string_view kHistoryEnding = ".hist1";
// Of a copy that a purge has not finished.
constexpr std::string_view kUnfinishedEnding = ".part";
// The first bytes of format 2. They have the size of a BlockHead, and fail its checksum.
constexpr std::string_view kHistoryMark = "rkv history, format 2..........\n";

struct BlockHead {
  Position last = 0;
  std::uint64_t size = 0;  // of the rest of the block
  // Format 1: the checksum of the records. Format 2: the offset of the block's index in the file.
  std::uint64_t content = 0;
  std::uint64_t checksum = 0;

  // `file`: the first position of the file.
  std::string encode(Position file) const;
  // Nothing if the bytes are damaged, or too few.
  static std::optional<BlockHead> decode(std::string_view bytes, Position file);
};
static_assert(sizeof(BlockHead) == kHistoryMark.size());

// What a reader must know of a block before it reads any of its records.
struct BlockIndex {
  static constexpr std::size_t kRangesMax = 32;
  static constexpr std::size_t kBoundSizeMax = 128;
  static constexpr std::size_t kTimesMax = kv::RevisionTimes::kSpansMax;
  struct KeyRange : kv::Range {
    static void fields(auto& io, auto& it) {
      io(xdr::bytes(it.first, kBoundSizeMax), xdr::bytes(it.end, kBoundSizeMax));
    }
  };

  bool ends_save = false;
  std::vector<KeyRange> ranges;  // each of its keys is in one of them
  kv::TimeSpans times;           // of the save that it ends

  // Sets ranges that hold these keys, and as few other prefixes as possible.
  void cover(std::vector<std::string_view> keys);
  bool may_hold(const kv::Range& range) const;
  static void fields(auto& io, auto& it) {
    io(it.ends_save, xdr::list(it.ranges, kRangesMax), xdr::list(it.times, kTimesMax));
  }
};

}  // namespace rkv::storage
