#pragma once

#include <algorithm>
#include <cstddef>
#include <span>
#include <string>
#include <string_view>

namespace rkv::cli {

enum class Place { kEverywhere, kCommandLine, kShell };

// A command of rkv: its arguments, where it may be used, and its help. Its options are those of
// option_table() that have its name. rkv/handlers.h names the function that runs it.
struct CommandSpec {
  Place place;
  std::string_view name;
  std::string_view aliases;    // separated by blanks
  std::string_view arguments;  // as the help names them: "KEY VALUE|-|@FILE"
  std::size_t arguments_min;
  std::size_t arguments_max;
  bool takes_input;           // the last argument may be "-": standard input
  std::string_view summary;   // a few words, in lower case
  std::string_view details;   // lines of 80 columns at most; the man page does not reflow those
                              // that begin with a blank
  std::string_view examples;  // lines
};

// All commands, in the order of the help.
std::span<const CommandSpec> command_table();

// The command with this name or alias, in upper or lower case. None if there is no such command in
// that place.
const CommandSpec* find_command(std::string_view given, bool in_shell);

// The name of a command that was given by name or alias; if there is none, the given text in lower
// case.
std::string to_command_name(std::string_view given, bool in_shell);

// The command whose name or alias is most similar to the typed word; none if none is similar.
const CommandSpec* nearest_command(std::string_view typed, bool in_shell);

// Whether the argument with this index, from 0, names a program. The words behind it are that
// program's, even without "--".
constexpr bool begins_program(std::string_view command, std::size_t index) {
  return command == "lock" && index == 1;
}

// "put KEY VALUE|-|@FILE"
std::string usage_of(const CommandSpec& command);

// Calls `use` with each of the words, which are separated by blanks.
template <typename Use>
void for_each_word(std::string_view words, Use use) {
  while (!words.empty()) {
    const std::size_t end = std::min(words.find(' '), words.size());
    if (end > 0) use(words.substr(0, end));
    words.remove_prefix(std::min(end + 1, words.size()));
  }
}

}  // namespace rkv::cli
