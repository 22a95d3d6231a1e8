#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"
#include "os/net/address.h"

namespace rkv::net {

// A range of IP addresses. An IPv4 address is kept as an IPv6 address that maps it.
struct Network {
  static constexpr unsigned kAddressBits = 128;
  using Bytes = std::array<std::uint8_t, kAddressBits / 8>;

  Bytes bytes{};  // 0 behind `bits`
  unsigned bits = 0;

  // The network with this many of the address's 128 bits.
  static Network of(const Address& address, unsigned bits = kAddressBits);
  // Reads ADDRESS or ADDRESS/BITS. kInvalid, with a reason that quotes the text.
  static Result<Network> parse(std::string_view text);
  auto operator<=>(const Network&) const = default;
};

// The union of some networks. It finds an address in logarithmic time. A value.
class NetworkSet {
 public:
  NetworkSet() = default;
  explicit NetworkSet(std::vector<Network> networks);

  // False for an address without a family.
  bool contains(const Address& address) const;
  bool operator==(const NetworkSet&) const = default;

 private:
  // The first and the last address of each network, in order. No two overlap.
  std::vector<std::pair<Network::Bytes, Network::Bytes>> ranges_;
};

}  // namespace rkv::net
