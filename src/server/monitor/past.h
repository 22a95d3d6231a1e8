#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>

#include "base/ids.h"
#include "base/json.h"
#include "base/latency_counts.h"
#include "base/time.h"

namespace rkv::monitor {

// The numbers that a replica has reported at one moment. Its counts are since its start.
struct Tally {
  Duration uptime;
  LatencyCounts reads;
  LatencyCounts writes;
  std::uint64_t failed_calls = 0;
  std::uint64_t syncs = 0;
  std::uint64_t sync_us = 0;
  std::optional<std::uint64_t> lag;
};
using Tallies = std::map<ReplicaId, Tally>;

// The points of the status page's plots. Pure.
class Past {
 public:
  static constexpr Duration kStep = seconds(3);
  static constexpr Duration kLength = seconds(900);

  // Adds a point, unless the last one is younger than kStep.
  void add(Tallies tallies, TimePoint now);
  // A list with the oldest point first; rkvd(8) has its form.
  Json json(TimePoint now) const;
  // The mean time of a replica's syncs in the last step that had some.
  std::optional<double> sync_ms(ReplicaId replica) const;

 private:
  struct Point {
    TimePoint at;
    double reads = 0;  // a second, as the next two
    double writes = 0;
    double failures = 0;
    std::optional<double> read_ms = {};  // that 99 % have stayed below
    std::optional<double> write_ms = {};
    std::optional<std::uint64_t> lag = {};
  };

  Tallies last_;
  TimePoint last_at_ = kLongAgo;
  std::deque<Point> points_;
  std::map<ReplicaId, double> syncs_ms_;
};

}  // namespace rkv::monitor
