#include "os/net/descriptor_budget.h"

#include <fmt/format.h>

#include <algorithm>

namespace rkv::net {
namespace {

// No process has more, and sums of such numbers do not overflow.
constexpr std::uint64_t kDescriptorsMax = std::uint64_t{1} << 31;

std::uint64_t handshakes_of(const PortDemand& port) {
  if (port.handshakes == nullptr) return 0;
  return std::min<std::uint64_t>(port.handshakes->under_way_max, kDescriptorsMax);
}

std::uint64_t demand_of(const PortDemand& port) {
  return std::min<std::uint64_t>(*port.connections_max, kDescriptorsMax) + handshakes_of(port);
}

// What one claim gets of `left`: all that the others do not want, but at least a quarter.
std::uint64_t share_of(std::uint64_t left, std::uint64_t wanted, std::uint64_t others) {
  return std::min(wanted, std::max(left / 4, left - std::min(left, others)));
}

// Returns the new limits as text.
std::string lower_limits(const PortDemand& port, std::uint64_t share) {
  const std::uint64_t wanted = handshakes_of(port);
  const std::uint64_t handshakes = share_of(share, wanted, demand_of(port) - wanted);
  *port.connections_max = std::max<std::size_t>(share - handshakes, 1);
  const std::string text =
      fmt::format("{} connections at the {}", *port.connections_max, port.name);
  if (port.handshakes == nullptr) return text;
  HandshakeLimits& limits = *port.handshakes;
  if (handshakes < wanted) {
    limits.under_way_max = std::max<std::size_t>(handshakes, 1);
    limits.per_host_max = std::min(limits.per_host_max, (limits.under_way_max + 1) / 2);
  }
  return fmt::format("{} handshakes and {}", limits.under_way_max, text);
}

}  // namespace

std::string fit_to_descriptors(std::uint64_t descriptors, std::size_t reserve,
                               const std::vector<PortDemand>& ports) {
  std::uint64_t wanted = 0;
  for (const PortDemand& port : ports) wanted += demand_of(port);
  const std::uint64_t needed = wanted + reserve;
  if (descriptors >= needed) return {};
  const std::uint64_t kept = std::min<std::uint64_t>(reserve, descriptors / 4 * 3);
  std::uint64_t left = descriptors - kept;
  std::string lowered;
  for (const PortDemand& port : ports) {
    const std::uint64_t demand = demand_of(port);
    wanted -= demand;
    const std::uint64_t share = share_of(left, demand, wanted);
    left -= share;
    if (share < demand) lowered += "; " + lower_limits(port, share);
  }
  return fmt::format(
      "the limit of open files (ulimit -n) is {}, and the options need {}. The limits are now: "
      "{} for files{}{}",
      descriptors, needed, kept, kept < reserve ? ", which may be too few" : "", lowered);
}

}  // namespace rkv::net
