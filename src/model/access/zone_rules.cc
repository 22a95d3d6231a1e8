#include "model/access/zone_rules.h"

#include <fmt/format.h>

#include <string>

namespace rkv::access {

Status check_zone(net::Zone zone, const Caller& caller, const Needs& needs) {
  using enum net::Zone;
  const bool is_for_admins = needs.standing == Needs::Standing::kAdmin;
  if (zone >= (is_for_admins ? kTrusted : kPrivate)) return {};
  const std::string host =
      caller.address.raw_size() == 0 ? "a lost connection" : caller.address.host();
  const char* const why = zone == kPublic
                              ? "its address is not private, and is no host of the cluster"
                              : "it is for admins, so call from a host of the cluster";
  return {StatusCode::kDenied,
          fmt::format("{} is refused to {}: {}. The server admits others by --trust {}, or by the "
                      "rules of --access",
                      needs.procedure, host, why, host)};
}

Rights rights_in(net::Zone zone) {
  if (zone == net::Zone::kPrivate) return {false, {{"", {true, true}}}};
  return {zone == net::Zone::kTrusted, {}};
}

}  // namespace rkv::access
