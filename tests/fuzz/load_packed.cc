// gzip, zstd, byte order marks and UTF-16, through input::TextInput. Input: a byte for the size of
// the pieces, then the file. If all of it can be read, its pieces must not matter.

#include <optional>

#include "formats/input/text_input.h"
#include "load_target.h"
#include "rkv/syntax/files.h"

namespace rkv::fuzz {
namespace {

std::optional<std::string> unpacked_text(std::string_view bytes, std::size_t piece) {
  constexpr std::size_t kUnpackedMax = 256 * 1024;
  PiecesInput input("file", bytes, piece);
  input::TextInput text(input);
  Result<std::string> all = cli::read_all(text, kUnpackedMax);
  if (all.ok()) return std::move(all).value();
  RKV_CHECK(all.status().reason().starts_with("file"), "a reason names the file");
  return std::nullopt;
}

void run_load_packed(std::string_view input) {
  Taker taker(input);
  const std::size_t piece = 1 + std::size_t{taker.take_byte()};
  const std::optional<std::string> whole = unpacked_text(taker.rest(), SIZE_MAX);
  const std::optional<std::string> cut = unpacked_text(taker.rest(), piece);
  // zstd checks less of a frame that it gets at once.
  RKV_CHECK(!whole || !cut || whole == cut, "the pieces do not matter");
}

}  // namespace
}  // namespace rkv::fuzz

RKV_FUZZ_TARGET(load_packed, rkv::fuzz::run_load_packed)
