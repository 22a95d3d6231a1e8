#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "base/time.h"
#include "model/kv/lease.h"
#include "rkv/syntax/words.h"

namespace rkv::cli {

struct GivenOption;
struct Options;

// An option of rkv: its names, where it may be used, its effect on Options, and its help.
struct OptionSpec {
  std::string_view name;      // of its long form, without the dashes
  char letter;                // of its short form; NUL: it has none
  std::string_view value;     // as the help names it: "N", "FILE", "tcp|udp"; empty: it takes none
  std::string_view variable;  // environment variable that is used if the option is not given;
                              // empty: none
  std::string_view commands;  // the commands that have it, separated by blanks; empty: all
  bool in_shell;              // whether a line of the shell may have it
  // Sets the option's field. kInvalid with a reason for the user if the value is wrong.
  Status (*take)(const GivenOption& given, Options* options);
  std::string_view help;
  bool may_repeat = false;
};

// All options, in the order of the help. They exist until the program ends.
std::span<const OptionSpec> option_table();

// The option with this name, which must be in the table. Words of users go to find_option().
const OptionSpec& option_spec(std::string_view name);

// The option that a word such as -w, -wjson, --output or --output=json names; none if there is no
// such option. Of two options with one name, it prefers that of `command`.
const OptionSpec* find_option(std::string_view word, std::string_view command = {});

// Whether the command has the option.
bool has_option(const OptionSpec& spec, std::string_view command);

// An option as it was given.
struct GivenOption {
  const OptionSpec* spec;  // never null
  std::string shown;       // as it was written: "-w", "--output", "RKV_OUTPUT"
  std::string value;

  // `name` must be in the table: "output".
  bool is(std::string_view name) const { return spec == &option_spec(name); }
};

// Whether one of the options has this name, which must be in the table.
bool is_given(const std::vector<GivenOption>& given, std::string_view name);

// These read an option or an argument, which the reason calls `name`.
Result<Duration> parse_ttl(std::string_view name, const std::string& text);
Result<kv::LeaseId> parse_lease(std::string_view name, const std::string& text);

struct SplitWords {
  std::vector<GivenOption> options;  // each at most once, unless it may repeat
  std::vector<Word> rest;            // the command and its arguments
  std::size_t after_dashes = 0;      // this many of them follow "--"
};

// Takes the options out of the words, up to "--". A value follows "=" or is the next word; the
// value of a short option may also follow its letter. Literal words, a lone "-", and words that
// begin like a negative number are not options. Options cannot be abbreviated, so that a new option
// never makes an old command ambiguous. A wrong option is kInvalid with a reason for the user.
// -0 is an option of ls only, and a number elsewhere. `command`: that of the words, if they lack
// it. The options of lock also end at the first word of its COMMAND.
Result<SplitWords> split_options(std::vector<Word> words, std::string_view command = {});

}  // namespace rkv::cli
