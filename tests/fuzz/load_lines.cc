// Lines KEY<TAB>VALUE. Input: a byte for --comments, then as check_load_format() takes it.

#include "load_target.h"

namespace rkv::fuzz {
namespace {

void run_load_lines(std::string_view input) {
  Taker taker(input);
  cli::LoadRules rules = rules_of(cli::LoadFormat::kTsv);
  rules.comments = taker.take_byte() % 2 != 0;
  check_load_format(taker.rest(), rules);
}

}  // namespace
}  // namespace rkv::fuzz

RKV_FUZZ_TARGET(load_lines, rkv::fuzz::run_load_lines)
