#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "rkv/bulk/load_form.h"
#include "rkv/bulk/load_text_form.h"
#include "rkv/syntax/words.h"

namespace rkv::cli {
namespace {

// Whether the text begins with something that a shell would replace: $NAME, ${NAME} or $(COMMAND).
bool begins_with_variable(std::string_view text) {
  if (text.size() < 2 || text[0] != '$') return false;
  const char c = text[1];
  return c == '{' || c == '(' || c == '_' || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z');
}

// Whether a shell would join the next line to this value. A path of Windows may end the same way.
bool seems_continued(std::string_view value) {
  if (!value.ends_with('\\') || value.ends_with(":\\")) return false;
  return value.ends_with(" \\") || value.ends_with("\t\\") || value.find('\\') == value.size() - 1;
}

// Whether a value without quotes has what a shell, dotenv or an INI file takes for syntax.
bool has_dialect_syntax(std::string_view value) {
  constexpr std::array<std::string_view, 7> kSigns = {"\\ ", "\\\"",      "\\'",     "\\#",
                                                      " ; ", "; export ", ";export "};
  return value.starts_with('`') || std::ranges::count(value, '`') > 1 || value.starts_with("$'") ||
         value.starts_with("$\"") || std::ranges::any_of(kSigns, [value](std::string_view sign) {
           return value.contains(sign);
         });
}

class EnvForm : public TextForm {
 public:
  explicit EnvForm(const LoadSink& sink) : TextForm(sink) {}

 private:
  bool take_line(std::string_view whole) override {
    const std::optional<std::string_view> line = without_return(whole);
    if (!line) return false;
    if (quote_ == '\0') {
      begin_entry(without_indent(*line));
    } else {
      value_ += '\n';
      take_quoted(*line);
    }
    return quote_ != '\0';
  }

  void take_end(bool is_open) override {
    if (is_open) return refuse(fmt::format("a quote is not closed: {}", quote_));
    for (const Remark* each : {&variables_, &comments_, &keys_, &dialects_, &continued_}) {
      each->tell(sink());
    }
  }

  void begin_entry(std::string_view line) {
    constexpr std::string_view kExport = "export";
    if (line.empty() || line.starts_with('#')) return;
    const std::size_t equals = line.find('=');
    if (equals == line.npos) return refuse("no = between a key and a value");
    std::string_view key = without_blanks(line.substr(0, equals));
    if (key.starts_with(kExport) && key.find_first_of(kBlanks) == kExport.size()) {
      key = without_indent(key.substr(kExport.size()));
    }
    if (key.find_first_of(" \t\"'") != key.npos) return refuse("the key has a blank or a quote");
    if (has_foreign_syntax(key) || key.ends_with(':') || key.ends_with('?')) remark(keys_);
    key_ = key;
    const std::string_view rest = line.substr(equals + 1);
    const std::string_view value = without_indent(rest);
    if (!value.starts_with('"') && !value.starts_with('\'')) return take_bare(rest);
    quote_ = value.front();
    take_quoted(value.substr(1));
  }

  void take_bare(std::string_view text) {
    const std::size_t comment = std::min(text.find(" #"), text.find("\t#"));
    value_ = without_blanks(text.substr(0, comment));
    // Programs differ about "COLOR= #fff".
    if (value_.empty() && comment != text.npos) remark(comments_);
    is_continued_ = seems_continued(value_);
    if (!is_continued_ && has_dialect_syntax(value_)) remark(dialects_);
    for (std::size_t i = 0; i < value_.size(); ++i) {
      has_variable_ |= begins_with_variable(std::string_view(value_).substr(i));
    }
    end_entry();
  }

  void take_quoted(std::string_view text) {
    constexpr std::string_view kEscaped = "nrt\"\\$`";
    constexpr std::string_view kMeant = "\n\r\t\"\\$`";
    for (; !text.empty() && text.front() != quote_; text.remove_prefix(1)) {
      const bool may_escape = quote_ == '"' && text.size() > 1 && text.front() == '\\';
      const std::size_t escape = may_escape ? kEscaped.find(text[1]) : kEscaped.npos;
      has_variable_ |= quote_ == '"' && begins_with_variable(text);
      is_continued_ |= quote_ == '"' && text == "\\";
      value_ += escape == kEscaped.npos ? text.front() : kMeant[escape];
      if (escape != kEscaped.npos) text.remove_prefix(1);
    }
    if (text.empty()) return;
    quote_ = '\0';
    const std::string_view rest = without_indent(text.substr(1));
    if (!rest.empty() && !rest.starts_with('#')) {
      return refuse("text follows the quote that closes the value");
    }
    end_entry();
  }

  void end_entry() {
    if (std::exchange(has_variable_, false)) remark(variables_);
    if (std::exchange(is_continued_, false)) remark(continued_);
    check_encoding(key_, value_);
    put(std::exchange(key_, {}), std::exchange(value_, {}));
  }

  std::string key_;
  std::string value_;
  char quote_ = '\0';  // the one that is open
  bool has_variable_ = false;
  bool is_continued_ = false;  // a line of the value ends with a backslash
  Remark keys_{
      "with ; or // before the key, or with +=, := or ?=, which is stored as a part of the key"};
  Remark dialects_{
      "with backticks, an escape or other syntax of a shell outside of quotes, which is stored as "
      "it is written"};
  Remark continued_{"with a backslash at the end, which is stored and does not continue the line"};
  Remark variables_{"with a $variable, which is stored as it is written"};
  Remark comments_{"with only a # comment after the =, so the value is empty"};
};

}  // namespace

std::unique_ptr<LoadForm> load_env_form(const LoadSink& sink) {
  return std::make_unique<EnvForm>(sink);
}

}  // namespace rkv::cli
