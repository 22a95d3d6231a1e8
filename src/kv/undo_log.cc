#include "kv/undo_log.h"

#include <algorithm>
#include <array>
#include <new>
#include <span>
#include <utility>

#include "base/check.h"
#include "base/limits.h"
#include "kv/page_builder.h"

namespace rkv::kv {
namespace {

constexpr std::size_t kLinksAtOnce = 32;

constexpr std::size_t kUndoChunkSizeMax = 256 * 1024;
constexpr std::size_t kUndoChunksMin = 16;  // memory is freed chunk by chunk
constexpr std::size_t kUndoRecordWork = 64;

// Ends a page that has no room for another event at this position. A position is split only if the
// page has no other one.
void cut_at(Position position, const EventQuery& query, EventPage& page) {
  page.next = position;
  if (page.events.front().position == position) {
    const std::uint32_t skipped = position == query.from ? query.skip : 0;
    page.next_skip = skipped + static_cast<std::uint32_t>(page.events.size());
    return;
  }
  while (page.events.back().position == position) page.events.pop_back();
}

}  // namespace

// The key and the replaced value follow it.
struct UndoLog::Record {
  Position position;
  const Record* later;    // the next record of the key, if this one is a put
  std::uint64_t version;  // of the replaced entry, as the next three; 0: there was none
  Position created;
  Position modified;
  LeaseId lease;
  std::uint32_t value_size;
  std::uint16_t key_size;
  bool is_put;

  std::string_view key() const { return {reinterpret_cast<const char*>(this + 1), key_size}; }
  EntryInRange before() const {
    return {key(), {key().data() + key_size, value_size}, version, created, modified, lease};
  }
};

void UndoLog::set_limit(std::size_t bytes_max) {
  bytes_max_ = bytes_max;
  chunk_size_ = std::min(bytes_max / kUndoChunksMin, kUndoChunkSizeMax);
  end();
}

std::size_t UndoLog::bytes() const {
  return chunk_bytes_ + records_.size() * sizeof(void*) + starts_.size() * sizeof(std::uint64_t);
}

void UndoLog::begin(Position position) {
  if (position != next_ || !is_on()) {
    drop_below(next_);
    first_ = is_on() ? position : position + 1;
  }
  next_ = position + 1;
  if (is_on()) starts_.push_back(dropped_ + records_.size());
}

void* UndoLog::allocate(std::size_t size) {
  size = (size + alignof(Record) - 1) / alignof(Record) * alignof(Record);
  if (chunks_.empty() || chunks_.back().size - chunks_.back().used < size) {
    const std::size_t wanted = std::max(size, chunk_size_);
    if (spare_.size != wanted) spare_ = {std::make_unique_for_overwrite<char[]>(wanted), wanted};
    chunks_.push_back(std::exchange(spare_, {}));
    chunk_bytes_ += wanted;
  }
  Chunk& chunk = chunks_.back();
  chunk.last = next_ - 1;
  return chunk.bytes.get() + std::exchange(chunk.used, chunk.used + size);
}

void UndoLog::add(std::string_view key, const EntryInRange* before, bool is_put) {
  if (first_ == next_) return;  // this position is not kept
  const bool is_first = starts_.back() == dropped_ + records_.size();
  RKV_CHECK(is_first || records_.back()->key() < key, "changes are in the order of their keys");
  const EntryInRange old = before == nullptr ? EntryInRange() : *before;
  auto* const record = new (allocate(sizeof(Record) + key.size() + old.value.size()))
      Record{next_ - 1,
             nullptr,
             old.version,
             old.created,
             old.modified,
             old.lease,
             static_cast<std::uint32_t>(old.value.size()),
             static_cast<std::uint16_t>(key.size()),
             is_put};
  char* const behind = reinterpret_cast<char*>(record + 1);
  std::copy(old.value.begin(), old.value.end(), std::copy(key.begin(), key.end(), behind));
  records_.push_back(record);
  if (dropped_ + records_.size() - linked_ >= kLinksAtOnce) link_new();
  // One range delete may replace all data. Its values must not be copied beyond the limit.
  if (bytes() > bytes_max_) end();
}

void UndoLog::end() {
  while (bytes() > bytes_max_ && first_ < next_) drop_first();
}

void UndoLog::drop_below(Position position) {
  while (first_ < std::min(position, next_)) drop_first();
}

void UndoLog::drop_first() {
  for (std::size_t count = index_of(first_ + 1); count > 0; --count) {
    records_.pop_front();
    ++dropped_;
  }
  starts_.pop_front();
  ++first_;
  while (!chunks_.empty() && chunks_.front().last < first_) {
    Chunk& chunk = chunks_.front();
    chunk_bytes_ -= chunk.size;
    if (chunk.size == chunk_size_) spare_ = {std::move(chunk.bytes), chunk.size};
    chunks_.pop_front();
  }
}

std::size_t UndoLog::index_of(Position position) const {
  return position >= next_ ? records_.size() : starts_[position - first_] - dropped_;
}

UndoLog::Record* UndoLog::find_record(Position position, std::string_view key) const {
  std::size_t low = index_of(position);
  // Most positions have one record, and need no search.
  for (std::size_t high = index_of(position + 1); high - low > 1;) {
    const std::size_t middle = low + (high - low) / 2;
    (records_[middle]->key() <= key ? low : high) = middle;
  }
  return records_[low];
}

void UndoLog::link_new() const {
  std::array<const Record*, kLinksAtOnce> linking{};
  std::size_t count = 0;
  const auto first = static_cast<std::ptrdiff_t>(std::max(linked_, dropped_) - dropped_);
  for (auto each = records_.begin() + first; each != records_.end(); ++each) {
    if ((*each)->modified < first_) continue;
    __builtin_prefetch(&starts_[(*each)->modified - first_]);
    linking.at(count++) = *each;
  }
  linked_ = dropped_ + records_.size();
  const std::span<const Record*> records(linking.data(), count);
  for (const Record* const each : records) __builtin_prefetch(&records_[index_of(each->modified)]);
  for (const Record* const each : records) find_record(each->modified, each->key())->later = each;
}

Event UndoLog::event_of(const Record& record, bool wants_previous, FindPresent find) {
  Event event{record.position, std::string(record.key()), {}, {}};
  if (wants_previous && record.version != 0) event.previous = copy_of(record.before());
  if (record.later != nullptr) {
    event.entry = copy_of(record.later->before());
  } else if (record.is_put) {
    RKV_CHECK(find(record.key(), event.entry.emplace()), "the last put of a key is its entry");
  }
  return event;
}

EventPage UndoLog::events(const EventQuery& query, FindPresent find) const {
  link_new();
  EventPage page;
  page.next = std::max(query.from, next_);
  page.next_skip = query.from >= next_ ? query.skip : 0;
  std::size_t size = 0;
  std::uint32_t to_skip = query.skip;
  const std::size_t start = index_of(query.from);
  for (std::size_t i = start; i < records_.size(); ++i) {
    const Record& record = *records_[i];
    if (i - start >= kRecordsPerPageMax && record.position != records_[i - 1]->position) {
      page.next = record.position;
      break;
    }
    page.work += kUndoRecordWork;
    const bool is_wanted = record.is_put ? query.wants_puts : query.wants_dels;
    if (!is_wanted || !query.range.contains(record.key())) continue;
    if (record.position == query.from && to_skip > 0) {
      --to_skip;
      continue;
    }
    Event event = event_of(record, query.wants_previous, find);
    size += event.size();
    if (!page.events.empty() && (size > query.size_max || page.events.size() >= kEntriesMax)) {
      cut_at(record.position, query, page);
      break;
    }
    page.events.push_back(std::move(event));
  }
  page.work += size;
  return page;
}

// The records that replaced entries of the scanned state, in the order of the scan. There are at
// least as many as a page takes, and one more.
std::vector<const UndoLog::Record*> UndoLog::replaced_since(const Scan& scan) const {
  const Range range{scan.first, scan.end};
  std::vector<const Record*> found;
  for (auto each = records_.begin() + static_cast<std::ptrdiff_t>(index_of(scan.as_of + 1));
       each != records_.end(); ++each) {
    const Record* const record = *each;
    if (record->version != 0 && record->modified <= scan.as_of && range.contains(record->key())) {
      found.push_back(record);
    }
  }
  const std::size_t count = std::min(found.size(), scan.entries_max + 1);
  std::partial_sort(found.begin(), found.begin() + static_cast<std::ptrdiff_t>(count), found.end(),
                    [&scan](const Record* one, const Record* other) {
                      return scan.reverse ? other->key() < one->key() : one->key() < other->key();
                    });
  found.resize(count);
  return found;
}

// A key is in the state with its present entry if that is old enough, or else with a replaced one.
ScanPage UndoLog::scan(const Scan& scan, NextEntry next) const {
  PageBuilder page(scan, scan.as_of);
  const EntryInRange* present = next();
  const bool is_unchanged = present != nullptr && present->modified <= scan.as_of &&
                            Range{scan.first, scan.end}.is_one_key();
  const std::vector<const Record*> replaced =
      is_unchanged ? std::vector<const Record*>() : replaced_since(scan);
  auto old = replaced.begin();
  for (bool goes_on = true; goes_on && (present != nullptr || old != replaced.end());) {
    const bool is_old_first =
        present == nullptr ||
        (old != replaced.end() &&
         (scan.reverse ? (*old)->key() >= present->key : (*old)->key() <= present->key));
    if (is_old_first) {
      goes_on = page.add((*old++)->before());
    } else {
      goes_on = present->modified <= scan.as_of ? page.add(*present) : page.skip(present->key);
      present = next();
    }
  }
  return page.finish();
}

}  // namespace rkv::kv
