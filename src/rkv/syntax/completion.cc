#include "rkv/syntax/completion.h"

#include <algorithm>
#include <utility>

#include "base/plain_text.h"
#include "rkv/syntax/command_table.h"
#include "rkv/syntax/option_table.h"
#include "rkv/syntax/words.h"

namespace rkv::cli {
namespace {

bool is_lower(char c) { return c >= 'a' && c <= 'z'; }
bool is_upper(char c) { return c >= 'A' && c <= 'Z'; }

std::vector<std::string> blank_separated(std::string_view line) {
  std::vector<std::string> words;
  while (true) {
    line.remove_prefix(std::min(line.find_first_not_of(kBlanks), line.size()));
    if (line.empty()) return words;
    const std::size_t end = std::min(line.find_first_of(kBlanks), line.size());
    words.emplace_back(line.substr(0, end));
    line.remove_prefix(end);
  }
}

void add_commands(std::vector<Choices::Word>& words, bool in_shell) {
  for (const CommandSpec& command : command_table()) {
    if (find_command(command.name, in_shell) != &command) continue;
    words.push_back({std::string(command.name), command.summary});
    // Other aliases are short forms, or the habits of other programs.
    if (command.aliases == "backup") words.push_back({"backup", command.summary});
  }
}

// The completions for `form`, which is written as in the help: "KEY", "[PREFIX]", "tcp|udp",
// "VALUE|-|@FILE".
Choices choices_of(std::string_view form, const std::string& typed, bool in_shell) {
  Choices choices;
  while (!form.empty()) {
    const std::size_t end = std::min(form.find_first_of("[]|."), form.size());
    const std::string_view part = form.substr(0, end);
    form.remove_prefix(std::min(end + 1, form.size()));
    if (part.empty()) continue;
    if (part == "KEY" || part == "PREFIX") {
      choices.kind = Choices::Kind::kKeys;
    } else if (part == "FILE" || (part == "@FILE" && typed.starts_with('@'))) {
      choices.kind = Choices::Kind::kFiles;
    } else if (part == "COMMAND") {
      add_commands(choices.words, in_shell);
    } else if (is_lower(part.front())) {
      choices.words.push_back({std::string(part), ""});
    }
  }
  return choices;
}

// The command among the words, and the number of its arguments so far.
struct Typed {
  std::string command;  // empty: none yet
  std::size_t arguments = 0;
  const OptionSpec* option = nullptr;  // the option whose value comes next
  bool is_in_program = false;          // the words are no longer those of rkv
};

Typed look_at(const std::vector<std::string>& words, bool in_shell) {
  Typed typed;
  for (const std::string& word : words) {
    if (std::exchange(typed.option, nullptr) != nullptr) continue;
    const OptionSpec* const option = find_option(word, typed.command);
    if (option != nullptr) {
      const bool has_value = word.starts_with("--") ? word.contains('=') : word.size() > 2;
      if (!option->value.empty() && !has_value) typed.option = option;
    } else if (typed.command.empty() || typed.command == "trace") {
      typed.command = to_command_name(word, in_shell);
    } else if (begins_program(typed.command, typed.arguments)) {
      typed.is_in_program = true;
    } else {
      ++typed.arguments;
    }
  }
  return typed;
}

Choices choices_of(const OptionSpec& option, const std::string& typed, bool in_shell) {
  const bool is_bound = option.name == "prefix" || option.name == "from" || option.name == "to";
  return choices_of(is_bound ? "KEY" : option.value, typed, in_shell);
}

Choices option_names(const std::string& command, bool in_shell) {
  Choices choices;
  for (const OptionSpec& option : option_table()) {
    const bool fits = command.empty() ? option.commands.empty() : has_option(option, command);
    if (!fits || (in_shell && !option.in_shell)) continue;
    choices.words.push_back({"--" + std::string(option.name), option.help});
  }
  return choices;
}

Choices all_choices(const std::vector<std::string>& before, const std::string& part,
                    bool in_shell) {
  const Typed typed = look_at(before, in_shell);
  if (typed.is_in_program) return {};
  if (typed.option != nullptr) return choices_of(*typed.option, part, in_shell);
  const std::size_t equals = part.find('=');
  if (part.starts_with("--") && equals != part.npos) {
    const OptionSpec* const option = find_option(part, typed.command);
    Choices choices;
    if (option != nullptr) choices = choices_of(*option, part.substr(equals + 1), in_shell);
    // Files and keys would need the option's name in front of each: only a shell can add that.
    if (choices.kind != Choices::Kind::kWords) return {};
    for (Choices::Word& word : choices.words) word.text.insert(0, part, 0, equals + 1);
    return choices;
  }
  if (part.starts_with('-')) return option_names(typed.command, in_shell);
  if (typed.command.empty()) return choices_of("COMMAND", part, in_shell);
  const CommandSpec* const command = find_command(typed.command, in_shell);
  if (command == nullptr) return {};
  std::string_view form;
  std::size_t index = 0;
  for_each_word(command->arguments, [&](std::string_view each) {
    if (index++ <= typed.arguments && !form.ends_with("...")) form = each;
  });
  if (index <= typed.arguments && !form.ends_with("...")) return {};
  return choices_of(form, part, in_shell);
}

}  // namespace

Choices choices_for(const std::vector<std::string>& before, const std::string& typed,
                    bool in_shell) {
  Choices choices = all_choices(before, typed, in_shell);
  std::string begun = typed;
  begun = in_lower_case(begun);
  std::erase_if(choices.words,
                [&](const Choices::Word& word) { return !word.text.starts_with(begun); });
  std::ranges::sort(choices.words, [](const auto& a, const auto& b) { return a.text < b.text; });
  return choices;
}

Completion complete(std::string_view line) {
  std::vector<std::string> words = blank_separated(line);
  std::string part;
  if (!words.empty() && !kBlanks.contains(line.back())) {
    part = std::move(words.back());
    words.pop_back();
  }
  Completion completion;
  std::vector<std::string>& found = completion.candidates;
  for (Choices::Word& word : choices_for(words, part, true).words) {
    found.push_back(std::move(word.text));
  }
  if (found.empty()) return completion;
  std::size_t common = found[0].size();
  for (const std::string& name : found) {
    const auto [end, other] =
        std::mismatch(found[0].begin(), found[0].end(), name.begin(), name.end());
    common = std::min(common, static_cast<std::size_t>(end - found[0].begin()));
  }
  completion.inserted = found[0].substr(part.size(), common - part.size());
  if (!part.empty() && is_upper(part.back())) {
    completion.inserted = in_upper_case(completion.inserted);
  }
  if (found.size() == 1) {
    completion.inserted += ' ';
    found.clear();
  }
  return completion;
}

}  // namespace rkv::cli
