#include "base/host_name.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <ranges>
#include <string>
#include <vector>

#include "base/parse_number.h"

namespace rkv {
namespace {

constexpr std::string_view kDecimalDigits = "0123456789";
constexpr std::string_view kHexadecimalDigits = "0123456789abcdefABCDEF";
constexpr std::string_view kNameCharacters =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._";

bool consists_of(std::string_view text, std::string_view characters) {
  return text.find_first_not_of(characters) == std::string_view::npos;
}

std::vector<std::string_view> parts_of(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  for (const auto part : std::views::split(text, separator)) parts.emplace_back(part);
  return parts;
}

Status no_host(const std::string& why = "") {
  return Status::invalid("is not a host name or address" + (why.empty() ? "" : ": " + why));
}

// The resolver takes a text of such parts for an IPv4 address.
bool is_numeric_part(std::string_view part) {
  const bool is_hexadecimal = part.starts_with("0x") || part.starts_with("0X");
  return is_hexadecimal ? consists_of(part.substr(2), kHexadecimalDigits)
                        : consists_of(part, kDecimalDigits);
}

Status check_ipv4(std::string_view text) {
  const std::vector<std::string_view> parts = parts_of(text, '.');
  const auto is_byte = [](std::string_view it) {
    return parse_number<std::uint8_t>(it).has_value();
  };
  if (parts.size() != 4 || !std::ranges::all_of(parts, is_byte)) return no_host();
  const auto is_padded = [](std::string_view it) { return it.size() > 1 && it.front() == '0'; };
  if (std::ranges::none_of(parts, is_padded)) return {};
  return no_host("the system reads a part with a leading zero as octal, so leave those zeros out");
}

// RFC 4291, section 2.2, with a zone behind %.
Status check_ipv6(std::string_view text) {
  constexpr std::size_t kGroups = 8;
  if (const std::size_t zone = text.find('%'); zone != std::string_view::npos) {
    if (zone + 1 == text.size() || !consists_of(text.substr(zone + 1), kNameCharacters))
      return no_host();
    text = text.substr(0, zone);
  }
  const std::size_t gap = text.find("::");
  const bool has_gap = gap != std::string_view::npos;
  std::vector<std::string_view> groups = parts_of(text.substr(0, gap), ':');
  if (has_gap) groups.append_range(parts_of(text.substr(gap + 2), ':'));
  std::size_t count = groups.size();
  if (count > 0 && groups.back().contains('.') && text.ends_with(groups.back())) {
    if (Status status = check_ipv4(groups.back()); !status.ok()) return status;
    groups.pop_back();
    ++count;
  }
  const auto is_group = [](std::string_view it) {
    return !it.empty() && it.size() <= 4 && consists_of(it, kHexadecimalDigits);
  };
  const bool has_right_count = has_gap ? count < kGroups : count == kGroups;
  return has_right_count && std::ranges::all_of(groups, is_group) ? Status() : no_host();
}

}  // namespace

Status check_host(std::string_view text) {
  if (text.contains(':')) return check_ipv6(text);
  if (std::ranges::all_of(parts_of(text, '.'), is_numeric_part)) return check_ipv4(text);
  if (text.starts_with('-')) return no_host("no name begins with a dash");
  return consists_of(text, kNameCharacters) ? Status() : no_host();
}

}  // namespace rkv
