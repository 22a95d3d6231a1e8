#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "base/time.h"
#include "sim/linearizability/operation.h"

namespace rkv::chaos {

// Statistics of a load. All times are of one clock.
class Summary {
 public:
  // A time without an acknowledged write at any server, or without an answered read at one.
  struct Gap {
    TimePoint begin;
    TimePoint end;
    std::size_t reads_at = 0;  // the server's place in the list, from 1; 0: it is a gap of writes
  };
  // Shorter gaps are not recorded.
  static constexpr Duration kGapMin = milliseconds(10);

  Summary(std::vector<std::string> servers, TimePoint start);

  // Adds an operation that was sent to `server` (an index of the list), with `reason` if it failed.
  void add(const linearizability::Operation& operation, std::size_t server,
           const std::string& reason, TimePoint invoked, TimePoint now);
  // The load has ended.
  void end(TimePoint now);

  const std::vector<Gap>& gaps() const { return gaps_; }

  // All statistics in one line of JSON. Latencies are of acknowledged operations, in milliseconds.
  std::string to_json() const;

 private:
  struct Server {
    std::string name;
    std::uint64_t acknowledged = 0;
    std::uint64_t refused = 0;
    std::uint64_t unknown = 0;
    std::string reason;  // of the last failure
    TimePoint last_read;
  };

  void note_gap(TimePoint until);
  void note_read_gap(std::size_t server, TimePoint until);

  std::vector<Server> servers_;
  const TimePoint start_;
  TimePoint last_write_;
  Duration longest_gap_;
  Duration longest_operation_;
  std::vector<std::int64_t> latencies_ns_;  // of acknowledged operations
  std::vector<Gap> gaps_;
};

}  // namespace rkv::chaos
