#include "os/config/options_text.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <system_error>
#include <utility>

#include "base/bytes.h"
#include "base/plain_text.h"

namespace rkv::config {
namespace {

// Text that was copied from a web page or a letter may have no-break spaces and curved quotes.
constexpr std::array<std::string_view, 7> kBlanks = {
    " ", "\t", "\r", "\v", "\f", "\u00a0", "\u202f",
};
constexpr std::array<std::pair<std::string_view, std::string_view>, 5> kQuotes = {{
    {"\"", "\""},
    {"'", "'"},
    {"\u201c", "\u201d"},
    {"\u201e", "\u201c"},
    {"\u2018", "\u2019"},
}};

bool drop_blank(std::string_view& text, bool at_end) {
  for (const std::string_view blank : kBlanks) {
    if (at_end ? text.ends_with(blank) : text.starts_with(blank)) {
      at_end ? text.remove_suffix(blank.size()) : text.remove_prefix(blank.size());
      return true;
    }
  }
  return false;
}

std::string_view trimmed(std::string_view text) {
  while (drop_blank(text, false)) {
  }
  while (drop_blank(text, true)) {
  }
  return text;
}

bool begins_comment(std::string_view text) {
  return text.starts_with('#') || text.starts_with(';');
}

std::string_view without_comment(std::string_view text) {
  text = text.substr(0, text.find('#'));
  for (std::size_t i = text.find(';'); i != std::string_view::npos; i = text.find(';', i + 1)) {
    std::string_view before = text.substr(0, i);
    if (before.empty() || drop_blank(before, true)) return before;
  }
  return text;
}

// A text that begins with a quote.
struct Quoted {
  std::string_view inside;
  std::optional<std::string_view> behind;  // the text after the closing quote; none: that quote is
                                           // missing
};

std::optional<Quoted> quoted(std::string_view text) {
  for (const auto& [open, close] : kQuotes) {
    if (!text.starts_with(open)) continue;
    text.remove_prefix(open.size());
    const std::size_t end = text.find(close);
    if (end == std::string_view::npos) return Quoted{text, std::nullopt};
    return Quoted{text.substr(0, end), trimmed(text.substr(end + close.size()))};
  }
  return std::nullopt;
}

std::string option_named(std::string_view key) {
  std::string name = in_lower_case(key);
  std::ranges::replace(name, '_', '-');
  return name;
}

Result<ConfigLine> parse_line(std::string_view text) {
  if (text.starts_with('[')) {
    return Status::invalid("there are no sections in this file; leave out " + printable(text));
  }
  const std::size_t equals = text.find('=');
  if (equals == std::string_view::npos || without_comment(text).size() < equals) {
    return Status::invalid("there is no = in it; a line is key = value: " + printable(text));
  }
  ConfigLine line;
  line.key = option_named(trimmed(text.substr(0, equals)));
  text = trimmed(text.substr(equals + 1));
  line.written = trimmed(without_comment(text));
  line.value = line.written;
  if (const std::optional<Quoted> value = quoted(text)) {
    if (!value->behind) return Status::invalid("the closing quote is missing: " + printable(text));
    if (!value->behind->empty() && !begins_comment(*value->behind)) {
      return Status::invalid("there is text behind the closing quote: " + printable(text));
    }
    line.value = value->inside;
  }
  return line;
}

bool exists(const std::string& path) {
  std::error_code error;
  return std::filesystem::exists(path, error);
}

}  // namespace

Result<std::vector<ConfigLine>> parse_config(std::string_view bytes, const std::string& file_name) {
  const Result<std::string> plain = to_plain_text(std::string(bytes));
  if (!plain.ok()) return Status::invalid(file_name + ": " + plain.status().reason());
  std::string_view rest = plain.value();
  std::vector<ConfigLine> lines;
  for (std::size_t number = 1; !rest.empty(); ++number) {
    const std::string_view all = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(all.size() + 1, rest.size()));
    const std::string_view text = trimmed(all);
    if (text.empty() || begins_comment(text)) continue;
    Result<ConfigLine> line = parse_line(text);
    if (!line.ok()) {
      return Status::invalid(file_name + ":" + std::to_string(number) + ": " +
                             line.status().reason());
    }
    line.value().number = number;
    lines.push_back(std::move(line).value());
  }
  return lines;
}

std::string without_quotes(std::string_view value) {
  const std::optional<Quoted> inside = quoted(value);
  return std::string(inside && inside->behind && inside->behind->empty() ? inside->inside : value);
}

Result<std::string> path_meant(const std::string& written, const std::string& value) {
  std::string path = value;
  for (const std::string_view home : {"~", "$HOME", "${HOME}"}) {
    if (value != home && !value.starts_with(std::string(home) + "/")) continue;
    const char* const directory = std::getenv("HOME");
    if (directory != nullptr) path = directory + value.substr(home.size());
  }
  if (exists(written) && !exists(path)) return written;
  if (path.starts_with('~') || path.starts_with('$')) {
    return Status::invalid(path + ": write the path in full; nothing replaces its first part here");
  }
  return path;
}

}  // namespace rkv::config
