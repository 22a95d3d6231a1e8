// The lines that rkv get prints. Input: as check_load_format() takes it.

#include "base/bytes.h"
#include "load_target.h"

namespace rkv::fuzz {
namespace {

std::string get_record(const std::string& key, const std::string& value) {
  return printable(key, SIZE_MAX) + '\t' + printable(value, SIZE_MAX) + '\n';
}

void run_load_get(std::string_view input) {
  check_load_format(input, rules_of(cli::LoadFormat::kGet), get_record);
}

}  // namespace
}  // namespace rkv::fuzz

RKV_FUZZ_TARGET(load_get, rkv::fuzz::run_load_get)
