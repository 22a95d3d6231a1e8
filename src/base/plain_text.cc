#include "base/plain_text.h"

#include <algorithm>
#include <boost/locale/encoding_utf.hpp>
#include <cstddef>
#include <string_view>
#include <utility>

namespace rkv {
namespace {

constexpr std::string_view kUtf8Mark = "\xef\xbb\xbf";
constexpr std::string_view kUtf16LittleMark = "\xff\xfe";
constexpr std::string_view kUtf16BigMark = "\xfe\xff";
constexpr std::string_view kGzipMark = "\x1f\x8b";
constexpr std::string_view kZstdMark = "\x28\xb5\x2f\xfd";

// `bytes` is the text after its byte order mark.
Result<std::string> from_utf16(std::string_view bytes, bool is_big_endian) {
  if (bytes.size() % 2 != 0) return Status::invalid("the UTF-16 text has half a character");
  std::u16string units;
  units.reserve(bytes.size() / 2);
  for (std::size_t i = 0; i < bytes.size(); i += 2) {
    const auto first = static_cast<unsigned char>(bytes[i]);
    const auto second = static_cast<unsigned char>(bytes[i + 1]);
    units += static_cast<char16_t>(is_big_endian ? first << 8 | second : second << 8 | first);
  }
  try {
    return boost::locale::conv::utf_to_utf<char>(units, boost::locale::conv::stop);
  } catch (const boost::locale::conv::conversion_error&) {
    return Status::invalid("the UTF-16 text is damaged");
  }
}

}  // namespace

Result<std::string> to_utf8(std::string bytes) {
  const std::string_view all = bytes;
  if (all.starts_with(kGzipMark) || all.starts_with(kZstdMark)) {
    return Status::invalid("the file is compressed; unpack it first");
  }
  if (all.starts_with(kUtf16LittleMark)) return from_utf16(all.substr(2), false);
  if (all.starts_with(kUtf16BigMark)) return from_utf16(all.substr(2), true);
  if (all.contains('\0')) {
    return Status::invalid("the file has NUL bytes, so it is no text; save it as UTF-8");
  }
  if (all.starts_with(kUtf8Mark)) bytes.erase(0, kUtf8Mark.size());
  return bytes;
}

Status check_not_utf32(std::string_view beginning) {
  if (!std::ranges::contains(kUtf32Marks, beginning.substr(0, kUtf32Marks[0].size()))) return {};
  return Status::invalid("this is UTF-32: save it as UTF-8");
}

Result<std::string> to_plain_text(std::string bytes) {
  if (Status known = check_not_utf32(bytes); !known.ok()) return known;
  Result<std::string> text = to_utf8(std::move(bytes));
  if (!text.ok()) return text;
  const std::string_view all = text.value();
  const std::string_view first_line = all.substr(0, all.find('\n'));
  const bool returns_end_lines =
      first_line.find_first_not_of('\r', first_line.find('\r')) != std::string_view::npos;
  std::string plain;
  plain.reserve(all.size());
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (all.substr(i, 2) != "\r\n") plain += returns_end_lines && all[i] == '\r' ? '\n' : all[i];
  }
  return plain;
}

std::string in_lower_case(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return lower;
}

}  // namespace rkv
