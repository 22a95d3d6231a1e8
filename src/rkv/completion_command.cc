#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "client/core/client.h"
#include "client/recipes/listing.h"
#include "rkv/handlers.h"
#include "rkv/io/output.h"
#include "rkv/syntax/completion.h"
#include "rkv/syntax/shell_quoting.h"
#include "rkv/syntax/words.h"

namespace rkv::cli {
namespace {

constexpr Duration kAskingTime = milliseconds(500);  // for each request
constexpr std::uint64_t kKeysShown = 200;

struct Script {
  std::string_view shell;
  std::string_view text;
};

constexpr std::array kScripts = {
    // Bash replaces only $2: the text behind an open quote, a blank, a = or a :.
    Script{"bash", R"(# Completion of rkv for bash.
_rkv() {
  local line=${COMP_LINE:0:COMP_POINT} found
  if ! found=$("${1/#\~/$HOME}" completion -- bash-words "$line" "$2" 2>/dev/null); then
    if [[ $2 == @* ]]; then
      compopt -o filenames
      mapfile -t COMPREPLY < <(compgen -P @ -f -- "${2#@}")
    else
      compopt -o default
    fi
    return
  fi
  [[ -z $found ]] || mapfile -t COMPREPLY <<<"$found"
}
complete -F _rkv rkv
)"},
    Script{"zsh", R"(#compdef rkv
# Completion of rkv for zsh.
_rkv() {
  local found
  local -a shown names
  if ! found=$(${(Q)~words[1]} completion words \
      "${(j: :)words[1,CURRENT-1]} $QIPREFIX$PREFIX" 2>/dev/null); then
    compset -P @
    _files
    return
  fi
  [[ -n $found ]] || return 1
  shown=("${(@f)found}")
  names=("${(@)shown%%$'\t'*}")
  shown=("${(@)shown/$'\t'/  -- }")
  compadd -l -d shown -a names
}
if [[ $funcstack[1] == _rkv ]]; then
  _rkv "$@"
else
  compdef _rkv rkv
fi
)"},
    Script{"fish", R"(# Completion of rkv for fish.
function __rkv_complete
    set -l program (commandline -opc)[1]
    set -l typed (commandline -ct)
    if not $program completion words (commandline -cp | string collect) 2>/dev/null
        if string match -q '@*' -- $typed
            printf '@%s\n' (__fish_complete_path (string sub -s 2 -- $typed))
        else
            __fish_complete_path $typed
        end
    end
end
complete -c rkv -f -a '(__rkv_complete)'
)"},
};

// The keys that begin with the prefix. If there are too many to show, the last key is added, so
// that the shell finds the right common beginning.
std::vector<std::string> keys_with(const std::string& prefix, client::Client& client) {
  client::ListingOptions listing_options;
  listing_options.keys_only = true;
  listing_options.limit = kKeysShown;
  listing_options.call.timeout = kAskingTime;
  listing_options.call.consistency = client::Consistency::kEventual;
  std::vector<std::string> keys;
  for (const bool is_reverse : {false, true}) {
    listing_options.reverse = is_reverse;
    client::Listing listing(client, client::Range::of_prefix(prefix), listing_options);
    while (listing.next()) keys.push_back(listing.entry().key);
    if (keys.size() < kKeysShown) return keys;
    listing_options.limit = 1;
  }
  return keys;
}

std::vector<Choices::Word> key_choices(const std::vector<std::string>& words) {
  std::vector<const char*> arguments = {"rkv"};
  for (const std::string& word : words) arguments.push_back(word.c_str());
  const Result<Options> typed = parse_options(static_cast<int>(arguments.size()), arguments.data());
  if (!typed.ok()) return {};
  Options options = typed.value();
  options.recording_file.reset();
  Session session(std::move(options));
  const Result<client::Client*> client = session.client();
  if (!client.ok()) return {};
  std::vector<Choices::Word> keys;
  for (std::string& key : keys_with(words.back(), *client.value())) {
    // Other keys cannot be typed, or would be taken for options.
    const bool fits =
        is_text(key) && key.find_first_of("\t\n") == key.npos && !key.starts_with('-');
    if (fits) keys.push_back({std::move(key), ""});
  }
  return keys;
}

// Nothing if a file name is expected.
std::optional<std::vector<Choices::Word>> choices_at_end(std::string_view line) {
  std::vector<std::string> words;
  // The added character makes sure that there is a last word, even if it is empty.
  for (Word& word : split_roughly(std::string(line) + '.')) {
    const char* const home = std::getenv("HOME");
    if (word.text.starts_with("~/") && home != nullptr) word.text.replace(0, 1, home);
    words.push_back(std::move(word.text));
  }
  words.back().pop_back();
  words.erase(words.begin());  // the program
  if (words.empty()) return std::nullopt;
  Choices choices = choices_for({words.begin(), words.end() - 1}, words.back(), false);
  if (choices.kind == Choices::Kind::kFiles) return std::nullopt;
  return choices.kind == Choices::Kind::kKeys ? key_choices(words) : std::move(choices.words);
}

ExitStatus print_words(std::string_view line) {
  const std::optional<std::vector<Choices::Word>> words = choices_at_end(line);
  if (!words) return kExitNotFound;
  for (const Choices::Word& word : *words) {
    write_output(fmt::format("{}{}{}\n", word.text, word.about.empty() ? "" : "\t", word.about));
  }
  return kExitOk;
}

ExitStatus print_bash_words(std::string_view line, std::string_view replaced) {
  const std::optional<std::vector<Choices::Word>> words = choices_at_end(line);
  if (!words) return kExitNotFound;
  if (!line.ends_with(replaced)) return kExitOk;
  line.remove_suffix(replaced.size());
  for (const Choices::Word& word : *words) {
    if (const auto insertion = bash_insertion(line, word.text)) write_output(*insertion + "\n");
  }
  return kExitOk;
}

}  // namespace

ExitStatus run_completion(const Options& options, Session&) {
  const std::vector<std::string>& arguments = options.arguments;
  if (arguments.size() == 2 && arguments[0] == "words") return print_words(arguments[1]);
  if (arguments.size() == 3 && arguments[0] == "bash-words") {
    return print_bash_words(arguments[1], arguments[2]);
  }
  const auto* const script = std::ranges::find_if(
      kScripts, [&](const Script& each) { return each.shell == arguments[0]; });
  if (script == kScripts.end() || arguments.size() > 1) {
    return report("completion", Status::invalid("there are scripts for bash, zsh and fish"));
  }
  write_output(script->text);
  return kExitOk;
}

}  // namespace rkv::cli
