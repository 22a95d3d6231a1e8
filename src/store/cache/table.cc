#include "store/cache/table.h"

#include <utility>

#include "base/check.h"
#include "model/kv/row_memory.h"

namespace rkv::kv {

Table::Table(std::uint64_t seed) : hash_{{seed}}, shards_(kShards, Shard(0, hash_)) {
  for (Shard& shard : shards_) shard.max_load_factor(kLoadMax);
}

std::optional<EntryInRange> Table::find(std::string_view key) const {
  const std::size_t hash = hash_(key);
  const Shard& shard = shards_[shard_of(hash)];
  const auto found = shard.find(key, hash);
  if (found == shard.end()) return std::nullopt;
  (*found)->set_used(true);
  return (*found)->view();
}

bool Table::change(const Change& change, absl::FunctionRef<void(const EntryInRange* before)> note) {
  const std::string_view key = change.key;
  const std::size_t hash = hash_(key);
  Shard& shard = shards_[shard_of(hash)];
  const auto found = shard.find(key, hash);
  const bool exists = found != shard.end();
  const EntryInRange before = exists ? (*found)->view() : EntryInRange();
  note(exists ? &before : nullptr);
  if (exists) uncount(before);
  if (change.entry) {
    put(view_of(key, *change.entry), shard, found);
  } else if (exists) {
    shard.erase(found);
    rows_.erase(rows_.find(key));
  }
  return exists;
}

void Table::put(const EntryInRange& entry) {
  const std::size_t hash = hash_(entry.key);
  Shard& shard = shards_[shard_of(hash)];
  const auto found = shard.find(entry.key, hash);
  if (found != shard.end()) uncount((*found)->view());
  put(entry, shard, found);
}

void Table::put(const EntryInRange& entry, Shard& shard, Shard::iterator found) {
  count(entry);
  if (found == shard.end()) {
    shard.insert(rows_.insert(Owner{Row::make(entry)}).first->row.get());
    return;
  }
  if ((*found)->assign(entry)) return;
  shard.erase(found);
  const Owner& owner = *rows_.find(entry.key);
  owner.row = Row::make(entry);
  shard.insert(owner.row.get());
}

void Table::append(const EntryInRange& entry) {
  RKV_CHECK(rows_.empty() || rows_.rbegin()->row->key() < entry.key, "it comes after all others");
  count(entry);
  const auto added = rows_.insert(rows_.end(), Owner{Row::make(entry)});
  shards_[shard_of(hash_(entry.key))].insert(added->row.get());
}

// The allocator rounds a value up by an eighth on average.
void Table::count(const EntryInRange& entry) {
  const std::size_t dropped = Row::droppable_bytes(entry);
  head_bytes_ += memory_of_rows(1, entry.key.size() + entry.value.size() - dropped);
  value_bytes_ += dropped + dropped / 8;
}

void Table::uncount(const EntryInRange& entry) {
  const std::size_t dropped = Row::droppable_bytes(entry);
  head_bytes_ -= memory_of_rows(1, entry.key.size() + entry.value.size() - dropped);
  value_bytes_ -= dropped + dropped / 8;
}

void Table::sweep(std::size_t rows, std::size_t bytes_max,
                  absl::FunctionRef<Verdict(const EntryInRange& entry)> judge) {
  auto at = rows_.lower_bound(std::string_view(hand_));
  for (; rows > 0 && memory() > bytes_max && !rows_.empty(); --rows) {
    if (at == rows_.end()) at = rows_.begin();
    const EntryInRange entry = at->row->view();
    const Verdict verdict = at->row->set_used(false) ? Verdict::kKeep : judge(entry);
    const bool drops_value = verdict == Verdict::kDropValue && Row::droppable_bytes(entry) > 0;
    if (!drops_value && verdict != Verdict::kDropRow) {
      ++at;
      continue;
    }
    Shard& shard = shards_[shard_of(hash_(entry.key))];
    shard.erase(entry.key);
    uncount(entry);
    if (!drops_value) {
      at = rows_.erase(at);
      continue;
    }
    count(Row::head_of(entry));
    at->row = Row::make(Row::head_of(entry));
    shard.insert((at++)->row.get());
  }
  hand_ = at == rows_.end() ? std::string_view() : at->row->key();
}

void Table::visit_keys(const Range& range,
                       absl::FunctionRef<void(std::string_view key)> visit) const {
  for (auto each = rows_.lower_bound(std::string_view(range.first));
       each != rows_.end() && range.contains(each->row->key()); ++each) {
    visit(each->row->key());
  }
}

std::optional<ScanPage> Table::page(const Overlay& overlay) const {
  // The rows lie all over the memory, so the processor fetches some of the next ones meanwhile.
  SortedCursor cursor(
      rows_, [](const Owner& owner) { return owner.row->view(); },
      [](const Owner& owner) { __builtin_prefetch(owner.row.get()); });
  return overlay.page(cursor);
}

}  // namespace rkv::kv
