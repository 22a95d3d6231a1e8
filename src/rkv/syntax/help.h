#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "rkv/syntax/command_table.h"
#include "rkv/syntax/option_table.h"

namespace rkv::cli {

// The text of `help`, on the command line or in the shell: one line for every command.
std::string general_help(bool in_shell);

// The text of `help TOPIC`, where TOPIC is a command, "tls" or "options": the options that several
// commands have. Empty if there is no such topic.
std::string topic_help(std::string_view topic, bool in_shell);

// The options that are explained with the command, and those that `help options` explains.
std::vector<const OptionSpec*> options_of(const CommandSpec& command);
std::vector<const OptionSpec*> common_options();

// "Set a key to a value."
std::string sentence_of(const CommandSpec& command);

// "-w, --output simple|table|json"
std::string form_of(const OptionSpec& option);

}  // namespace rkv::cli
