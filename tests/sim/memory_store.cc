#include "sim/memory_store.h"

#include "base/check.h"
#include "kv/event_finder.h"
#include "kv/state_hash.h"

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
  unwritten_.push_back({position, std::move(others), take_records()});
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

void MemoryStore::write_to_disk(Position position) {
  RecordSlices& history = disk_->history;
  for (; disk_->position < position; unwritten_.pop_front()) {
    if (is_pinned(disk_->position)) kept_[disk_->position] = disk_->entries;
    const Unwritten& first = unwritten_.front();
    write_changes(first, *disk_);
    if (has_history_) history.insert(history.end(), first.records.begin(), first.records.end());
  }
  for (; history.size() > disk_->history_slices_max; history.erase(history.begin())) {
    disk_->history_from = history.front().last + 1;
  }
  if (has_history_) return;
  history.clear();
  disk_->history_from = position + 1;
}

void MemoryStore::finish_write(Position position) {
  if (position <= durable()) return;
  write_to_disk(position);
  become_durable(position, history_on_disk());
}

Position MemoryStore::open_history(bool is_wanted) {
  has_history_ = is_wanted && disk_->history_slices_max != 0;
  return history_on_disk();
}

// ---- Reading ----

void MemoryStore::read_entry(const std::string& key,
                             std::function<void(const std::optional<Entry>&)> done) {
  later([this, key, done = std::move(done)] {
    const auto found = disk_->entries.find(key);
    later([done, entry = found == disk_->entries.end()
                             ? std::nullopt
                             : std::optional(found->second)] { done(entry); });
  });
}

bool MemoryStore::read_saved_history(Position from,
                                     FunctionRef<bool(std::string_view)> visit) const {
  if (from < disk_->history_from) return false;
  for (const RecordSlice& slice : disk_->history) {
    if (slice.last >= from && !visit(slice.bytes)) break;
  }
  return true;
}

void MemoryStore::read_page(PageRequest request,
                            std::function<void(std::optional<ScanPage>)> done) {
  later([this, request = std::move(request), done = std::move(done)] {
    const auto kept = kept_.find(request.wanted);
    RangeReader reader(kept == kept_.end() ? disk_->entries : kept->second, request.scan,
                       [](const auto& row) { return view_of(row.first, row.second); });
    const std::optional<ScanPage> page = kv::read_page(
        request, kept == kept_.end() ? disk_->position : request.wanted,
        [&reader] { return reader.next(); },
        [this](Position from, FunctionRef<bool(std::string_view)> visit) {
          return read_saved_history(from, visit);
        });
    later([done, page] { done(page); });
  });
}

void MemoryStore::read_history(const EventQuery& query, Position last,
                               std::function<void(std::optional<EventPage>)> done) {
  later([this, query, last, done = std::move(done)] {
    constexpr std::size_t kBytesMax = 2000;  // so that some pages end early
    EventFinder finder(query, last, kBytesMax);
    const bool is_whole = read_saved_history(
        query.from, [&finder](std::string_view records) { return finder.add(records); });
    later([done, page = is_whole ? std::optional(finder.finish()) : std::nullopt] { done(page); });
  });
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
