#include "rkv/bulk/load_text_form.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include "base/bytes.h"
#include "base/counted.h"
#include "base/plain_text.h"
#include "rkv/syntax/words.h"

namespace rkv::cli {
namespace {

bool is_header_word(std::string_view text, std::string_view word) {
  text = without_blanks(text);
  return text.size() == word.size() && in_lower_case(text) == word;
}

// Names of columns that are seldom data: above keys, and above values.
constexpr auto kKeyTitles =
    std::to_array<std::string_view>({"key", "keys", "setting", "parameter", "property", "variable",
                                     "option", "field", "attribute", "id"});
constexpr auto kValueTitles =
    std::to_array<std::string_view>({"value", "values", "val", "wert", "valeur", "valor"});
// Names of columns that may as well be data.
constexpr auto kOtherTitles = std::to_array<std::string_view>(
    {"name",  "code",   "description", "label",    "title",   "text", "data",  "content",
     "email", "mail",   "address",     "url",      "country", "city", "count", "amount",
     "price", "number", "translation", "username", "k",       "v"});

bool is_title(std::string_view text, std::span<const std::string_view> titles) {
  return std::ranges::any_of(
      titles, [text](std::string_view title) { return is_header_word(text, title); });
}

// The last word counts, as in "Country Name" and "user_id".
bool ends_with_title(std::string_view text) {
  text = without_blanks(text);
  text.remove_prefix(text.find_last_of(" _") + 1);
  return is_title(text, kKeyTitles) || is_title(text, kValueTitles) || is_title(text, kOtherTitles);
}

bool is_capitalized_phrase(std::string_view text) {
  text = without_blanks(text);
  return !text.empty() && text.front() >= 'A' && text.front() <= 'Z' &&
         in_lower_case(text).find_first_not_of("abcdefghijklmnopqrstuvwxyz _") == text.npos;
}

}  // namespace

std::string_view without_indent(std::string_view text) {
  return text.substr(std::min(text.find_first_not_of(kBlanks), text.size()));
}

std::string_view without_blanks(std::string_view text) {
  text = without_indent(text);
  return text.substr(0, text.find_last_not_of(kBlanks) + 1);
}

bool is_assignment(std::string_view line) {
  constexpr std::string_view kExport = "export";
  line = without_indent(line);
  if (line.starts_with(kExport) && line.find_first_of(kBlanks) == kExport.size()) {
    line = without_indent(line.substr(kExport.size()));
  }
  const std::size_t end = line.find_first_of(" \t=,;");
  return end != 0 && end != line.npos && without_indent(line.substr(end)).starts_with('=');
}

bool names_keys(std::string_view word) {
  return is_header_word(word, "key") || is_header_word(word, "name");
}

bool names_values(std::string_view word) { return is_header_word(word, "value"); }

bool looks_like_header(std::string_view key, std::string_view value) {
  return is_title(value, kValueTitles) || (ends_with_title(key) && ends_with_title(value)) ||
         (is_title(key, kKeyTitles) && is_capitalized_phrase(key) && is_capitalized_phrase(value));
}

bool has_foreign_syntax(std::string_view key) {
  // A key may be an address, such as //host/path, or end as "c++" does.
  return key.starts_with(';') || (key.starts_with("//") && key.find('/', 2) == key.npos) ||
         (key.ends_with('+') && !key.ends_with("++"));
}

bool has_other_encoding(std::string_view text) {
  const auto is_ascii = [](char c) { return static_cast<unsigned char>(c) < 0x80; };
  for (auto rest = text.begin(); rest != text.end();) {
    const auto first = std::find_if_not(rest, text.end(), is_ascii);
    rest = std::find_if(first, text.end(), is_ascii);
    if (!is_text(std::string_view(first, rest))) return true;
  }
  return false;
}

std::optional<std::string> without_get_escapes(std::string_view text) {
  std::string bytes;
  while (true) {
    const std::size_t backslash = text.find('\\');
    bytes += text.substr(0, backslash);
    if (backslash == text.npos) return bytes;
    text.remove_prefix(backslash + 1);
    if (text.starts_with('\\')) {
      bytes += '\\';
      text.remove_prefix(1);
      continue;
    }
    if (!text.starts_with('x') || text.size() < 3) return std::nullopt;
    const std::optional<std::string> byte = from_hex(text.substr(1, 2));
    if (!byte) return std::nullopt;
    bytes += *byte;
    text.remove_prefix(3);
  }
}

void Remark::tell(const LoadSink& sink) const {
  if (count_ == 0) return;
  sink.note(
      fmt::format("{} {}; the first is line {}", counted(count_, "line"), what_, first_line_));
}

void EncodingRemarks::look_at(std::string_view key, std::string_view value, std::uint64_t line) {
  if (has_other_encoding(key) || has_other_encoding(value)) other_bytes_.add(line);
  if (key.starts_with("\xef\xbb\xbf")) marks_.add(line);
}

void EncodingRemarks::tell(const LoadSink& sink) const {
  other_bytes_.tell(sink);
  marks_.tell(sink);
}

void TextForm::take(std::string_view bytes) {
  while (!bytes.empty() && goes_on()) {
    const std::string_view part = bytes.substr(0, bytes.find('\n'));
    if (part.contains('\0')) {
      return refuse("a NUL byte: this is a binary file, or UTF-16 without a byte order mark");
    }
    const bool ends_line = part.size() < bytes.size();
    record_size_ += part.size() + (ends_line ? 1 : 0);
    if (record_size_ > kLineSizeMax) {
      return refuse(fmt::format("more than {} bytes for one key, which is the limit{}",
                                kLineSizeMax, is_open_ ? "; is a quote not closed?" : ""),
                    StatusCode::kOverLimit);
    }
    line_ += part;
    if (!ends_line) return;
    end_line();
    bytes.remove_prefix(part.size() + 1);
  }
}

void TextForm::finish() {
  if (goes_on() && !line_.empty()) end_line();
  if (goes_on()) take_end(is_open_);
  if (goes_on()) encoding_.tell(sink_);
}

void TextForm::end_line() {
  is_open_ = take_line(line_);
  line_.clear();
  ++lines_;
  if (is_open_) return;
  record_line_ = lines_ + 1;
  record_size_ = 0;
}

std::optional<std::string_view> TextForm::without_return(std::string_view line) {
  if (line.ends_with('\r')) line.remove_suffix(1);
  if (!line.contains('\r')) return line;
  refuse("a CR within the line: save the file with LF or CRLF");
  return std::nullopt;
}

void TextForm::put(std::string key, std::string value) {
  if (key.empty()) return refuse("the key is empty, it needs at least 1 byte");
  sink_.put(std::move(key), std::move(value));
}

void TextForm::refuse(std::string_view why, StatusCode code) {
  if (std::exchange(is_refused_, true)) return;
  sink_.fail({}, {code, fmt::format("line {}: {}", record_line_, why)});
}

}  // namespace rkv::cli
