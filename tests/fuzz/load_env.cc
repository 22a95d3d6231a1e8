// .env files. Input: as check_load_format() takes it.

#include "load_target.h"

namespace rkv::fuzz {
namespace {

std::string env_record(const std::string& key, const std::string& value) {
  std::string record = "export " + key + "=\"";
  for (const char c : value) {
    if (c == '"' || c == '\\' || c == '\r') record += '\\';
    record += c == '\r' ? 'r' : c;
  }
  return record + "\"\n";
}

void run_load_env(std::string_view input) {
  check_load_format(input, rules_of(cli::LoadFormat::kEnv), env_record);
}

}  // namespace
}  // namespace rkv::fuzz

RKV_FUZZ_TARGET(load_env, rkv::fuzz::run_load_env)
