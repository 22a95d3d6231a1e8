#include "sim/terrain.h"

#include <fmt/core.h>

#include "sim/draw.h"

namespace rkv::sim {
namespace {

constexpr std::uint64_t kBytesPerMbit = 125'000;

// In half of the terrains, all links or disks are about as slow as the slowest.
Duration draw_least(Random& random, Duration most) {
  return draw_chance(random, 0.5) ? most * 9 / 10 : Duration();
}

void draw_round_trips(Random& random, Duration most, Terrain& terrain) {
  terrain.round_trip_max = most;
  const Duration least = draw_least(random, most);
  for (std::size_t a = 0; a < Terrain::kHostsMax; ++a) {
    for (std::size_t b = 0; b < a; ++b) {
      terrain.round_trips[a][b] = terrain.round_trips[b][a] = draw_between(random, least, most);
    }
  }
}

void draw_syncs(Random& random, Duration most, Terrain& terrain) {
  terrain.sync_max = most;
  const Duration least = draw_least(random, most);
  for (Duration& sync : terrain.syncs) sync = draw_between(random, least, most);
}

}  // namespace

Terrain Terrain::draw_fast(Random& random) {
  Terrain terrain;
  draw_round_trips(random, draw_between(random, Duration(), microseconds(500)), terrain);
  draw_syncs(random, draw_between(random, Duration(), microseconds(300)), terrain);
  terrain.bytes_per_second = draw_between(random, 1000, 10'000) * kBytesPerMbit;
  terrain.turn = draw_between(random, Duration(), microseconds(30));
  return terrain;
}

Terrain Terrain::draw_slow(Random& random, const Limits& limits) {
  enum Part : std::uint64_t { kFar = 1, kNarrow = 2, kDisks = 4, kProcessors = 8, kAll = 15 };
  Terrain terrain = draw_fast(random);
  terrain.is_slow = true;
  const std::uint64_t parts = draw_between(random, 1, kAll);
  if ((parts & kFar) != 0) {
    draw_round_trips(random, draw_between(random, milliseconds(10), milliseconds(350)), terrain);
  }
  if ((parts & kNarrow) != 0) {
    terrain.bytes_per_second = (5 * kBytesPerMbit) << random.below(4);
    terrain.queue_max = draw_between(random, Duration(), milliseconds(500));
    terrain.long_value_bytes =
        draw_between(random, limits.long_value_bytes / 4, limits.long_value_bytes);
  }
  if ((parts & kDisks) != 0)
    draw_syncs(random, draw_between(random, milliseconds(5), limits.sync), terrain);
  if ((parts & kProcessors) != 0) {
    terrain.turn = draw_between(random, microseconds(100), milliseconds(10));
    terrain.work_per_kib = draw_between(random, Duration(), microseconds(20));
  }
  return terrain;
}

Duration Terrain::transfer_time(std::size_t bytes) const {
  if (bytes_per_second == 0) return {};
  return {static_cast<std::int64_t>(bytes * 1'000'000'000 / bytes_per_second)};
}

// A round trip has a turn at each end, and may wait for another one there. Each replica handles the
// bytes once, and the leader once for each follower.
Duration Terrain::time_for(std::int64_t round_trip_count, std::int64_t sync_count,
                           std::size_t bytes) const {
  constexpr Duration kJitter = milliseconds(1);
  return (round_trip_max + turn * 4 + kJitter) * round_trip_count +
         (sync_max + kJitter) * sync_count + transfer_time(bytes) + turn_time(bytes * kHostsMax);
}

std::string Terrain::to_string() const {
  return fmt::format(
      "round trips of {} ms, {} Mbit/s, queues of {} ms, syncs of {} ms, turns of {} ms, long "
      "values of {} KiB",
      round_trip_max.ms(), bytes_per_second / kBytesPerMbit, queue_max.ms(), sync_max.ms(),
      turn.ms(), long_value_bytes >> 10);
}

}  // namespace rkv::sim
