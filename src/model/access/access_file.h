#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/status.h"
#include "os/net/network.h"

namespace rkv::access {

// A line of an access file. docs/security.txt describes the file.
struct AccessLine {
  enum class Kind : std::uint8_t { kName, kCommonName, kUser };
  std::string name;  // as in net::TlsPeer, or of a user; empty: the line is for `network`
  net::Network network;
  bool is_admin = false;
  bool may_read = false;
  bool may_write = false;
  std::string prefix;
  Kind kind = Kind::kName;  // of `name`

  auto operator<=>(const AccessLine&) const = default;
};

constexpr std::size_t kAccessFileSizeMax = 4 << 20;
constexpr std::size_t kAccessNameSizeMax = 255;  // of a common name or a user

// Collects the lines of an access file that are valid, but probably not meant so.
struct Doubts {
  static constexpr std::size_t kLinesMax = 20;

  std::function<bool(const std::string& name)> is_user = {};  // null: users are not checked
  std::vector<std::string> warnings = {};                     // each names the file and the line
};

// Parses the file, with any encoding and line ends that editors write. kInvalid, with a reason that
// names the file and the line.
Result<std::vector<AccessLine>> parse_access_file(std::string bytes, const std::string& file_name,
                                                  Doubts* doubts = nullptr);

}  // namespace rkv::access
