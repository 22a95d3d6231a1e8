#include "os/net/last_addresses.h"

#include <algorithm>
#include <map>
#include <mutex>

namespace rkv::net {
namespace {

struct AddressBook {
  std::mutex mutex;
  std::map<std::string, std::vector<Address>> hosts;
};

// Never destroyed: the thread of a look-up may outlive main().
AddressBook& address_book() {
  static auto* const kBook = new AddressBook;
  return *kBook;
}

}  // namespace

std::vector<Address> last_addresses(const std::string& host, std::uint16_t port) {
  AddressBook& book = address_book();
  const std::lock_guard lock(book.mutex);
  const auto found = book.hosts.find(host);
  if (found == book.hosts.end()) return {};
  std::vector<Address> addresses = found->second;
  for (Address& each : addresses) each.set_port(port);
  return addresses;
}

std::vector<Address> remember_addresses(const std::string& host,
                                        const std::vector<Address>& found) {
  std::vector<Address> ordered;
  const auto add = [&](const Address& wanted) {
    const std::string text = wanted.host();
    const auto fresh = std::ranges::find(found, text, &Address::host);
    if (fresh != found.end() && !std::ranges::contains(ordered, text, &Address::host))
      ordered.push_back(*fresh);
  };
  std::ranges::for_each(last_addresses(host, 0), add);
  std::ranges::for_each(found, add);
  AddressBook& book = address_book();
  const std::lock_guard lock(book.mutex);
  if (book.hosts.size() >= kRememberedHostsMax && !book.hosts.contains(host))
    book.hosts.erase(book.hosts.begin());
  return book.hosts[host] = ordered;
}

std::size_t servers_among(const std::vector<Address>& addresses) {
  return static_cast<std::size_t>(
      std::max(std::ranges::count(addresses, AF_INET, &Address::family),
               std::ranges::count(addresses, AF_INET6, &Address::family)));
}

void begin_with_server(std::size_t number, std::vector<Address>& addresses) {
  if (number == 0) return;
  const auto rotate = [number](auto first, auto end) {
    if (first == end) return;
    std::rotate(first, first + static_cast<std::ptrdiff_t>(number) % (end - first), end);
  };
  const auto others = std::stable_partition(
      addresses.begin(), addresses.end(),
      [family = addresses.front().family()](const Address& it) { return it.family() == family; });
  rotate(addresses.begin(), others);
  rotate(others, addresses.end());
}

}  // namespace rkv::net
