#pragma once

#include <array>
#include <string_view>

namespace rkv {

// The counter of STATUS that has a bit for each role that --fail has stopped.
constexpr const char* kStoppedRolesCounter = "stopped_role_mask";

// By the number of the bit, which never changes its meaning.
constexpr std::array<std::string_view, 5> kRoleNames = {"acceptor", "proposer", "learner",
                                                        "coordinator", "participant"};

}  // namespace rkv
