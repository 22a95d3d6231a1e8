#include "base/plain_text.h"

#include <fmt/format.h>
#include <iconv.h>

#include <cerrno>
#include <cstddef>
#include <string_view>
#include <utility>

namespace rkv {
namespace {

constexpr std::string_view kGzipMark = "\x1f\x8b";
constexpr std::string_view kZstdMark = "\x28\xb5\x2f\xfd";

}  // namespace

// These encodings have no state between characters, so each call may have its own converter.
Result<std::string> take_characters(const char* encoding, std::string& bytes, bool is_end) {
  auto* const converter = iconv_open("UTF-8", encoding);
  if (converter == reinterpret_cast<iconv_t>(-1))
    return Status::invalid(fmt::format("iconv cannot convert {} here: save it as UTF-8", encoding));
  std::string text(bytes.size() * 2, '\0');
  char* from = bytes.data();
  char* to = text.data();
  std::size_t left = bytes.size();
  std::size_t room = text.size();
  const bool is_corrupt = iconv(converter, &from, &left, &to, &room) != 0 && errno != EINVAL;
  iconv_close(converter);
  if (is_corrupt) return Status::invalid(fmt::format("the {} text is corrupt", encoding));
  if (is_end && left != 0)
    return Status::invalid(fmt::format("the {} text ends within a character", encoding));
  bytes.erase(0, bytes.size() - left);
  text.resize(text.size() - room);
  return text;
}

Result<std::string> to_utf8(std::string bytes) {
  const std::string_view all = bytes;
  if (all.starts_with(kGzipMark) || all.starts_with(kZstdMark)) {
    return Status::invalid("the file is compressed; unpack it first");
  }
  for (const auto& [mark, name] : kMarkedEncodings) {
    if (all.starts_with(mark)) return take_characters(name, bytes.erase(0, mark.size()), true);
  }
  if (all.contains('\0')) {
    return Status::invalid("the file has NUL bytes, so it is no text; save it as UTF-8");
  }
  if (all.starts_with(kUtf8Mark)) bytes.erase(0, kUtf8Mark.size());
  return bytes;
}

Result<std::string> to_plain_text(std::string bytes) {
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

std::string in_upper_case(std::string_view text) {
  std::string upper(text);
  for (char& c : upper) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  return upper;
}

}  // namespace rkv
