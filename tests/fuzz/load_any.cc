// Files without --format: the choice of the form, and dumps as load reads them. Input: a byte for
// the name of the file and the options, a byte for the size of the pieces, then the file.

#include <array>

#include "load_target.h"

namespace rkv::fuzz {
namespace {

void run_load_any(std::string_view input) {
  constexpr std::array kFileNames = {"f", "f.csv", ".env", "f.json.gz", "f.properties"};
  Taker taker(input);
  const unsigned options = taker.take_byte();
  const std::size_t piece = 1 + std::size_t{taker.take_byte()};
  cli::LoadRules rules;
  rules.comments = (options & 0x40) != 0;
  rules.ignore_hash = (options & 0x80) != 0;
  load_text(kFileNames[(options & 0x3f) % kFileNames.size()], taker.rest(), rules, piece);
}

}  // namespace
}  // namespace rkv::fuzz

RKV_FUZZ_TARGET(load_any, rkv::fuzz::run_load_any)
