#include "rkv/syntax/shell_quoting.h"

#include "base/bytes.h"
#include "rkv/syntax/words.h"

namespace rkv::cli {
namespace {

// No shell gives these a meaning, but zsh does to a = at the beginning of a word.
constexpr std::string_view kPlainInShells =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./:,=@%+";

// The quote of bash that is open at the end; NUL if none is. Nothing behind $'...', a command
// substitution or half an escape: other rules hold there.
std::optional<char> open_bash_quote(std::string_view line) {
  char quote = '\0';
  for (std::size_t i = 0; i < line.size(); ++i) {
    const char c = line[i];
    const std::string_view two = line.substr(i, 2);
    if (quote != '\0' && c == quote) {
      quote = '\0';
    } else if (quote == '\'') {
      continue;
    } else if (two == "\\" || c == '`' || two == "$(" || two == "$[" || two == "$'") {
      return std::nullopt;
    } else if (c == '\\') {
      ++i;
    } else if (quote == '\0' && (c == '\'' || c == '"')) {
      quote = c;
    }
  }
  return quote;
}

std::string escaped_in(char quote, char c) {
  if (quote == '\'') return c == '\'' ? "'\\''" : std::string(1, c);
  // Between double quotes, a backslash before ! would stay in the word.
  if (quote == '"' && c == '!') return R"("\!")";
  const bool is_special = quote == '"'
                              ? std::string_view("\\\"$`").contains(c)
                              : static_cast<unsigned char>(c) < 0x80 && !kPlainInShells.contains(c);
  return is_special ? std::string{'\\', c} : std::string(1, c);
}

}  // namespace

std::string shell_word(std::string_view text) {
  const bool is_plain = text.find_first_not_of(kPlainInShells) == std::string_view::npos;
  if (is_plain && !text.empty() && text.front() != '=') return std::string(text);
  std::string word;
  if (is_text(text) && text.find_first_of("\t\n") == std::string_view::npos) {
    for (const char c : text) word += escaped_in('\'', c);
    return "'" + word + "'";
  }
  for (const char c : text) {
    const bool is_kept = kPlainInShells.contains(c);
    word += is_kept ? std::string(1, c) : "\\x" + to_hex({&c, 1});
  }
  return "$'" + word + "'";
}

std::optional<std::string> bash_insertion(std::string_view head, std::string_view word) {
  const std::optional<char> quote = open_bash_quote(head);
  if (!quote) return std::nullopt;
  // The added character makes sure that there is a last word, even if it is empty.
  std::string begun = split_roughly(std::string(head) + '.').back().text;
  begun.pop_back();
  if (!word.starts_with(begun)) return std::nullopt;
  std::string insertion;
  for (const char c : word.substr(begun.size())) insertion += escaped_in(*quote, c);
  // A $ at the end of `head` would begin an expansion with the inserted text.
  if (*quote != '\'' && head.ends_with('$') && !head.ends_with("\\$")) return std::nullopt;
  if (*quote == '\0') return insertion;
  // Readline takes a quote at either end for the one that opens or closes the word.
  if (insertion.ends_with(*quote)) insertion += *quote;
  if (insertion.starts_with(*quote) && head.ends_with(*quote)) insertion.insert(0, 1, *quote);
  return insertion;
}

}  // namespace rkv::cli
