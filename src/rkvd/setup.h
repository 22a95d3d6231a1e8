#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/log.h"
#include "base/replicas_config.h"
#include "base/status.h"
#include "rkvd/daemon_options.h"
#include "rkvd/security.h"

namespace rkv::daemon {

// What the process reads once, before it opens the data directory.
struct Setup {
  std::vector<ReplicaAddress> replicas;  // of the replicas file, or the single one
  bool is_file_bare = false;             // it has hosts without ids
  Status fits_file;  // whether the file has --id; a replica with a member list does not need that
  std::unique_ptr<Security> security;

  // The logger must outlive the result.
  static Result<Setup> read(const Options& options, Logger& logger);
};

// rkvd --check: returns a line that says what is fine, or the failure of a start. It also fails for
// a certificate of which a start only warns. It opens no data directory and no port.
Result<std::string> check_setup(const Options& options, Logger& logger);

}  // namespace rkv::daemon
