#pragma once

#include <string>
#include <vector>

#include "base/status.h"
#include "os/net/listen_address.h"
#include "os/net/tls_context.h"

namespace rkv::net {

// Checks that a client can reach these addresses by a name of the certificate. It may look the
// names up, and blocks meanwhile. Any name will do for a server that listens at all addresses.
// kInvalid, with a reason that begins with `option`.
Status check_own_name(const std::string& option, const TlsContext& context,
                      const std::vector<ListenAddress>& addresses);

}  // namespace rkv::net
