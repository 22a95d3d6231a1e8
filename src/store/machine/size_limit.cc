#include "store/machine/size_limit.h"

#include <algorithm>
#include <memory>
#include <string>

#include "base/byte_size.h"
#include "base/check.h"
#include "base/limits.h"

namespace rkv::kv {

std::uint64_t size_of_data(const Store& store) {
  return store.bytes() +
         kSizeOverhead * (store.keys() + store.coordination().leases().rows().size());
}

std::optional<Applied> refusal_by_size(const Store& store, Position position,
                                       const std::vector<Change>& changes,
                                       const std::vector<LeaseChange>& leases) {
  const std::uint64_t limit = store.coordination().marks().size_limit;
  if (limit == 0) return std::nullopt;
  const auto is_grant = [&store](const LeaseChange& each) {
    return each.lease && store.coordination().leases().find(each.id) == nullptr;
  };
  const std::uint64_t before = size_of_data(store);
  bool adds = std::ranges::any_of(leases, is_grant);
  std::uint64_t after = before + (adds ? kSizeOverhead : 0);
  for (const Change& change : changes) {
    const auto [is_known, old] = store.find(change.key);
    RKV_CHECK(is_known, "the keys of changes are loaded");
    if (change.entry) after += kSizeOverhead + change.key.size() + change.entry->value.size();
    if (old) after -= kSizeOverhead + change.key.size() + old->value_size();
    adds = adds || (change.entry && !old);
  }
  if (after <= std::max(before, limit)) return std::nullopt;
  if (!adds && after - limit <= limit / kPartOverSizeLimit) return std::nullopt;
  auto reason = std::make_shared<const std::string>(
      "the store has " + size_of_limit_text(before, limit) + ", and no room for " +
      size_text(after - before) + " more: delete keys, or raise the limit with 'rkv limit'");
  return Applied{Applied::Outcome::kOverSize, 0, position, std::move(reason)};
}

}  // namespace rkv::kv
