#pragma once

#include <string>
#include <string_view>

#include "base/replicas_config.h"
#include "base/status.h"

namespace rkv::net {

// The address of a member as people write it. No name is looked up.

// Parses HOST[:PORT[:PEER_PORT]]. An IPv6 address with ports is in brackets. PEER_PORT is PORT + 1
// if it is not given. The result has no id. kInvalid, with a reason for the user, for what a
// replicas file cannot have.
Result<ReplicaAddress> parse_member_address(std::string_view text);
// The shortest text that parses to this address.
std::string member_address_text(const ReplicaAddress& address);

// Whether both have the same host, in any case, and the same client port.
bool have_same_name(const ReplicaAddress& one, const ReplicaAddress& other);

}  // namespace rkv::net
