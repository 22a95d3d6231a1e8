// The simulator as a program of its own, to be built with planted bugs by make mutants.

#include "programs.h"

int main(int argc, char** argv) { return rkv::tests::run_simulator(argc, argv); }
