#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "base/replicas_config.h"
#include "base/status.h"

namespace rkv::net {

// The files that configure a server or a client. They are read here because librkv needs them too.
// A failure is kOverLimit for a file that is too large, and else kInvalid. Its reason begins with
// the path.

// The whole content of a file of at most `size_max` bytes.
Result<std::string> read_file(const std::string& path, std::size_t size_max);

// The replicas in a file of at most 1 MiB. parse_replicas() describes the format.
Result<std::vector<ReplicaAddress>> read_replicas_file(const std::string& path);

}  // namespace rkv::net
