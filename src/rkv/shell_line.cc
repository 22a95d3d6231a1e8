#include "rkv/shell_line.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "rkv/syntax/command_table.h"
#include "rkv/syntax/option_table.h"
#include "rkv/syntax/words.h"

namespace rkv::cli {
namespace {

constexpr std::string_view kHowToQuote = "quote an argument that begins with -, or put it after --";

}  // namespace

Result<Options> parse_shell_line(std::string_view line, const CommonOptions& shell_options) {
  Result<std::vector<Word>> words = split_words(line);
  if (!words.ok()) return words.status();
  Options options;
  static_cast<CommonOptions&>(options) = shell_options;
  if (words.value().empty()) return options;
  Result<SplitWords> split = split_options(std::move(words).value());
  if (!split.ok()) {
    return Status::invalid(fmt::format("{}; {}", split.status().reason(), kHowToQuote));
  }
  for (const GivenOption& given : split.value().options) {
    if (given.spec->in_shell) continue;
    return Status::invalid(
        fmt::format("{} is for the shell as a whole, not for one line of it", given.shown));
  }
  if (Status status = apply_options(std::move(split.value().options), &options); !status.ok()) {
    return status;
  }
  std::vector<Word>& rest = split.value().rest;
  if (rest.empty() && !options.help) return Status::invalid("a command is missing");
  if (rest.empty()) {
    options.command = "help";
    return options;
  }
  options.literal_value = rest.back().literal;
  for (Word& word : rest) options.arguments.push_back(std::move(word.text));
  options.command = std::move(options.arguments.front());
  options.arguments.erase(options.arguments.begin());
  return options;
}

bool begins_transaction(std::string_view line) {
  std::vector<std::string> arguments;  // with the command first
  std::vector<std::string> doubtful;   // words that may be the value of the option before them
  bool follows_option = false;
  for (Word& word : split_roughly(line)) {
    const bool is_stray_quote = word.literal && word.text.empty();
    const bool is_input = !word.literal && word.text == "-";
    if (is_stray_quote || is_input) continue;
    const bool is_option = !word.literal && word.text.front() == '-';
    const bool is_trace = arguments.empty() && to_command_name(word.text, true) == "trace";
    if (!is_option && !is_trace)
      (follows_option ? doubtful : arguments).push_back(std::move(word.text));
    follows_option = is_option && !word.text.contains('=');
  }
  const auto is_txn = [](const std::string& word) { return to_command_name(word, true) == "txn"; };
  if (arguments.empty()) return std::ranges::any_of(doubtful, is_txn);
  return arguments.size() == 1 && is_txn(arguments.front());
}

}  // namespace rkv::cli
