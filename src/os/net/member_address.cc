#include "os/net/member_address.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "base/bytes.h"
#include "base/plain_text.h"
#include "os/net/address.h"

namespace rkv::net {
namespace {

// The place of the colon before the peer port, or the end of the text.
std::size_t find_peer_port(std::string_view text) {
  const std::size_t bracket = text.starts_with('[') ? text.find(']') : 0;
  const std::string_view ports = text.substr(std::min(bracket, text.size()));
  // An IPv6 address with two colons has them side by side.
  const bool has_both = std::ranges::count(ports, ':') == 2 && !ports.contains("::");
  return has_both ? text.rfind(':') : text.size();
}

}  // namespace

Result<ReplicaAddress> parse_member_address(std::string_view text) {
  const std::size_t end = find_peer_port(text);
  const Result<HostPort> split = split_host_port(text.substr(0, end), kDefaultClientPort);
  if (!split.ok()) return Status::invalid(printable(split.status().reason(), 300));
  const auto& [host, port] = split.value();
  const std::string peer_port =
      end < text.size() ? std::string(text.substr(end + 1)) : std::to_string(port + 1);
  if (peer_port.empty() || peer_port.find_first_not_of("0123456789") != std::string::npos) {
    return Status::invalid(
        fmt::format("peer port {} is not a number from 1 to 65535", printable(peer_port)));
  }
  // A member must fit into a replicas file, so it is read like a line of one.
  constexpr std::string_view kPlace = "address:1: ";
  const Result<std::vector<ReplicaAddress>> read =
      parse_replicas(fmt::format("1 {} {} {}", host, port, peer_port), "address");
  if (!read.ok()) return Status::invalid(read.status().reason().substr(kPlace.size()));
  ReplicaAddress address = read.value().front();
  if (address.host != host) {
    return Status::invalid(fmt::format("{} is not a host name or address", printable(host)));
  }
  address.id = {};
  return address;
}

std::string member_address_text(const ReplicaAddress& address) {
  const std::string with_port = join_host_port(address.host, address.client_port);
  if (address.peer_port != address.client_port + 1) {
    return fmt::format("{}:{}", with_port, address.peer_port);
  }
  return address.client_port == kDefaultClientPort ? address.host : with_port;
}

bool have_same_name(const ReplicaAddress& one, const ReplicaAddress& other) {
  return one.client_port == other.client_port &&
         in_lower_case(one.host) == in_lower_case(other.host);
}

}  // namespace rkv::net
