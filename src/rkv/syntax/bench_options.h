#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/time.h"

namespace rkv::cli {

// The options that only `rkv bench` has.
struct BenchOptions {
  static constexpr std::uint64_t kKeysMax = 100'000'000;
  static constexpr std::uint64_t kInFlightMax = 16'384;
  static constexpr std::uint64_t kConnectionsMax = 10'000;
  static constexpr std::uint64_t kRateMax = 10'000'000;

  std::optional<std::uint64_t> reads_percent;
  std::uint64_t value_size = 128;  // bytes
  std::uint64_t keys = 10'000;
  std::uint64_t in_flight = 64;
  std::uint64_t connections = 8;
  std::optional<std::uint64_t> rate;        // operations per second; none: as many as possible
  std::optional<Duration> duration;         // at most
  std::optional<std::uint64_t> operations;  // at most
  std::optional<std::string> key_prefix;    // none: a random one
};

}  // namespace rkv::cli
