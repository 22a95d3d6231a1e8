#include "os/net/own_name.h"

#include <algorithm>

#include "os/net/byte_stream.h"
#include "os/net/resolver.h"

namespace rkv::net {

Status check_own_name(const std::string& option, const TlsContext& context,
                      const std::vector<ListenAddress>& addresses) {
  const auto is_own = [&addresses](const std::string& host) {
    return std::ranges::any_of(addresses, [&host](const ListenAddress& each) {
      const std::string own = each.address.host();
      return own == host || own == "0.0.0.0" || own == "::";
    });
  };
  const auto leads_here = [&is_own](const std::string& name) {
    if (name.starts_with("*.")) return true;  // it cannot be looked up
    const Result<std::vector<Address>> found = resolve_now(name, 0);
    return found.ok() && std::ranges::any_of(found.value(), is_own, &Address::host);
  };
  const std::vector<std::string>& names = context.names();
  if (std::ranges::any_of(names, is_own) || std::ranges::any_of(names, leads_here)) return {};
  return Status::invalid(option + " has the wrong name: it names " + list_of_names(names) +
                         ", and --listen is " + addresses.front().address.host());
}

}  // namespace rkv::net
