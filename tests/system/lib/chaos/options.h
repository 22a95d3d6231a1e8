#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/time.h"
#include "client/core/server.h"

namespace rkv::chaos {

enum class Mode {
  kRegister,  // puts and gets on few keys, recorded as a recording
  kRecord,    // puts of new keys; acknowledged ones are recorded
  kVerify,    // reads the recorded keys at every server
};

// The options of the command line; see --help.
struct Options {
  Mode mode = Mode::kRegister;
  std::vector<client::Server> servers;
  std::size_t clients = 16;
  Duration duration = seconds(10);
  Duration timeout = seconds(2);  // for one operation
  Duration pause;                 // of a client between two operations
  bool pinned = false;            // a client always uses the same server
  bool retry = false;             // an operation is retried until its timeout
  std::size_t keys = 8;
  std::uint64_t read_percent = 50;
  std::size_t value_size = 100;  // bytes
  std::string recording_file;
  std::string record_file;
  std::string gaps_file;
  std::string ready_file;
};

// Nothing if help was printed. Throws std::exception for wrong options.
std::optional<Options> read_options(int argc, char** argv);

}  // namespace rkv::chaos
