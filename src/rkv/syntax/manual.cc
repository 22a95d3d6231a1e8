#include "rkv/syntax/manual.h"

#include <fmt/format.h>

#include <string_view>
#include <vector>

#include "rkv/syntax/help.h"

namespace rkv::cli {
namespace {

std::string escaped(std::string_view text) {
  std::string result;
  for (const char c : text) {
    if (c == '\\') {
      result += "\\e";
    } else if (c == '-') {
      result += "\\-";
    } else {
      result += c;
    }
  }
  // At the beginning of a line these characters would start a request.
  return result.starts_with('.') || result.starts_with('\'') ? "\\&" + result : result;
}

// Fills the lines, except those that begin with a blank.
std::string paragraphs(std::string_view text) {
  std::string result;
  bool is_filled = true;
  while (!text.empty()) {
    const std::size_t end = text.find('\n');
    const std::string_view line = text.substr(0, end);
    text.remove_prefix(end + 1);
    if (line.starts_with(' ') == is_filled) {
      result += is_filled ? ".PP\n.nf\n" : ".fi\n.PP\n";
      is_filled = !is_filled;
    }
    result += line.empty() ? ".PP\n" : escaped(line) + "\n";
  }
  return is_filled ? result : result + ".fi\n";
}

std::string entries_of(const std::vector<const OptionSpec*>& options) {
  std::string text;
  for (const OptionSpec* const option : options) {
    text += fmt::format(".TP\n\\fB{}\\fR\n{}", escaped(form_of(*option)), escaped(option->help));
    if (!option->variable.empty()) text += fmt::format(" [{}]", option->variable);
    text += "\n";
  }
  return text;
}

}  // namespace

std::string manual_sections() {
  std::string text = ".SH COMMANDS\n";
  for (const CommandSpec& command : command_table()) {
    if (command.place == Place::kShell) continue;
    text +=
        fmt::format(".SS {}\n{}\n{}{}", escaped(usage_of(command)), escaped(sentence_of(command)),
                    paragraphs(command.details), entries_of(options_of(command)));
    if (!command.examples.empty()) {
      text += fmt::format(".PP\n.nf\n{}.fi\n", paragraphs(command.examples));
    }
  }
  return text + ".SH OPTIONS\n" + entries_of(common_options());
}

}  // namespace rkv::cli
