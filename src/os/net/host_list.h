#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "os/net/address.h"

namespace rkv::net {

// Hosts as people write them in options and variables. No name is looked up. A failure is kInvalid,
// with a reason on one line that quotes the wrong part.

// The items between commas, without the blanks and line ends around them. There is at least one,
// and it may be empty.
std::vector<std::string_view> list_items(std::string_view text);

// As split_host_port(), but the host must have the form of a name or of an address.
Result<HostPort> parse_host_port(std::string_view text, std::uint16_t default_port);

}  // namespace rkv::net
