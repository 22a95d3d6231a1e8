// Plain JSON, and that of Consul, etcd and rkv get. Input: a byte for --format, then as
// check_load_format() takes it.

#include <array>

#include "load_target.h"

namespace rkv::fuzz {
namespace {

void run_load_json(std::string_view input) {
  constexpr std::array kJsonFormats = {cli::LoadFormat::kJson, cli::LoadFormat::kConsul,
                                       cli::LoadFormat::kEtcd};
  Taker taker(input);
  const cli::LoadRules rules = rules_of(kJsonFormats[taker.take_byte() % kJsonFormats.size()]);
  check_load_format(taker.rest(), rules);
}

}  // namespace
}  // namespace rkv::fuzz

RKV_FUZZ_TARGET(load_json, rkv::fuzz::run_load_json)
