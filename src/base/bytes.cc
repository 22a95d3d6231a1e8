#include "base/bytes.h"

#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <boost/algorithm/hex.hpp>
#include <boost/locale/utf.hpp>
#include <iterator>
#include <utility>

#include "base/check.h"

namespace rkv {
namespace {

constexpr std::size_t kBase64SizeMax = std::size_t{1} << 30;  // OpenSSL counts in an int
constexpr std::size_t kXdrUnit = 4;

}  // namespace

std::string to_hex(std::string_view bytes) {
  std::string text;
  boost::algorithm::hex_lower(bytes.begin(), bytes.end(), std::back_inserter(text));
  return text;
}

std::optional<std::string> from_hex(std::string_view text) try {
  return boost::algorithm::unhex(std::string(text));
} catch (const boost::algorithm::hex_decode_error&) {
  return std::nullopt;
}

std::string to_base64(std::string_view bytes) {
  RKV_CHECK(bytes.size() <= kBase64SizeMax, "no key, value or message is that long");
  // OpenSSL adds a NUL, for which a string has room.
  std::string text((bytes.size() + 2) / 3 * 4, '\0');
  EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()),
                  reinterpret_cast<const unsigned char*>(bytes.data()),
                  static_cast<int>(bytes.size()));
  return text;
}

// OpenSSL also takes blanks around the text, '=' in its middle, and unused bits that are not 0.
// Blanks show in the number of bytes, and those bits in the last group.
std::optional<std::string> from_base64(std::string_view text) {
  if (text.empty()) return std::string();
  const std::size_t padding = text.size() - std::min(text.find('='), text.size());
  if (text.size() % 4 != 0 || text.size() > kBase64SizeMax || padding > 2) return std::nullopt;
  std::string bytes(text.size() / 4 * 3, '\0');
  const int count = EVP_DecodeBlock(reinterpret_cast<unsigned char*>(bytes.data()),
                                    reinterpret_cast<const unsigned char*>(text.data()),
                                    static_cast<int>(text.size()));
  const std::size_t last_group = bytes.size() - 3;
  bytes.resize(bytes.size() - padding);
  if (std::cmp_less(count, bytes.size()) || !text.ends_with(to_base64(bytes.substr(last_group)))) {
    return std::nullopt;
  }
  return bytes;
}

std::string printable(std::string_view bytes, std::size_t length_max) {
  std::string text;
  for (const char c : bytes) {
    if (text.size() >= length_max) {
      text += "...";
      break;
    }
    if (c == '\\') {
      text += "\\\\";
    } else if (c >= ' ' && c <= '~') {
      text += c;
    } else {
      text += "\\x" + to_hex({&c, 1});
    }
  }
  return text;
}

bool is_text(std::string_view bytes) {
  namespace utf = boost::locale::utf;
  for (const char* at = bytes.begin(); at != bytes.end();) {
    while (at + 1 != bytes.end() && *at >= ' ' && *at <= '~') ++at;  // most of a text
    const utf::code_point code = utf::utf_traits<char>::decode(at, bytes.end());
    const bool is_control = code < 0x20 || (code >= 0x7F && code < 0xA0);
    if (!utf::is_valid_codepoint(code) || (is_control && code != '\t' && code != '\n'))
      return false;
  }
  return true;
}

void append_uint32(std::string& out, std::uint32_t number) {
  const std::array<char, 4> bytes = {static_cast<char>(number >> 24),
                                     static_cast<char>(number >> 16),
                                     static_cast<char>(number >> 8), static_cast<char>(number)};
  out.append(bytes.data(), bytes.size());
}

void append_uint64(std::string& out, std::uint64_t number) {
  append_uint32(out, static_cast<std::uint32_t>(number >> 32));
  append_uint32(out, static_cast<std::uint32_t>(number));
}

void append_opaque(std::string& out, std::string_view bytes) {
  RKV_CHECK(bytes.size() <= UINT32_MAX, "an XDR opaque has a 32-bit length");
  append_uint32(out, static_cast<std::uint32_t>(bytes.size()));
  out.append(bytes);
  out.append((kXdrUnit - bytes.size() % kXdrUnit) % kXdrUnit, '\0');
}

std::string_view XdrReader::read_opaque(std::size_t size_max) {
  const std::size_t size = read_uint32();
  if (size > size_max) ok_ = false;
  const std::string_view bytes = take(size);
  take((kXdrUnit - size % kXdrUnit) % kXdrUnit);
  return ok_ ? bytes : std::string_view();
}

}  // namespace rkv
