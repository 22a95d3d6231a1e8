#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace rkv::cli {

// The possible completions of a word.
struct Choices {
  enum class Kind { kWords, kFiles, kKeys };
  struct Word {
    std::string text;
    std::string_view about;  // a few words; may be empty
  };

  Kind kind = Kind::kWords;
  std::vector<Word> words;  // of kWords: those that begin with the typed text
};

// `before`: the words before the typed one, including the command. Commands may be in upper or
// lower case.
Choices choices_for(const std::vector<std::string>& before, const std::string& typed,
                    bool in_shell);

// The effect of the tab key on a line of the shell of rkv.
struct Completion {
  std::string inserted;                 // at the cursor; may be empty
  std::vector<std::string> candidates;  // the possible names, if there are several
};

// Completes the last word of the line up to the cursor, if it is a command, an option or one of the
// values that rkv knows. A command that was begun in upper case is completed in upper case.
Completion complete(std::string_view line);

}  // namespace rkv::cli
