#pragma once

#include <sys/types.h>

#include <string>
#include <utility>
#include <vector>

#include "base/status.h"

namespace rkv::cli {

// A command of the user that rkv runs.
struct ChildCommand {
  std::vector<std::string> words;                              // the program is looked up in PATH
  std::vector<std::pair<std::string, std::string>> variables;  // added to the environment
  int input = -1;              // its standard input; -1: that of rkv
  bool has_own_group = false;  // of processes
};

// Starts the command, with no signal blocked. It is killed when the calling thread ends. kNotFound:
// there is no such program; kInvalid: it cannot be run.
Result<pid_t> start_child(const ChildCommand& command);

// A status of waitpid() as shells report it: the exit status, or 128 and the signal.
int shell_status_of(int wait_status);

}  // namespace rkv::cli
