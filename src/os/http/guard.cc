#include "os/http/guard.h"

#include <fmt/format.h>
#include <fnmatch.h>

#include <algorithm>

#include "base/bytes.h"
#include "base/plain_text.h"
#include "os/net/host_list.h"

namespace rkv::http {
namespace {

bool matches_any(const std::vector<std::string>& patterns, const std::string& text) {
  return std::ranges::any_of(patterns, [&text](const std::string& pattern) {
    return pattern == text || fnmatch(pattern.c_str(), text.c_str(), 0) == 0;
  });
}

}  // namespace

std::vector<std::string> Guard::Options::patterns_of(std::string_view list) {
  std::vector<std::string> patterns;
  for (std::string_view item : net::list_items(list)) {
    if (item.ends_with('/')) item.remove_suffix(1);  // as a browser shows an origin
    if (!item.empty()) patterns.push_back(in_lower_case(item));
  }
  return patterns;
}

Status Guard::check_address(const net::Address& from) const {
  if (zones_.of(from) != net::Zone::kPublic) return {};
  zones_.refresh();
  return {StatusCode::kDenied,
          fmt::format("{0} is not a private address, and no host of the cluster. The server admits "
                      "others by --trust {0}, or with --access",
                      from.host())};
}

// The owner of a page controls only names of the DNS, and those have a dot.
bool Guard::is_allowed_host(const std::string& header) const {
  const Result<net::HostPort> split = net::split_host_port(in_lower_case(header), 0);
  if (!split.ok()) return header.empty();
  const std::string& host = split.value().host;
  return !host.contains('.') || net::Address::parse(host, 0).ok() || zones_.is_cluster_host(host) ||
         matches_any(options_.hosts, host) || matches_any(options_.hosts, in_lower_case(header));
}

Status Guard::check_host(const net::Address& from, const Request& request) const {
  if (has_tls_ || !(options_.checks_all_hosts || net::is_loopback(from))) return {};
  for (const auto& [name, value] : request.headers) {
    if (name != "host" || is_allowed_host(value)) continue;
    return {StatusCode::kDenied,
            fmt::format("the Host {} may be the name of a foreign web page: call the server by its "
                        "address, or list that name in --allow-host",
                        printable(value))};
  }
  return {};
}

Status Guard::check_origin(const Request& request) const {
  for (const auto& [name, value] : request.headers) {
    if (name != "origin" || matches_any(options_.origins, in_lower_case(value))) continue;
    return {
        StatusCode::kDenied,
        fmt::format("the request comes from a web page of {}, which --allow-origin does not list",
                    printable(value))};
  }
  return {};
}

}  // namespace rkv::http
