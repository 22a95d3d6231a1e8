#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace rkv::sim {

// What a run has found.
struct Findings {
  std::map<std::string, std::string> violations;  // by rule: the first one
  std::map<std::string, std::uint64_t> counts;    // of the work that the checks have had
  std::uint64_t trace_hash = 0;
};

// The program `tests COMMAND FIRST_SEED COUNT [--trace]`. It prints a line for each rule that a
// seed violates, and then the work that the checks have had. Returns its exit status.
using RunOfSeed = Findings (*)(std::uint64_t seed, bool wants_transcript);
int run_seeds(int argc, char** argv, const char* command, RunOfSeed run_seed);

}  // namespace rkv::sim
