#include "sim/memory_store.h"

#include <utility>

#include "base/check.h"
#include "kv/state_hash.h"

namespace rkv::kv {

MemoryStore::MemoryStore(const MemoryStore& other)
    : table_(other.table_),
      bytes_(other.bytes_),
      coordination_(other.applied_, other.coordination_.leases(), other.coordination_.marks()),
      replies_(other.replies_),
      epoch_(other.epoch_),
      members_(other.members_),
      applied_(other.applied_),
      durable_(other.durable_) {}

void MemoryStore::change(ReplyTable& table, const std::vector<ReplyChange>& changes) {
  for (const ReplyChange& change : changes) {
    if (change.reply) {
      table.insert_or_assign(change.id, *change.reply);
    } else {
      table.erase(change.id);
    }
  }
}

void MemoryStore::get(std::string_view key, GetDone done) {
  const auto found = table_.find(key);
  done(found == table_.end() ? nullptr : &found->second);
}

std::optional<std::size_t> MemoryStore::find_value_size(std::string_view key) const {
  const auto found = table_.find(key);
  return found == table_.end() ? std::nullopt : std::optional(found->second.value.size());
}

void MemoryStore::scan(const Scan& scan, ScanDone done) {
  if (scan.as_of == 0) return done(scan_entries(table_, history_, scan, applied_));
  RangeReader reader(table_, scan, [](const auto& row) { return view_of(row.first, row.second); });
  done(coordination_.scan(scan, [&reader] { return reader.next(); }));
}

EventPage MemoryStore::events(const EventQuery& query) const {
  return coordination_.events(query, [this](std::string_view key, Entry& entry) {
    const auto found = table_.find(key);
    if (found != table_.end()) entry = found->second;
    return found != table_.end();
  });
}

Position MemoryStore::pin() {
  history_.pin(applied_);
  return applied_;
}

void MemoryStore::apply(Position position, std::vector<Change> changes, OtherChanges others) {
  RKV_CHECK(position == applied_ + 1, "changes are applied in the order of their positions");
  coordination_.begin(position, others);
  for (Change& each : changes) {
    const auto found = table_.find(each.key);
    const bool exists = found != table_.end();
    const EntryInRange before = exists ? view_of(each.key, found->second) : EntryInRange();
    coordination_.note(each, exists ? &before : nullptr);
    if (each.entry) bytes_ += each.key.size() + each.entry->value.size();
    if (exists) bytes_ -= each.key.size() + before.value.size();
    if (history_.wants_changes()) {
      history_.save(each.key, found == table_.end() ? nullptr : &found->second, position);
    }
    if (each.entry && found != table_.end()) {
      found->second = std::move(*each.entry);
    } else if (each.entry) {
      table_.emplace(std::move(each.key), std::move(*each.entry));
    } else if (found != table_.end()) {
      table_.erase(found);
    }
  }
  coordination_.end();
  change(replies_, others.replies);
  if (others.epoch) epoch_ = *others.epoch;
  if (others.members) members_ = std::move(*others.members);
  applied_ = position;
}

void MemoryStore::visit_replies(ReplyVisitor visitor) const {
  for (const auto& [id, reply] : replies_) visitor(id, reply);
}

void MemoryStore::write_frozen() {
  if (durable_ == frozen_) return;
  durable_ = frozen_;
  if (listener_) listener_(durable_);
}

void MemoryStore::set_durable_listener(DurableListener listener) {
  listener_ = std::move(listener);
}

void MemoryStore::hash(HashDone done) {
  StateHasher hasher;
  for (const auto& [key, entry] : table_) hasher.add(key, entry.version, entry.value, entry.lease);
  for (const auto& [id, row] : coordination_.leases().rows()) hasher.add(id, row.lease);
  done(hasher.finish(applied_));
}

}  // namespace rkv::kv
