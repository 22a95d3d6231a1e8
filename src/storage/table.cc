#include "storage/table.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace rkv::storage {

Table::Table(std::uint64_t seed) : hash_{{seed}}, shards_(kShards, Shard(0, hash_)) {
  for (Shard& shard : shards_) shard.max_load_factor(kLoadMax);
}

std::optional<kv::EntryInRange> Table::find(std::string_view key) const {
  const std::size_t hash = hash_(key);
  const Shard& shard = shards_[shard_of(hash)];
  const auto found = shard.find(key, hash);
  return found == shard.end() ? std::nullopt : std::optional((*found)->view());
}

bool Table::find(std::string_view key, kv::Entry& entry) const {
  const std::optional<kv::EntryInRange> view = find(key);
  if (!view) return false;
  entry.value = view->value;
  entry.version = view->version;
  entry.modified = view->modified;
  entry.created = view->created;
  entry.lease = view->lease;
  return true;
}

void Table::change(const std::vector<kv::Change>& changes, kv::Coordination* coordination) {
  for (const kv::Change& change : changes) {
    const std::string_view key = change.key;
    const std::size_t hash = hash_(key);
    Shard& shard = shards_[shard_of(hash)];
    const auto found = shard.find(key, hash);
    const bool exists = found != shard.end();
    if (coordination != nullptr) {
      const kv::EntryInRange before = exists ? (*found)->view() : kv::EntryInRange();
      coordination->note(change, exists ? &before : nullptr);
    }
    if (change.entry) {
      put(kv::view_of(key, *change.entry), shard, found);
    } else if (exists) {
      remove(shard, found);
    }
  }
}

void Table::put(const kv::EntryInRange& entry, Shard& shard, Shard::iterator found) {
  bytes_ += entry.key.size() + entry.value.size();
  longest_key_ = std::max(longest_key_, entry.key.size());
  if (found == shard.end()) {
    shard.insert(rows_.insert(Owner{Row::make(entry)}).first->row.get());
    return;
  }
  Row* const row = *found;
  bytes_ -= row->size();
  if (row->assign(entry)) return;
  shard.erase(found);
  const Owner& owner = *rows_.find(entry.key);
  owner.row = Row::make(entry);
  shard.insert(owner.row.get());
}

void Table::remove(Shard& shard, Shard::iterator found) {
  const std::string_view key = (*found)->key();
  bytes_ -= (*found)->size();
  shard.erase(found);
  rows_.erase(rows_.find(key));
}

void Table::append(const kv::EntryInRange& entry) {
  RKV_CHECK(rows_.empty() || rows_.rbegin()->row->key() < entry.key, "it comes after all others");
  bytes_ += entry.key.size() + entry.value.size();
  longest_key_ = std::max(longest_key_, entry.key.size());
  const auto added = rows_.insert(rows_.end(), Owner{Row::make(entry)});
  shards_[shard_of(hash_(entry.key))].insert(added->row.get());
}

kv::ScanPage Table::scan(const kv::History& history, const kv::Scan& scan, Position now) const {
  kv::RangeReader reader(rows_, scan, [](const Owner& owner) { return owner.row->view(); });
  return kv::scan_entries([&reader] { return reader.next(); }, history, scan, now);
}

kv::ScanPage Table::scan(const kv::Coordination& coordination, const kv::Scan& scan) const {
  kv::RangeReader reader(rows_, scan, [](const Owner& owner) { return owner.row->view(); });
  return coordination.scan(scan, [&reader] { return reader.next(); });
}

}  // namespace rkv::storage
