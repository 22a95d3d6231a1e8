#include "rkv/syntax/help.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

namespace rkv::cli {
namespace {

constexpr std::size_t kLineWidth = 80;
constexpr std::size_t kCommandWidth = 26;
constexpr std::size_t kOptionWidthMax = 24;

// The general help has no line for these commands, so that it fits a screen.
constexpr auto kOnlyNamed = std::to_array<std::string_view>(
    {"append", "purge", "limit", "replicas", "whoami", "bench", "completion", "version"});

constexpr std::string_view kExitStatuses =
    R"(Exit status: 0 ok, 1 no such key or a condition does not hold, 2 wrong usage,
3 not available and nothing happened, 4 outcome unknown, 5 denied, 6 over a
limit, 7 another error, 8 done at some replicas only.
)";

// Formats `text` behind `head` in lines of kLineWidth. `head` has a column of at least `width`
// characters.
std::string in_two_columns(std::string head, std::size_t width, std::string_view text) {
  std::string lines;
  std::string line = std::move(head);
  if (line.size() + 2 > width) {
    lines = line + "\n";
    line.clear();
  }
  line.resize(width, ' ');
  bool is_first = true;
  for_each_word(text, [&](std::string_view word) {
    if (!is_first && line.size() + 1 + word.size() > kLineWidth) {
      lines += line + "\n";
      line.assign(width, ' ');
      is_first = true;
    }
    if (!std::exchange(is_first, false)) line += ' ';
    line += word;
  });
  return lines + line + "\n";
}

std::string list_of(const std::vector<const OptionSpec*>& options) {
  std::size_t width = 0;
  for (const OptionSpec* const option : options) {
    const std::size_t needed = form_of(*option).size() + 4;  // two blanks on each side
    if (needed <= kOptionWidthMax) width = std::max(width, needed);
  }
  std::string text;
  for (const OptionSpec* const option : options) {
    text += in_two_columns("  " + form_of(*option), width, option->help);
  }
  return text;
}

bool is_common(const OptionSpec& option) {
  return option.commands.empty() || !option.variable.empty();
}

// The common options of TLS, or the others.
std::string list_of_common(bool of_tls) {
  std::vector<const OptionSpec*> options = common_options();
  std::erase_if(options, [of_tls](const OptionSpec* option) {
    return option->variable.starts_with("RKV_TLS_") != of_tls;
  });
  return list_of(options);
}

std::string tls_help() {
  return "With --ca, rkv calls over TLS only. The server's certificate must name the host\n"
         "by which rkv calls it. The files are PEM. The variables RKV_TLS_CA, RKV_TLS_CERT\n"
         "and RKV_TLS_KEY name them too.\n\n" +
         list_of_common(true) +
         "\nThe exit status is 5 if TLS fails, or if the access rules refuse a call.\n"
         "'rkv whoami' shows the rights of this client. docs/security.txt has the rest.\n";
}

std::string options_help(bool in_shell) {
  return fmt::format(
      "Options may stand before or after the command; -- ends them. An option that is\n"
      "not given is taken from its variable: --max-staleness from RKV_MAX_STALENESS.\n{}"
      "  --ca, --cert, --key  for TLS: see 'help tls'\n\n{}{}",
      list_of_common(false), kExitStatuses,
      in_shell ? "A line of the shell cannot have those for servers, transport, TLS and history.\n"
               : "");
}

}  // namespace

std::string general_help(bool in_shell) {
  std::string text =
      in_shell ? "" : "Usage: rkv [-s HOST[:PORT],... | -f FILE] [options] COMMAND [arguments]\n";
  for (const CommandSpec& command : command_table()) {
    if (find_command(command.name, in_shell) == nullptr) continue;
    const bool is_only_named =
        command.name == "help" || std::ranges::contains(kOnlyNamed, command.name);
    if (!in_shell && is_only_named) continue;
    std::string usage = usage_of(command);
    // One line for each command: its own help has all arguments.
    if (usage.size() + 2 > kCommandWidth) usage = fmt::format("{} ...", command.name);
    text += in_two_columns("  " + usage, kCommandWidth + 2, command.summary);
  }
  if (in_shell) {
    return text + "See 'help COMMAND' and 'help options'. 'help shell' has the syntax of a line.\n";
  }
  return text + fmt::format("Also: {}.\nSee 'rkv help COMMAND' and 'rkv help options'.\n",
                            fmt::join(kOnlyNamed, ", "));
}

std::string topic_help(std::string_view topic, bool in_shell) {
  if (topic == "options") return options_help(in_shell);
  if (topic == "tls") return tls_help();
  const CommandSpec* command = find_command(topic, in_shell);
  if (command == nullptr) command = find_command(topic, !in_shell);
  if (command == nullptr) return {};
  const std::string_view program = in_shell ? "" : "rkv ";
  std::string text = fmt::format("Usage: {}{}\n\n{}\n{}", program, usage_of(*command),
                                 sentence_of(*command), command->details);
  const std::vector<const OptionSpec*> options = options_of(*command);
  if (!options.empty()) {
    text +=
        fmt::format("\nOptions, besides those of '{}help options':\n{}", program, list_of(options));
  }
  if (!command->examples.empty()) text += "\nExamples:\n";
  for (std::string_view rest = command->examples; !rest.empty();) {
    const std::size_t end = rest.find('\n') + 1;
    text += fmt::format("  {}", rest.substr(0, end));
    rest.remove_prefix(end);
  }
  return text;
}

std::vector<const OptionSpec*> options_of(const CommandSpec& command) {
  std::vector<const OptionSpec*> options;
  for (const OptionSpec& option : option_table()) {
    if (!is_common(option) && has_option(option, command.name)) options.push_back(&option);
  }
  return options;
}

std::vector<const OptionSpec*> common_options() {
  std::vector<const OptionSpec*> options;
  for (const OptionSpec& option : option_table()) {
    if (is_common(option)) options.push_back(&option);
  }
  return options;
}

std::string sentence_of(const CommandSpec& command) {
  return fmt::format("{}{}.", static_cast<char>(command.summary.front() - 'a' + 'A'),
                     command.summary.substr(1));
}

std::string form_of(const OptionSpec& option) {
  return fmt::format("{}--{}{}{}", option.letter == '\0' ? "" : fmt::format("-{}, ", option.letter),
                     option.name, option.value.empty() ? "" : " ", option.value);
}

}  // namespace rkv::cli
