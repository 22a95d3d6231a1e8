#pragma once

#include <boost/program_options.hpp>
#include <functional>
#include <set>
#include <string>

#include "base/status.h"

namespace rkv::config {

// An environment variable with the prefix of the program.
struct Variable {
  std::string name;    // RKVD_DATA_DIR
  std::string option;  // data-dir
  std::string value;
};

// The options of a server program. Each is also a variable: --tls-ca of rkv-etcd is
// RKV_ETCD_TLS_CA. If there is an option --config, each is also a key of that file.
struct Syntax {
  std::string program;
  std::string usage;  // --help prints it before the options
  boost::program_options::options_description known;
  std::string advice = {};  // is appended when Boost refuses an option or a value
  // Judges a variable that names no option. Without this function, all such are ignored.
  std::function<Status(const Variable& variable)> check_unknown = {};
};

struct Given {
  std::string text;  // not empty: print it for --help or --version, and do nothing else
  boost::program_options::variables_map values;
  std::set<std::string> on_command_line;  // long names
};

// Reads the command line, then the environment, then the file of --config. The first that has an
// option decides. An empty variable or key counts as not given. Then sets the targets of the
// options (values.h). The reason of a failure names the wrong option, variable or line.
Result<Given> read(const Syntax& syntax, int argument_count, const char* const* arguments,
                   const char* const* environment);

}  // namespace rkv::config
