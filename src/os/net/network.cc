#include "os/net/network.h"

#include <fmt/format.h>
#include <netinet/in.h>

#include <algorithm>
#include <cstring>
#include <iterator>
#include <optional>

#include "base/bytes.h"
#include "base/host_name.h"
#include "base/parse_number.h"

namespace rkv::net {
namespace {

constexpr unsigned kMappedBits = 96;  // before an IPv4 address

// The bits of the byte at `index` that lie behind the first `bits` of an address.
std::uint8_t host_bits_at(unsigned index, unsigned bits) {
  return index == bits / 8 ? 0xffU >> bits % 8 : 0xffU;
}

}  // namespace

Network Network::of(const Address& address, unsigned bits) {
  Network network{{}, bits};
  if (address.family() == AF_INET) {
    network.bytes[10] = network.bytes[11] = 0xff;
    std::memcpy(&network.bytes[12], &reinterpret_cast<const sockaddr_in*>(address.raw())->sin_addr,
                sizeof(in_addr));
  } else {
    std::memcpy(network.bytes.data(),
                &reinterpret_cast<const sockaddr_in6*>(address.raw())->sin6_addr, sizeof(in6_addr));
  }
  for (unsigned i = bits / 8; i < network.bytes.size(); ++i) {
    network.bytes[i] &= static_cast<std::uint8_t>(~host_bits_at(i, bits));
  }
  return network;
}

Result<Network> Network::parse(std::string_view text) {
  const std::size_t slash = text.find('/');
  const std::string_view host = text.substr(0, slash);
  const Result<Address> address = Address::parse(host, 0);
  if (!address.ok()) {
    const Status form = check_host(host);
    return Status::invalid(printable(text) + " " +
                           (form.ok() ? "is no IP address" : form.reason()));
  }
  const unsigned hidden = address.value().family() == AF_INET ? kMappedBits : 0;
  std::optional<unsigned> bits = kAddressBits - hidden;
  if (slash != std::string_view::npos) bits = parse_number(text.substr(slash + 1), 0U, *bits);
  if (!bits) {
    return Status::invalid(fmt::format("{}: behind / comes a number from 0 to {}", printable(text),
                                       kAddressBits - hidden));
  }
  const Network network = of(address.value(), hidden + *bits);
  if (network.bytes == of(address.value()).bytes) return network;
  return Status::invalid(printable(text) +
                         " has bits behind its mask: write the network, or the address alone");
}

// Two networks are apart, or one holds the other. The sort puts the outer one first.
NetworkSet::NetworkSet(std::vector<Network> networks) {
  std::ranges::sort(networks);
  for (const auto& [first, bits] : networks) {
    if (!ranges_.empty() && first <= ranges_.back().second) continue;
    Network::Bytes last = first;
    for (unsigned i = bits / 8; i < last.size(); ++i) last[i] |= host_bits_at(i, bits);
    ranges_.emplace_back(first, last);
  }
}

bool NetworkSet::contains(const Address& address) const {
  if (address.raw_size() == 0) return false;
  const Network::Bytes bytes = Network::of(address).bytes;
  const auto behind = std::ranges::upper_bound(
      ranges_, bytes, {}, [](const auto& range) -> auto& { return range.first; });
  return behind != ranges_.begin() && bytes <= std::prev(behind)->second;
}

}  // namespace rkv::net
