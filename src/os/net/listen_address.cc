#include "os/net/listen_address.h"

#include <sys/socket.h>

#include <algorithm>
#include <string_view>

#include "os/net/host_list.h"
#include "os/net/resolver.h"

namespace rkv::net {
namespace {

bool is_v6(const Address& address) { return address.family() == AF_INET6; }

Result<std::vector<ListenAddress>> both_families(const char* v4, const char* v6,
                                                 std::uint16_t port) {
  const Result<Address> first = Address::parse(v4, port);
  if (!first.ok()) return first.status();
  const Result<Address> second = Address::parse(v6, port);
  if (!second.ok()) return second.status();
  return std::vector<ListenAddress>{{first.value(), false}, {second.value(), true}};
}

Result<std::vector<ListenAddress>> every_address(std::uint16_t port) {
  return both_families("0.0.0.0", "::", port);
}

Result<std::vector<ListenAddress>> addresses_of_option(const std::string& option,
                                                       std::uint16_t port) {
  const Result<HostPort> given = split_listen_option(option, port);
  if (!given.ok()) return given.status();
  if (given.value().host == kEveryHost) return every_address(given.value().port);
  const Result<std::vector<Address>> found = resolve_now(given.value().host, given.value().port);
  if (!found.ok()) return found.status();
  const bool has_v4 =
      std::ranges::any_of(found.value(), [](const Address& each) { return !is_v6(each); });
  std::vector<ListenAddress> addresses;
  for (const Address& each : found.value()) addresses.push_back({each, has_v4 && is_v6(each)});
  return addresses;
}

}  // namespace

Result<HostPort> split_listen_option(const std::string& option, std::uint16_t port) {
  const std::size_t begin = option.starts_with(':') ? 1 : 0;
  const bool is_port =
      option.size() > begin && option.find_first_not_of("0123456789", begin) == std::string::npos;
  if (is_port) return split_host_port(kEveryHost + (":" + option.substr(begin)), port);
  Result<HostPort> split = split_host_port(option, port);
  return split.ok() && split.value().host == kEveryHost ? split : parse_host_port(option, port);
}

void log_single_family(Logger& logger, const char* name, const std::string& option) {
  const Result<HostPort> given = split_listen_option(option, 1);
  const Result<Address> address = Address::parse(given.ok() ? given.value().host : "", 1);
  if (!address.ok() || (address.value().host() != "0.0.0.0" && address.value().host() != "::"))
    return;
  logger.info("{} {} is {} only; the host * takes both families", name, option,
              is_v6(address.value()) ? "IPv6" : "IPv4");
}

Result<std::vector<ListenAddress>> listen_addresses(const std::string& option,
                                                    const std::string& host, std::uint16_t port) {
  if (!option.empty()) return addresses_of_option(option, port);
  const Result<Address> numeric = Address::parse(host, port);
  if (numeric.ok()) return std::vector<ListenAddress>{{numeric.value(), false}};
  if (host == "localhost") return both_families("127.0.0.1", "::1", port);
  return every_address(port);
}

}  // namespace rkv::net
