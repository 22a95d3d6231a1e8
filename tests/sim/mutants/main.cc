// The simulators as a program of their own, to be built with planted bugs by make mutants.

#include <string_view>

#include "programs.h"

int main(int argc, char** argv) {
  const std::string_view command = argc > 1 ? argv[1] : "";
  if (command == "gateway-sim") return rkv::tests::run_gateway_simulator(argc - 1, argv + 1);
  if (command == "restore-sim") return rkv::tests::run_restore_simulator(argc - 1, argv + 1);
  if (command == "client-sim") return rkv::tests::run_client_simulator(argc - 1, argv + 1);
  if (command == "join-sim") return rkv::tests::run_join_simulator(argc - 1, argv + 1);
  return rkv::tests::run_simulator(argc, argv);
}
