// Simulates gateways (gateway_run.h), a run for each seed.
//
//   tests gateway-sim FIRST_SEED COUNT [--trace]

#include "programs.h"
#include "sim/gateways/gateway_run.h"

int rkv::tests::run_gateway_simulator(int argc, char** argv) {
  return sim::run_seeds(argc, argv, "gateway-sim", sim::gateways::run_gateways);
}
