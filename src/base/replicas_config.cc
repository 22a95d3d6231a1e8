#include "base/replicas_config.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <optional>
#include <ranges>
#include <utility>

#include "base/bytes.h"
#include "base/host_name.h"
#include "base/limits.h"
#include "base/parse_number.h"
#include "base/plain_text.h"

namespace rkv {
namespace {

constexpr std::string_view kBlanks = " \t\r\v\f";
constexpr std::size_t kFieldsMax = 4;

bool is_digit(char c) { return c >= '0' && c <= '9'; }

std::vector<std::string_view> split_fields(std::string_view line) {
  std::vector<std::string_view> fields;
  while (true) {
    const std::size_t begin = line.find_first_not_of(kBlanks);
    if (begin == std::string_view::npos) return fields;
    line.remove_prefix(begin);
    const std::size_t end = std::min(line.find_first_of(kBlanks), line.size());
    fields.push_back(line.substr(0, end));
    line.remove_prefix(end);
  }
}

// Returns the host without brackets, or the reason why the text is not a host.
Result<std::string> parse_host(std::string_view text) {
  const std::string shown = printable(text);
  if (text.size() > kHostSizeMax) {
    return Status::invalid(
        fmt::format("host {} has {} bytes, {} are allowed", shown, text.size(), kHostSizeMax));
  }
  if (text.front() == '[') {
    const std::string_view inner = text.substr(1, text.size() - 2);
    if (text.back() == ']' && inner.contains(':') && check_host(inner).ok()) {
      return std::string(inner);
    }
    return Status::invalid(fmt::format("{} is not an IPv6 address in brackets", shown));
  }
  if (std::ranges::count(text, ':') == 1) {
    return Status::invalid(
        fmt::format("host {} has a port in it; the ports are fields of their own", shown));
  }
  const Status form = check_host(text);
  if (!form.ok()) return Status::invalid(shown + " " + form.reason());
  return std::string(text);
}

Result<std::uint16_t> parse_port(std::string_view text, std::string_view what) {
  const std::optional<std::uint16_t> port = parse_number<std::uint16_t>(text, 1);
  if (port) return *port;
  return Status::invalid(
      fmt::format("{} {} is not a number from 1 to 65535", what, printable(text)));
}

Status wrong_form(std::string_view what) {
  return Status::invalid(fmt::format(
      "{}; a line is 'id host [client-port [peer-port]]', or each line is a host alone", what));
}

// A number alone is an id without its host.
bool is_bare_line(const std::vector<std::string_view>& fields) {
  return fields.size() == 1 && !std::ranges::all_of(fields[0], is_digit);
}

Result<ReplicaAddress> parse_bare_line(std::string_view text, std::size_t place) {
  Result<std::string> host = parse_host(text);
  if (!host.ok()) return wrong_form(host.status().reason());
  return ReplicaAddress{{static_cast<std::uint32_t>(place)}, std::move(host).value()};
}

Result<ReplicaAddress> parse_line(const std::vector<std::string_view>& fields) {
  ReplicaAddress replica;
  const std::optional<std::uint32_t> id = parse_number<std::uint32_t>(fields[0], 1);
  if (!id) {
    return wrong_form(
        fmt::format("id {} is not a number from 1 to {}", printable(fields[0]), UINT32_MAX));
  }
  replica.id = ReplicaId{*id};
  if (fields.size() < 2) return wrong_form(fmt::format("replica {} has no host", *id));
  if (fields.size() > kFieldsMax) {
    return wrong_form(fmt::format("{} is one field too many", printable(fields[kFieldsMax])));
  }
  Result<std::string> host = parse_host(fields[1]);
  if (!host.ok()) return host.status();
  replica.host = std::move(host).value();
  if (fields.size() > 2) {
    const Result<std::uint16_t> port = parse_port(fields[2], "client port");
    if (!port.ok()) return port.status();
    replica.client_port = port.value();
  }
  if (fields.size() > 3) {
    const Result<std::uint16_t> port = parse_port(fields[3], "peer port");
    if (!port.ok()) return port.status();
    replica.peer_port = port.value();
  }
  if (replica.client_port == replica.peer_port) {
    return Status::invalid(
        fmt::format("port {} is both client port and peer port", replica.client_port));
  }
  return replica;
}

bool same_host(std::string_view a, std::string_view b) {
  return in_lower_case(a) == in_lower_case(b);
}

// A port on which both replicas would listen at the same host; 0 if there is none.
std::uint16_t shared_port(const ReplicaAddress& a, const ReplicaAddress& b) {
  if (!same_host(a.host, b.host)) return 0;
  if (a.client_port == b.client_port || a.client_port == b.peer_port) return a.client_port;
  if (a.peer_port == b.client_port || a.peer_port == b.peer_port) return a.peer_port;
  return 0;
}

struct Numbered {
  ReplicaAddress replica;
  std::size_t line = 0;
  bool is_bare = false;
};

// Checks that `added` does not conflict with the replicas read before it.
Status check_against(const std::vector<Numbered>& before, const ReplicaAddress& added,
                     bool is_bare) {
  for (const Numbered& other : before) {
    if (other.is_bare != is_bare) {
      return wrong_form(fmt::format("this line has {} id, but line {} has {}",
                                    is_bare ? "no" : "an", other.line, is_bare ? "one" : "none"));
    }
    if (other.replica.id == added.id) {
      return Status::invalid(
          fmt::format("id {} was given before, in line {}", added.id.value, other.line));
    }
    if (const std::uint16_t port = shared_port(other.replica, added); port != 0) {
      return Status::invalid(fmt::format("port {} of host {} was given before, in line {}", port,
                                         added.host, other.line));
    }
  }
  if (before.size() >= kReplicasMax) {
    return Status::invalid(fmt::format("a cluster has at most {} replicas", kReplicasMax));
  }
  return Status();
}

}  // namespace

Result<std::vector<ReplicaAddress>> parse_replicas(std::string_view bytes,
                                                   std::string_view file_name, bool* is_bare) {
  const Result<std::string> plain = to_plain_text(std::string(bytes));
  if (!plain.ok()) {
    return Status::invalid(fmt::format("{}: {}", file_name, plain.status().reason()));
  }
  std::string_view text = plain.value();
  std::vector<Numbered> replicas;
  for (std::size_t line = 1; !text.empty(); ++line) {
    const std::string_view content = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(content.size() + 1, text.size()));
    const std::vector<std::string_view> fields = split_fields(content.substr(0, content.find('#')));
    if (fields.empty()) continue;
    const bool has_no_id = is_bare_line(fields);
    Result<ReplicaAddress> replica =
        has_no_id ? parse_bare_line(fields[0], replicas.size() + 1) : parse_line(fields);
    const Status status =
        replica.ok() ? check_against(replicas, replica.value(), has_no_id) : replica.status();
    if (!status.ok()) {
      return Status::invalid(fmt::format("{}:{}: {}", file_name, line, status.reason()));
    }
    replicas.push_back({std::move(replica).value(), line, has_no_id});
  }
  if (replicas.empty()) return Status::invalid(fmt::format("{}: names no replica", file_name));
  if (is_bare != nullptr) *is_bare = replicas.front().is_bare;

  std::vector<ReplicaAddress> addresses;
  addresses.reserve(replicas.size());
  for (Numbered& numbered : replicas) addresses.push_back(std::move(numbered.replica));
  return addresses;
}

Status check_bare_ids(const std::vector<ReplicaAddress>& in_file,
                      const std::vector<ReplicaAddress>& known, std::string_view file_name) {
  for (const ReplicaAddress& line : in_file) {
    std::vector<ReplicaId> ids;
    for (const ReplicaAddress& each : known) {
      if (same_host(each.host, line.host)) ids.push_back(each.id);
    }
    if (ids.empty() || std::ranges::contains(ids, line.id)) continue;
    return Status::invalid(fmt::format(
        "{}: {} is replica {}, but its place among the hosts makes it replica {}; put the lines "
        "back as they were, or write each host's id before it, as 'rkv replicas' prints them",
        file_name, line.host, ids.front().value, line.id.value));
  }
  return Status();
}

std::vector<ReplicaId> ids_of(const std::vector<ReplicaAddress>& replicas) {
  return replicas | std::views::transform(&ReplicaAddress::id) | std::ranges::to<std::vector>();
}

}  // namespace rkv
