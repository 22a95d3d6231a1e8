#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/limits.h"
#include "base/status.h"

namespace rkv::cli {

// Bytes of a line: enough for a put of the longest key and value with every byte as \xNN, and some
// more.
constexpr std::size_t kLineSizeMax = 4 * (kLargeBounds.key_size + kLargeBounds.value_size) + 4096;

// What stands between words.
constexpr std::string_view kBlanks = " \t";

// A word of a line of the shell.
struct Word {
  std::string text;      // any bytes
  bool literal = false;  // it begins with a quote or an escape: never an option
  bool operator==(const Word&) const = default;
};

// Splits a line at blanks and tabs. Text between quotes may also have newlines. Between '...' every
// byte stands for itself. Between "..." and outside of quotes, \xNN is the byte with that number,
// and \\ \" \' and a backslash before a blank stand for their second character. Quotes may begin
// and end within a word. So rkv can read back what it prints for bytes that are not text. If the
// first word would begin with #, the line is a comment and has no words.
//
// kInvalid for a quote that is not closed, and for any other use of a backslash.
Result<std::vector<Word>> split_words(std::string_view line);

// The quote that is still open at the end of a line, so that the next line belongs to the same
// word; NUL if none is open. `open`: the quote that is open at the beginning of the line.
char open_quote(std::string_view line, char open);

// Splits a line that split_words() refuses, as well as possible: quotes and backslashes only keep
// blanks in a word, and a quote that is still open ends with the line.
std::vector<Word> split_roughly(std::string_view line);

}  // namespace rkv::cli
