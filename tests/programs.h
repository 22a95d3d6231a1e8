#pragma once

// The subcommands of build/tests, the one program that has all tests and test tools of C++: so the
// library is linked once. Each takes its own arguments, argv[0] being the path of the program, and
// returns an exit status. The head of its file tells the rest.
namespace rkv::tests {

int run_unit_tests(int argc, char** argv);         // unit/main.cc
int run_simulator(int argc, char** argv);          // sim/main.cc
int run_gateway_simulator(int argc, char** argv);  // sim/gateways/main.cc
int run_client_simulator(int argc, char** argv);   // sim/patience/main.cc
int run_restore_simulator(int argc, char** argv);  // sim/restores/main.cc
int run_join_simulator(int argc, char** argv);     // sim/joins/main.cc
int run_scenarios(int argc, char** argv);          // sim/scenario/main.cc
int check_recording(int argc, char** argv);        // sim/linearizability/check_recording.cc
int run_load(int argc, char** argv);               // system/lib/chaos/load_main.cc
int run_exactly_once(int argc, char** argv);       // system/replication/exactly_once/main.cc
int run_attacks(int argc, char** argv);            // system/security/attacks/main.cc
int write_log(int argc, char** argv);              // system/replication/failpoints/log_writer.cc
int run_fuzz(int argc, char** argv);               // fuzz/main.cc
int measure_speed(int argc, char** argv);          // bench/redis_speed/speed.cc

}  // namespace rkv::tests
