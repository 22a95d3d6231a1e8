#pragma once

#include <string>
#include <string_view>

#include "base/status.h"

namespace rkv::cli {

// kQuickZstd takes less time than kZstd, and packs less tightly.
enum class Packing { kNone, kGzip, kZstd, kQuickZstd };

// By the ending: .gz or .zst.
Packing packing_of_name(std::string_view path);

// Whether the ending is that of a packed file which rkv does not write, such as .xz.
bool promises_other_packing(std::string_view path);

// One whole member of gzip, or frame of zstd. Several of them in a row are a valid file.
Result<std::string> pack(Packing packing, std::string_view bytes);

}  // namespace rkv::cli
