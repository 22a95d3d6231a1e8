// CSV files. Input: a byte for --header and --comments, then as check_load_format() takes it.

#include "load_target.h"

namespace rkv::fuzz {
namespace {

std::string csv_field(const std::string& text) {
  std::string field = "\"";
  for (const char c : text) field.append(c == '"' ? 2 : 1, c);
  return field + '"';
}

std::string csv_record(const std::string& key, const std::string& value) {
  return csv_field(key) + ',' + csv_field(value) + "\r\n";
}

void run_load_csv(std::string_view input) {
  Taker taker(input);
  const unsigned options = taker.take_byte();
  cli::LoadRules rules = rules_of(cli::LoadFormat::kCsv);
  if ((options & 1) != 0) rules.header = (options & 2) != 0;
  rules.comments = (options & 4) != 0;
  check_load_format(taker.rest(), rules, rules.header == false ? csv_record : nullptr);
}

}  // namespace
}  // namespace rkv::fuzz

RKV_FUZZ_TARGET(load_csv, rkv::fuzz::run_load_csv)
