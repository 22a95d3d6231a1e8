#pragma once

#include <cstddef>

#include "sim/linearizability/operation.h"

namespace rkv::linearizability {

// Up to how many operations brute_force() takes.
constexpr std::size_t kBruteForceMax = 10;

// Whether a small recording is linearizable, by trying every order of every choice of the
// operations that have no answer: slow, and so plain that it can be believed. All keys at once.
bool brute_force(const Recording& recording);

}  // namespace rkv::linearizability
