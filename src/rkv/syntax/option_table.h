#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "rkv/syntax/words.h"

namespace rkv::cli {

enum class OptionId {
  kServers,
  kReplicas,
  kOutput,
  kTransport,
  kTimeout,
  kConsistency,
  kMaxStaleness,
  kHistory,
  kCa,
  kCert,
  kKey,
  kHelp,
  kVersion,
  kStateHash,
  kWrite,
  kIfAbsent,
  kIfVersion,
  kIfValue,
  kPrev,
  kTtl,
  kLease,
  kAt,
  kFromRevision,
  kInitial,
  kCount,
  kKeep,
  kPrefix,
  kFrom,
  kTo,
  kLimit,
  kKeysOnly,
  kCountOnly,
  kReverse,
  kNull,
  kResume,
  kAll,
  kFormat,
  kHeader,
  kSkipHidden,
  kComments,
  kIgnoreHash,
  kReplace,
  kOffline,
  kNoWait,
  kLost,
  kInit,
  kTimed,
  kReadsPercent,
  kValueSize,
  kKeys,
  kInFlight,
  kConnections,
  kRate,
  kDuration,
  kOperations,
  kKeyPrefix,
  kPlot,
};

// An option of rkv: its names, where it may be used, and its help.
struct OptionSpec {
  OptionId id;
  std::string_view name;      // as the help names it: "N", "FILE", "tcp|udp"; empty: the option has
                              // no value
  char letter;                // of its short form; NUL: it has none
  std::string_view value;     // as the help names it: "N", "FILE", "tcp|udp"; empty: it takes none
  std::string_view variable;  // environment variable that is used if the option is not given;
                              // empty: none
  std::string_view commands;  // the commands that have it, separated by blanks; empty: all
  bool in_shell;              // whether a line of the shell may have it
  std::string_view help;      // its effect
};

const std::vector<OptionSpec>& option_table();
const OptionSpec& option_spec(OptionId id);

// The option that a word such as -w, -wjson, --output or --output=json names; none if there is no
// such option.
const OptionSpec* find_option(std::string_view word);

// Whether the command has the option.
bool has_option(const OptionSpec& spec, std::string_view command);

// An option as it was given.
struct GivenOption {
  OptionId id;
  std::string shown;  // as it was written: "-w", "--output"
  std::string value;
};

struct SplitWords {
  std::vector<GivenOption> options;  // each at most once
  std::vector<Word> rest;            // the command and its arguments
  std::size_t after_dashes = 0;      // this many of them follow "--"
};

// Takes the options out of the words, up to "--". A value follows "=" or is the next word; the
// value of a short option may also follow its letter. Literal words, a lone "-", and words that
// begin like a negative number are not options. Options cannot be abbreviated, so that a new option
// never makes an old command ambiguous. A wrong option is kInvalid with a reason for the user.
// -0 is an option of ls only, and a number elsewhere. `command`: that of the words, if they lack
// it.
Result<SplitWords> split_options(std::vector<Word> words, std::string_view command = {});

}  // namespace rkv::cli
