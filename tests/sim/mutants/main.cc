// Both simulators as a program of their own, to be built with planted bugs by make mutants.

#include <string_view>

#include "programs.h"

int main(int argc, char** argv) {
  const bool is_of_gateways = argc > 1 && argv[1] == std::string_view("gateway-sim");
  return is_of_gateways ? rkv::tests::run_gateway_simulator(argc - 1, argv + 1)
                        : rkv::tests::run_simulator(argc, argv);
}
