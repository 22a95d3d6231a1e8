#pragma once

#include <string_view>

#include "base/status.h"

namespace rkv {

// Whether the text is a host name, an IPv4 address, or an IPv6 address without brackets. Every
// reader of hosts asks this function, so that all agree with each other and with the resolver. It
// refuses what the resolver would take for another address than people do: 10.0.0.010 is 10.0.0.8
// there, and 10.1.2 is 10.1.0.2.
//
// kInvalid, with a reason that lacks its subject: "is not a host name or address: ...".
Status check_host(std::string_view text);

}  // namespace rkv
