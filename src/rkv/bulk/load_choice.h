#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

#include "base/status.h"
#include "rkv/bulk/load_form.h"

namespace rkv::cli {

// Chooses the form of a file by --format, its name and its first lines. docs/load.txt has the
// order.

// No more bytes of a file than these take part in the choice.
constexpr std::size_t kLoadBeginningMax = 16 * 1024;

// kExport is JSON with the fields of a known program. kJson may also be a plain object.
enum class LoadChoice { kLines, kDump, kExport, kJson, kCsv, kEnv, kProperties, kGet };

// `beginning`: the unpacked text so far; `is_all` if the file ends there. Returns nothing if the
// choice needs more text, which is never so for all of a file or for kLoadBeginningMax bytes.
// kInvalid, with the name of the form, for a file that load does not read or would have to guess.
Result<std::optional<LoadChoice>> choose_load_form(std::string_view name,
                                                   std::string_view beginning, bool is_all,
                                                   const LoadRules& rules);

}  // namespace rkv::cli
