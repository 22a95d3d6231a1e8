// Simulates hosts with --name, --join and --init (join_run.h), a run for each seed.
//
//   tests join-sim FIRST_SEED COUNT [--trace]

#include "programs.h"
#include "sim/joins/join_run.h"

int rkv::tests::run_join_simulator(int argc, char** argv) {
  return sim::run_seeds(argc, argv, "join-sim", sim::joins::run_joins);
}
