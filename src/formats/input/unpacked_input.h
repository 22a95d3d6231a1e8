#pragma once

#include <memory>
#include <string_view>

#include "formats/input/input_file.h"

namespace rkv::input {

// The first bytes of gzip and zstd data.
constexpr std::string_view kGzipMark = "\x1f\x8b";
constexpr std::string_view kZstdMark = "\x28\xb5\x2f\xfd";
// zstd data may also begin with a frame to skip, as pzstd writes it. The low four bits of the
// first byte may be any.
constexpr std::string_view kZstdSkippableMark = "\x50\x2a\x4d\x18";

// The unpacked content of such data, which may have several parts. `packed` must outlive it.
// Reading fails as kInvalid, with the name of the input, if the data is damaged or cut off. It
// fails as kOverLimit if zstd would fill more than 256 MiB of memory.
std::unique_ptr<Input> unpack_gzip(Input& packed);
std::unique_ptr<Input> unpack_zstd(Input& packed);

}  // namespace rkv::input
