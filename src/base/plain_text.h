#pragma once

#include <array>
#include <string>
#include <string_view>

#include "base/status.h"

namespace rkv {

constexpr std::string_view kUtf8Mark = "\xef\xbb\xbf";

// The byte order marks of the encodings that need a conversion, with iconv's names. The first mark
// begins as the third one does.
struct MarkedEncoding {
  std::string_view mark;
  const char* name;
};
constexpr std::array<MarkedEncoding, 4> kMarkedEncodings = {{{{"\xff\xfe\0\0", 4}, "UTF-32LE"},
                                                             {{"\0\0\xfe\xff", 4}, "UTF-32BE"},
                                                             {"\xff\xfe", "UTF-16LE"},
                                                             {"\xfe\xff", "UTF-16BE"}}};

// Takes the whole characters off the front of `bytes`, and returns them as UTF-8. kInvalid if the
// bytes are not of that encoding, or if `is_end` and a part of a character is left.
Result<std::string> take_characters(const char* encoding, std::string& bytes, bool is_end);

// Converts text files from editors, Windows and spreadsheets to the text that rkv reads. Not for
// files whose bytes are the user's data, such as a value given by @FILE.

// Returns UTF-8 without a byte order mark. Converts the encoding that a mark names. All other text
// stays byte for byte, even if it is not UTF-8. Fails with kInvalid for gzip and zstd data, for
// corrupt text behind a mark, and for NUL bytes without one. The reason does not name the file.
Result<std::string> to_utf8(std::string bytes);

// The same, and also replaces "\r\n" by "\n". If the first line ends with "\r" alone, so may all.
Result<std::string> to_plain_text(std::string bytes);

// Only the letters of ASCII change.
std::string in_lower_case(std::string_view text);
std::string in_upper_case(std::string_view text);

}  // namespace rkv
