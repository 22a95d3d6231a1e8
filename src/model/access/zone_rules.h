#pragma once

#include "base/status.h"
#include "model/access/access_rules.h"
#include "model/access/caller.h"
#include "os/net/zones.h"

namespace rkv::access {

// The rules of a server that has no access rules and requires no certificates. A trusted address
// is an admin, and a private one may read and write all keys. Pure.

// kDenied unless a caller in this zone may make the call. The reason names the options that admit
// the caller.
Status check_zone(net::Zone zone, const Caller& caller, const Needs& needs);
Rights rights_in(net::Zone zone);

}  // namespace rkv::access
