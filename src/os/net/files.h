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

// Returns a text that changes when one of the files is written, replaced or removed. Links are
// followed. It is empty if a path names a pipe or a device, which cannot be read twice.
std::string stamp_of_files(const std::vector<std::string>& paths);

// The replicas in a file of at most 1 MiB. parse_replicas() describes the format and `is_bare`.
Result<std::vector<ReplicaAddress>> read_replicas_file(const std::string& path,
                                                       bool* is_bare = nullptr);

}  // namespace rkv::net
