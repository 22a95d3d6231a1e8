#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace rkv::cli {

// Text for the user's shell, which must take it as data. words.h is about the shell of rkv.

// One word of a proposed command. Bytes that a terminal does not show are written as $'\xNN'.
std::string shell_word(std::string_view text);

// What bash must insert at the end of `head`, the beginning of a command line, so that its last
// word becomes `word`. A quote that is open in `head` is left for readline to close. Nothing if the
// last word is not the beginning of `word`, or if `head` has syntax that changes how bash quotes.
std::optional<std::string> bash_insertion(std::string_view head, std::string_view word);

}  // namespace rkv::cli
