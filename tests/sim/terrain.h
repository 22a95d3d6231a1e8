#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>

#include "base/random.h"
#include "base/time.h"

namespace rkv::sim {

// How fast the links, disks and processors of a cluster are. It is no fault, so it stays when the
// faults end. By default nothing takes time.
struct Terrain {
  static constexpr std::size_t kHostsMax = 7;

  // The most that a slow terrain may have.
  struct Limits {
    Duration sync;
    std::size_t long_value_bytes = 0;
  };
  // One room, with fast disks.
  static Terrain draw_fast(Random& random);
  // One or more of these: far hosts, narrow links with long values, slow disks, slow processors.
  static Terrain draw_slow(Random& random, const Limits& limits);

  Duration transfer_time(std::size_t bytes) const;
  Duration turn_time(std::size_t bytes) const {
    return turn + work_per_kib * static_cast<std::int64_t>(bytes >> 10);
  }
  // An upper bound for work of so many round trips and syncs, which moves so many bytes.
  Duration time_for(std::int64_t round_trip_count, std::int64_t sync_count,
                    std::size_t bytes) const;
  std::string to_string() const;

  bool is_slow = false;
  std::array<std::array<Duration, kHostsMax>, kHostsMax> round_trips{};  // by the hosts' indexes
  Duration round_trip_max;
  std::uint64_t bytes_per_second = 0;  // of each link in each direction; 0: no limit
  Duration queue_max;                  // the longest wait of an urgent message behind others
  std::array<Duration, kHostsMax> syncs{};
  Duration sync_max;
  Duration turn;
  Duration work_per_kib;             // of the messages that a turn handles
  std::size_t long_value_bytes = 0;  // of the long values that clients write; 0: they write none
};

}  // namespace rkv::sim
