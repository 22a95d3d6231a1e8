#include "reference_dump.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "formats/dump/dump_format.h"

namespace rkv::fuzz {
namespace {

constexpr std::string_view kAlphabet =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

std::string plain_to_base64(std::string_view bytes) {
  std::string text;
  for (std::size_t first = 0; first < 8 * bytes.size(); first += 6) {
    std::size_t digit = 0;
    for (std::size_t bit = first; bit < first + 6; ++bit) {
      const unsigned byte = bit / 8 < bytes.size() ? static_cast<unsigned char>(bytes[bit / 8]) : 0;
      digit = digit << 1 | (byte >> (7 - bit % 8) & 1);
    }
    text += kAlphabet[digit];
  }
  return text.append((4 - text.size() % 4) % 4, '=');
}

// A text is valid if it is the encoding of its bytes.
std::optional<std::string> plain_from_base64(std::string_view text) {
  std::string bytes;
  std::size_t bits = 0;
  unsigned count = 0;
  for (const char digit : text.substr(0, text.find_first_not_of(kAlphabet))) {
    bits = bits << 6 | kAlphabet.find(digit);
    count += 6;
    if (count >= 8) bytes += static_cast<char>(bits >> (count -= 8));
  }
  return plain_to_base64(bytes) == text ? std::optional(bytes) : std::nullopt;
}

}  // namespace

// Equal numbers may differ in their types, and a reader asks for the type. Only simdjson refuses a
// number beyond 64 bits, and only it takes -0 for 0. The library ends a text at a NUL.
bool parses_as_reference(LineParser& parser, std::string_view line) {
  const Result<Json> quick = parser.parse(line);
  const Json slow = parse_json(line, kDumpLineItemsMax);
  if (!quick.ok())
    return !slow.is_object() || line.contains('\0') || quick.status().reason().contains("number");
  auto other = slow.begin();
  const auto has_its_type = [&other](const Json& each) {
    return each.type() == (other++)->type() || each == 0;
  };
  return quick.value() == slow && std::ranges::all_of(quick.value(), has_its_type);
}

bool has_reference_base64(std::string_view bytes) {
  const std::string text = to_base64(bytes);
  return text == plain_to_base64(bytes) && from_base64(text) == bytes &&
         from_base64(bytes) == plain_from_base64(bytes);
}

bool has_reference_entry(std::string_view key, std::string_view value, bool has_lease) {
  Json entry;
  add_bytes(entry, "key", key);
  add_bytes(entry, "value", value);
  if (has_lease) entry.update({{"lease", "ffffffffffffffff"}, {"ttl_ms", 1000}});
  const DumpLease lease{has_lease ? UINT64_MAX : 0, 1000};
  return dump_entry(key, value, lease) == to_line(entry) + "\n";
}

}  // namespace rkv::fuzz
