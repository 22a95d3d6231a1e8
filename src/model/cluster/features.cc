#include "model/cluster/features.h"

#include <array>
#include <limits>
#include <string_view>

namespace rkv {
namespace {

// By the number of the bit.
constexpr std::array<std::string_view, 21> kFeatureNames = {
    "features", "state-changes", "watch",     "leases", "access",     "report", "large",
    "recent",   "trace",         "lease-ttl", "notes",  "restore",    "counts", "undo",
    "lineage",  "many-ttls",     "replaced",  "room",   "host-names", "steps",  "versions"};
static_assert(kOwnFeatures >> kFeatureNames.size() == 0, "each feature has a name");

}  // namespace

std::string names_of_features(Features features) {
  std::string text;
  for (std::size_t bit = 0; bit < std::numeric_limits<Features>::digits; ++bit) {
    if ((features >> bit & 1) == 0) continue;
    if (!text.empty()) text += ", ";
    text +=
        bit < kFeatureNames.size() ? std::string(kFeatureNames[bit]) : "bit " + std::to_string(bit);
  }
  return text.empty() ? "none" : text;
}

}  // namespace rkv
