#include "os/net/host_list.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>

#include "base/bytes.h"
#include "base/host_name.h"
#include "base/limits.h"
#include "base/parse_number.h"

namespace rkv::net {
namespace {

constexpr std::size_t kShownSizeMax = 300;
constexpr std::string_view kAroundItems = " \t\r\n";

Status wrong_item(std::string_view text, std::string_view why) {
  return Status::invalid(fmt::format("'{}': {}", printable(text, kShownSizeMax), why));
}

}  // namespace

std::vector<std::string_view> list_items(std::string_view text) {
  std::vector<std::string_view> items;
  while (true) {
    const std::size_t end = std::min(text.find(','), text.size());
    std::string_view item = text.substr(0, end);
    item.remove_prefix(std::min(item.find_first_not_of(kAroundItems), item.size()));
    items.push_back(item.substr(0, item.find_last_not_of(kAroundItems) + 1));
    if (end == text.size()) return items;
    text.remove_prefix(end + 1);
  }
}

Result<HostPort> parse_host_port(std::string_view text, std::uint16_t default_port) {
  if (text.contains("://")) {
    return wrong_item(text, "this is a URL; write HOST or HOST:PORT");
  }
  if (text.find_first_of(" \t\n;") != std::string_view::npos) {
    return wrong_item(text, "this is not one host; commas separate the hosts of a list");
  }
  if (const auto port = parse_number<std::uint16_t>(text, 1)) {
    return wrong_item(text, fmt::format("the host is missing, as in localhost:{}", *port));
  }
  Result<HostPort> split = split_host_port(text, default_port);
  if (!split.ok()) return Status::invalid(printable(split.status().reason(), kShownSizeMax));
  const std::string& host = split.value().host;
  if (host.size() > kHostSizeMax) {
    return Status::invalid(
        fmt::format("a host name has {} bytes, {} are allowed", host.size(), kHostSizeMax));
  }
  const Status form = check_host(host);
  if (form.ok()) return split;
  return wrong_item(text, "this " + form.reason() + "; write HOST or HOST:PORT");
}

}  // namespace rkv::net
