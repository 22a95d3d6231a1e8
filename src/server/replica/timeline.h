#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/ids.h"
#include "base/xdr.h"

namespace rkv::replica {

// When a replica had applied which position, roughly and in bounded memory. The answer for a
// position is never too early. Old moments are kept less exactly than recent ones.
class Timeline {
 public:
  static constexpr std::size_t kMomentsMax = 256;

  // Everything up to `position` was applied at `time`, in nanoseconds. Neither may go back.
  void add(Position position, std::int64_t time);
  // A time at which this position had been applied; `otherwise` if none is known.
  std::int64_t time_of(Position position, std::int64_t otherwise) const;

  static void fields(auto& io, auto& it) { io(xdr::list(it.moments_, kMomentsMax)); }

 private:
  struct Moment {
    Position position = 0;
    std::int64_t time = 0;
    static void fields(auto& io, auto& it) { io(it.position, it.time); }
  };
  std::vector<Moment> moments_;
};

}  // namespace rkv::replica
