#include "etcd/proto/call.h"

#include "base/plain_text.h"

namespace rkv::etcd {

// "token" has precedence, because "authorization" may be meant for a proxy.
void Call::take_metadata(std::string_view name, std::string_view value) {
  constexpr std::string_view kScheme = "bearer ";  // RFC 6750, section 2.1
  if (name == "hasleader") needs_leader = value == "true";
  if (value.empty() || (name != "token" && (name != "authorization" || !token.empty()))) return;
  if (in_lower_case(value.substr(0, kScheme.size())) == kScheme)
    value.remove_prefix(kScheme.size());
  token = value.substr(0, kLoginTokenSizeMax);
}

}  // namespace rkv::etcd
