#pragma once

#include <array>
#include <string>
#include <string_view>

#include "base/status.h"

namespace rkv {

// The byte order marks of UTF-32. The first one begins as that of UTF-16 does.
constexpr std::array<std::string_view, 2> kUtf32Marks = {
    {{"\xff\xfe\0\0", 4}, {"\0\0\xfe\xff", 4}}};
// kInvalid if a file begins with one of them.
Status check_not_utf32(std::string_view beginning);

// Converts text files from editors, Windows and spreadsheets to the text that rkv reads. Not for
// files whose bytes are the user's data, such as a value given by @FILE.

// Returns UTF-8 without a byte order mark. Converts UTF-16 if it has its mark. All other text stays
// byte for byte, even if it is not UTF-8. Fails with kInvalid for gzip and zstd data, for damaged
// UTF-16, and for text with NUL bytes, such as UTF-16 without a mark. The reason does not name the
// file.
Result<std::string> to_utf8(std::string bytes);

// The same, and also replaces "\r\n" by "\n". If the first line ends with "\r" alone, so may all.
Result<std::string> to_plain_text(std::string bytes);

// Only the letters of ASCII change.
std::string in_lower_case(std::string_view text);

}  // namespace rkv
