// .properties files. Input: as check_load_format() takes it.

#include "load_target.h"

namespace rkv::fuzz {
namespace {

void run_load_properties(std::string_view input) {
  check_load_format(input, rules_of(cli::LoadFormat::kProperties));
}

}  // namespace
}  // namespace rkv::fuzz

RKV_FUZZ_TARGET(load_properties, rkv::fuzz::run_load_properties)
