#include "sim/memory_store.h"

#include "base/check.h"
#include "model/kv/state_hash.h"
#include "store/history/event_finder.h"

namespace rkv::kv {

void MemoryStore::change(ReplyTable& table, const std::vector<ReplyChange>& changes) {
  for (const ReplyChange& change : changes) {
    if (change.reply) {
      table.insert_or_assign(change.id, *change.reply);
    } else {
      table.erase(change.id);
    }
  }
}

MemoryStore::MemoryStore(const std::shared_ptr<SavedState>& disk, const Memory& memory)
    : CachedStore(content_of(*disk, memory), memory),
      disk_(disk),
      replies_(disk->replies),
      history_(disk->history,
               {disk->history_bytes_max, std::chrono::hours(1), [this] { return clock_s(); }, {}}) {
  if (evicts()) adopt_counts(count_files_.open({}, applied()));
}

CachedStore::Content MemoryStore::content_of(const SavedState& disk, const Memory& memory) {
  Content content;
  content.is_complete = !memory.evicts;
  content.summary.position = disk.position;
  content.epoch = disk.epoch;
  content.members = disk.members;
  content.marks = disk.marks;
  for (const auto& [id, lease] : disk.leases) content.leases.change({id, lease});
  for (const auto& [key, entry] : disk.entries) {
    content.summary.add(key.size(), entry.value.size());
    content.leases.move_key(key, 0, entry.lease);
    if (content.is_complete) content.table.append(view_of(key, entry));
  }
  return content;
}

// ---- Writing ----

void MemoryStore::apply(Position position, std::vector<Change> changes, OtherChanges others) {
  RKV_CHECK(position == applied() + 1, "changes are applied in the order of their positions");
  change(replies_, others.replies);
  apply_in_memory(position, changes, others);
  unwritten_.push_back({position, std::move(others), take_records(), take_counts()});
}

void MemoryStore::visit_replies(ReplyVisitor visitor) const {
  for (const auto& [id, reply] : replies_) visitor(id, reply);
}

void MemoryStore::freeze() { frozen_ = applied(); }

void MemoryStore::write_changes(const Unwritten& changes, SavedState& disk) {
  const OtherChanges& others = changes.others;
  disk.position = changes.position;
  for (const RecordSlice& slice : changes.records) {
    visit_records(slice.bytes, [&disk](const Record& record) {
      const std::optional<EntryInRange> entry = record.entry();
      disk.entries.erase(std::string(record.key()));
      if (entry) disk.entries.emplace(record.key(), copy_of(*entry));
      return true;
    });
  }
  change(disk.replies, others.replies);
  for (const auto& [id, lease] : others.leases) {
    disk.leases.erase(id);
    if (lease) disk.leases.emplace(id, *lease);
  }
  disk.marks = others.marks.value_or(disk.marks);
  disk.epoch = others.epoch.value_or(disk.epoch);
  if (others.members) disk.members = *others.members;
}

void MemoryStore::write_files(Position position) {
  if (position <= in_files_) return;
  in_files_ = position;
  RecordSlices records;
  CountChanges counts;
  for (const Unwritten& each : unwritten_) {
    if (each.position > position) break;
    records.insert(records.end(), each.records.begin(), each.records.end());
    counts.insert(counts.end(), each.counts.begin(), each.counts.end());
  }
  const auto read_entry = [this](std::string_view key) {
    return Result<std::optional<Entry>>(saved_entry(key));
  };
  history_.append({position, records, take_times(position), read_entry}, 0);
  count_files_.append(position, counts);
}

void MemoryStore::write_to_disk(Position position) {
  if (position <= disk_->position) return;
  write_files(position);
  disk_->history.settle();
  disk_->counts.settle();
  for (; disk_->position < position; unwritten_.pop_front()) {
    if (is_pinned(disk_->position)) kept_[disk_->position] = disk_->entries;
    write_changes(unwritten_.front(), *disk_);
  }
  history_.trim(disk_->marks.compacted, 0);
}

void MemoryStore::finish_write(Position position) {
  if (position <= durable()) return;
  write_to_disk(position);
  become_durable(position, std::min(history_.first(), position + 1));
}

Result<bool> MemoryStore::purge(const Purge& purge) {
  if (purge.position > durable() || in_files_ > durable()) return false;
  if (purge.of_history() <= coordination().journal().purged()) return true;
  if (Status status = history_.purge(purge.position, 0); !status.ok()) return status;
  cut_history(history_.first(), purge.position);
  return true;
}

Position MemoryStore::open_history(bool is_wanted, HistoryClock::Saved& saved) {
  history_.open(durable(), is_wanted && durable() == applied());
  saved = {history_.time_of(durable()), disk_->jumps};
  return history_.first();
}

// ---- Reading ----

std::optional<Entry> MemoryStore::saved_entry(std::string_view key) const {
  const auto found = disk_->entries.find(key);
  return found == disk_->entries.end() ? std::nullopt : std::optional(found->second);
}

void MemoryStore::read_entry(const std::string& key,
                             std::function<void(const std::optional<Entry>&)> done) {
  later([this, key, done = std::move(done)] {
    later([done, entry = saved_entry(key)] { done(entry); });
  });
}

void MemoryStore::read_page(PageRequest request,
                            std::function<void(std::optional<ScanPage>)> done) {
  later([this, request = std::move(request), done = std::move(done)] {
    const auto kept = kept_.find(request.listed());
    SortedCursor cursor(kept == kept_.end() ? disk_->entries : kept->second,
                        [](const auto& row) { return view_of(row.first, row.second); });
    const Position base = kept == kept_.end() ? disk_->position : request.listed();
    later([done, page = kv::read_page(request, base, cursor, history_)] { done(page); });
  });
}

void MemoryStore::read_history(const EventQuery& query, Position last,
                               std::function<void(std::optional<EventPage>)> done) {
  later([this, query, last, done = std::move(done)] {
    later([done, page = kv::read_events(query, last, history_)] { done(page); });
  });
}

void MemoryStore::read_saved_times(const TimeQuery& query, std::function<void(TimeSpans)> done) {
  later([this, query, done = std::move(done)] { done(history_.find_times(query)); });
}

void MemoryStore::hash(HashDone done, CallerProbe /*caller*/) {
  SavedState present = *disk_;
  for (const Unwritten& changes : unwritten_) write_changes(changes, present);
  StateHasher hasher;
  for (const auto& [key, entry] : present.entries) {
    hasher.add(key, entry.version, entry.value, entry.lease);
  }
  for (const auto& [id, lease] : present.leases) hasher.add(id, lease);
  done(hasher.finish(applied()));
}

}  // namespace rkv::kv
