// All tests and test tools of C++ in one program: `tests NAME ARGUMENT...`.

#include <array>
#include <cstdio>
#include <string_view>

#include "programs.h"

namespace {

struct Program {
  std::string_view name;
  int (*run)(int argc, char** argv);
  const char* what;
};

constexpr std::array kPrograms = {
    Program{"unit", rkv::tests::run_unit_tests, "the unit and contract tests"},
    Program{"sim", rkv::tests::run_simulator, "simulates clusters, by seed"},
    Program{"gateway-sim", rkv::tests::run_gateway_simulator, "simulates rkv-etcd, by seed"},
    Program{"client-sim", rkv::tests::run_client_simulator, "simulates clients and overload"},
    Program{"restore-sim", rkv::tests::run_restore_simulator, "simulates restores, by seed"},
    Program{"join-sim", rkv::tests::run_join_simulator, "simulates --name and --init, by seed"},
    Program{"scenario", rkv::tests::run_scenarios, "compares scenarios with their transcripts"},
    Program{"check-history", rkv::tests::check_recording, "whether a history is linearizable"},
    Program{"load", rkv::tests::run_load, "a load for a cluster to which things happen"},
    Program{"exactly-once", rkv::tests::run_exactly_once, "counters and a bank, with retries"},
    Program{"attacks", rkv::tests::run_attacks, "hostile clients"},
    Program{"log-writer", rkv::tests::write_log, "a log with failpoints in it"},
    Program{"fuzz", rkv::tests::run_fuzz, "fuzz targets on their kept inputs"},
    Program{"speed", rkv::tests::measure_speed, "operations per second of an rkvd that runs"},
};

}  // namespace

int main(int argc, char** argv) {
  const std::string_view name = argc > 1 ? argv[1] : "";
  for (const Program& program : kPrograms) {
    if (program.name != name) continue;
    argv[1] = argv[0];
    return program.run(argc - 1, argv + 1);
  }
  std::fprintf(stderr, "usage: %s NAME ARGUMENT...\n", argv[0]);
  for (const Program& program : kPrograms) {
    std::fprintf(stderr, "  %-14s %s\n", program.name.data(), program.what);
  }
  return 2;
}
