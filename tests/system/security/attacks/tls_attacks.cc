// The limits of a connection hold inside of TLS too. The other clients use TLS as well.

#include <algorithm>
#include <string_view>
#include <vector>

#include "attack.h"

namespace rkv::attacks {

std::vector<Attack> tls_attacks(const std::vector<Attack>& plain) {
  const auto with_tls = [&plain](const char* name, const char* what) {
    const std::string_view plain_name = std::string_view(name).substr(sizeof "tls-" - 1);
    Attack attack = *std::ranges::find(plain, plain_name, &Attack::name);
    attack.name = name;
    attack.what = what;
    attack.setup.tls = true;
    attack.stock_fails = false;
    attack.rkvd_only = true;
    return attack;
  };
  return {with_tls("tls-header-byte", "a handshake, then one byte of a record's header"),
          with_tls("tls-half-record", "a handshake, then half of a PUT"),
          with_tls("tls-unread-gets", "a handshake, then 64 GETs of 1 MiB that are not read"),
          with_tls("tls-connections", "2,000 handshakes, a NULL call after each")};
}

}  // namespace rkv::attacks
