#pragma once

#include <cstddef>
#include <cstdint>

#include "base/random.h"
#include "sim/linearizability/operation.h"

namespace rkv::linearizability {

// How late the effect of an unanswered operation may be, in the longest delays.
constexpr Time kLateFactor = 20;

// What a made-up recording is like.
struct SimulationOptions {
  std::size_t operations = 0;
  std::size_t keys = 1;
  std::size_t processes = 3;          // each has one operation under way at a time
  std::uint64_t delay_max = 10;       // between request, effect and answer
  std::uint64_t lost_one_in = 0;      // operations without an answer; 0: none
  std::size_t lost_per_key_max = 30;  // of those
  std::uint64_t values = 0;           // that are put, drawn at random; 0: each is put once
  bool versions = true;               // whether answers tell them
};

// A recording of processes that use atomic registers: each operation takes its effect at one moment
// between its request and its answer, an unanswered one then, later or never. It is linearizable,
// and in the order of the requests.
Recording simulate(const SimulationOptions& options, Random& random);

}  // namespace rkv::linearizability
