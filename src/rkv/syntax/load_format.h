#pragma once

#include <array>
#include <string_view>
#include <utility>

namespace rkv::cli {

// What --format says about the file of a load. docs/load.txt describes each format.
enum class LoadFormat { kNotGiven, kTsv, kCsv, kEnv, kProperties, kJson, kGet, kConsul, kEtcd };

constexpr std::array<std::pair<std::string_view, LoadFormat>, 8> kLoadFormats = {{
    {"tsv", LoadFormat::kTsv},
    {"csv", LoadFormat::kCsv},
    {"env", LoadFormat::kEnv},
    {"properties", LoadFormat::kProperties},
    {"json", LoadFormat::kJson},
    {"get", LoadFormat::kGet},
    {"consul", LoadFormat::kConsul},
    {"etcd", LoadFormat::kEtcd},
}};

}  // namespace rkv::cli
