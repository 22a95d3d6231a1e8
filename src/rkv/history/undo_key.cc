#include "rkv/history/undo_key.h"

#include "rkv/bulk/dump_leases.h"

namespace rkv::cli {
namespace {

// Also notes the lease in `key`.
UndoKey::Head take_head(const std::optional<kv::Entry>& entry, std::size_t missing_bytes,
                        UndoKey& key) {
  if (!entry) return {};
  key.had_lease = key.had_lease || entry->lease != 0;
  key.was_of_lock = key.was_of_lock || is_key_of_lock(key.key, entry->lease);
  return {entry->modified, entry->lease,
          static_cast<std::uint32_t>(entry->value.size() + missing_bytes)};
}

}  // namespace

void UndoKey::take_back(const kv::Event& change) {
  key = change.key;
  replaced_at = change.position;
  wanted = take_head(change.previous, change.previous_missing_bytes, *this);
}

void UndoKey::see_change(const kv::Event& change, bool is_later) {
  present = take_head(change.entry, change.missing_bytes, *this);
  is_changed = is_later;
}

void UndoKey::see_entry(const std::optional<kv::Entry>& entry) {
  const Head found = take_head(entry, 0, *this);
  is_changed = is_changed || found.modified != present.modified;
  present = found;
  has_value = entry && entry->value == value;
}

UndoKey::Verdict UndoKey::verdict(bool with_leases,
                                  absl::FunctionRef<bool(kv::LeaseId)> may_use) const {
  using enum Verdict;
  if (wanted.exists() ? has_value && present.lease == wanted.lease : !present.exists())
    return kDone;
  if (is_changed) return kChanged;
  if (was_of_lock) return kOfLock;
  if (had_lease && !with_leases) return kOnLease;
  for (const kv::LeaseId lease : {wanted.lease, present.lease}) {
    if (lease != 0 && !may_use(lease)) return kLeaseIsLost;
  }
  return wanted.exists() ? kPut : kRemove;
}

void UndoKey::add_to(kv::Transaction& transaction) const {
  using kv::Compare;
  transaction.compares.push_back(
      {key, Compare::Target::kModified, Compare::Relation::kEqual, present.modified, {}});
  transaction.then.push_back(wanted.exists() ? kv::Step::put(key, value) : kv::Step::del(key));
  transaction.then.back().lease = wanted.lease;
}

bool UndoBatch::has_room_for(const UndoKey& further) const {
  const auto size_of = [](const UndoKey& it) { return 2 * it.key.size() + it.value.size(); };
  std::size_t size = size_of(further);
  for (const UndoKey& each : keys) size += size_of(each);
  return keys.empty() || (keys.size() < kPlainBounds.steps && size <= kPlainBounds.value_size);
}

}  // namespace rkv::cli
