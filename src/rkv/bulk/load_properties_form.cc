#include <algorithm>
#include <optional>
#include <utility>

#include "base/bytes.h"
#include "base/plain_text.h"
#include "rkv/bulk/load_form.h"
#include "rkv/bulk/load_text_form.h"

namespace rkv::cli {
namespace {

// Takes all \uXXXX from the front of the text, because a character may need two. Returns UTF-8.
std::optional<std::string> take_unicode_escapes(std::string_view* text) {
  constexpr std::size_t kEscapeSize = 6;
  std::string units;
  for (; text->starts_with("\\u"); text->remove_prefix(kEscapeSize)) {
    const std::optional<std::string> unit = from_hex(text->substr(2, 4));
    if (!unit || text->size() < kEscapeSize) return std::nullopt;
    units += *unit;
  }
  Result<std::string> characters = take_characters("UTF-16BE", units, true);
  if (!characters.ok()) return std::nullopt;
  return std::move(characters).value();
}

// Takes the text up to the first of `ends` that is not escaped. Nothing if an escape is wrong.
std::optional<std::string> take_property_text(std::string_view* text, std::string_view ends) {
  constexpr std::string_view kEscaped = "nrtf";
  constexpr std::string_view kMeant = "\n\r\t\f";
  std::string taken;
  while (!text->empty() && !ends.contains(text->front())) {
    if (text->starts_with("\\u")) {
      const std::optional<std::string> characters = take_unicode_escapes(text);
      if (!characters) return std::nullopt;
      taken += *characters;
      continue;
    }
    const bool is_escape = text->front() == '\\' && text->size() > 1;
    if (is_escape) text->remove_prefix(1);
    const std::size_t escape = is_escape ? kEscaped.find(text->front()) : kEscaped.npos;
    taken += escape == kEscaped.npos ? text->front() : kMeant[escape];
    text->remove_prefix(1);
  }
  return taken;
}

class PropertiesForm : public TextForm {
 public:
  explicit PropertiesForm(const LoadSink& sink) : TextForm(sink) {}

 private:
  bool take_line(std::string_view whole) override {
    const std::optional<std::string_view> indented = without_return(whole);
    if (!indented) return false;
    const std::string_view line = without_indent(*indented);
    if (entry_.empty() && line.find_first_of("#!") == 0) return false;
    const std::size_t backslashes = line.size() - (line.find_last_not_of('\\') + 1);
    const bool continues = backslashes % 2 == 1;
    entry_ += line.substr(0, line.size() - (continues ? 1 : 0));
    if (!continues) end_entry();
    return continues;
  }

  void take_end(bool) override {
    end_entry();
    if (!goes_on()) return;
    lone_keys_.tell(sink());
    quotes_.tell(sink());
    dialects_.tell(sink());
  }

  void end_entry() {
    const std::string entry = std::exchange(entry_, {});
    if (entry.empty()) return;
    std::string_view rest = entry;
    std::optional<std::string> key = take_property_text(&rest, "=: \t");
    rest = without_indent(rest);
    if (rest.empty() && !entry.ends_with('\t')) remark(lone_keys_);
    const bool is_export = key == "export" && is_assignment(rest) && is_assignment(entry);
    const bool is_section = !rest.empty() && entry.starts_with('[') && entry.ends_with(']') &&
                            entry.find_first_of("=:") == entry.npos;
    if (is_export || is_section || rest.starts_with(":=") || rest.starts_with("+=") ||
        has_foreign_syntax(key.value_or(""))) {
      remark(dialects_);
    }
    if (rest.find_first_of("=:") == 0) rest = without_indent(rest.substr(1));
    if (rest.find_first_of("\"'") == 0) remark(quotes_);
    std::optional<std::string> value = take_property_text(&rest, "");
    if (!key || !value) return refuse("\\u needs the four hexadecimal digits of a character");
    check_encoding(*key, *value);
    put(*std::move(key), *std::move(value));
  }

  std::string entry_;  // its lines so far, joined
  Remark quotes_{"with a quote before the value, which is stored with it unless --format is env"};
  Remark dialects_{
      "with syntax of another format (export, [section], ;, //, += or :=), which is stored as "
      "data"};
  Remark lone_keys_{"with a key alone, which gets an empty value"};
};

}  // namespace

std::unique_ptr<LoadForm> load_properties_form(const LoadSink& sink) {
  return std::make_unique<PropertiesForm>(sink);
}

}  // namespace rkv::cli
