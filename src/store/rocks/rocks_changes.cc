#include "store/rocks/rocks_changes.h"

#include <tsl/robin_map.h>

#include <algorithm>
#include <cstring>
#include <functional>
#include <iterator>
#include <memory>
#include <type_traits>
#include <utility>

#include "base/check.h"

namespace rkv::storage {
namespace {

// Small enough for malloc() to reuse memory. For larger blocks it asks the kernel each time, and
// every page must be mapped again.
constexpr std::size_t kBufferSize = 64U << 10;

// The head of each change in a buffer. The bytes of its result come after it.
struct ReplyHead {
  kv::ReplyId id;
  bool is_new = false;   // its id had no reply just before
  bool is_kept = false;  // else it is dropped, and the other fields are unused
  kv::Applied::Outcome outcome = kv::Applied::Outcome::kApplied;
  std::uint64_t version = 0;
  Position position = 0;
  std::uint64_t first_outstanding = 0;
  std::size_t result_size = 0;  // 0: there is no result
};
static_assert(std::is_trivially_copyable_v<ReplyHead>);

template <typename T>
void append_object(std::string& buffer, const T& object) {
  buffer.append(reinterpret_cast<const char*>(&object), sizeof object);
}

template <typename T>
T read_object(const char* from) {
  T object;
  std::memcpy(&object, from, sizeof object);
  return object;
}

ReplyHead head_of(const kv::ReplyChange& change) {
  ReplyHead head;
  head.id = change.id;
  if (!change.reply) return head;
  const kv::Applied& applied = change.reply->applied;
  head.is_kept = true;
  head.outcome = applied.outcome;
  head.version = applied.version;
  head.position = applied.position;
  head.first_outstanding = change.reply->first_outstanding;
  head.result_size = applied.result == nullptr ? 0 : applied.result->size();
  return head;
}

kv::ReplyChange change_of(const ReplyHead& head, const char* result) {
  kv::ReplyChange change;
  change.id = head.id;
  if (!head.is_kept) return change;
  kv::Applied applied{head.outcome, head.version, head.position, nullptr};
  if (head.result_size > 0) {
    applied.result = std::make_shared<const std::string>(result, head.result_size);
  }
  change.reply = kv::Reply{std::move(applied), head.first_outstanding};
  return change;
}

// The last change of a reply. `was_new`: there was no reply with its id before its first change
// here, so the database has none.
struct LastReply {
  ReplyHead head;
  const char* result = nullptr;
  bool was_new = false;
};

struct ReplyIdHash {
  std::size_t operator()(const kv::ReplyId& id) const {
    return std::hash<std::string_view>()({reinterpret_cast<const char*>(&id), sizeof id});
  }
};
static_assert(std::has_unique_object_representations_v<kv::ReplyId>);

// Reads the changes of the buffers in their order, and keeps the last one of each key and reply.
class Coalescer {
 public:
  void take_replies(std::string_view buffer) {
    for (const char* at = buffer.begin(); at != buffer.end();) {
      const ReplyHead reply = read_object<ReplyHead>(at);
      at += sizeof reply;
      take({reply, at, reply.is_new});
      at += reply.result_size;
    }
  }

  void take_records(std::string_view records) {
    kv::visit_records(records, [this](const kv::Record& record) {
      entries_.insert_or_assign(record.key(), record.bytes().data());
      return true;
    });
  }

  RocksChanges::LastChanges finish() {
    RocksChanges::LastChanges result;
    result.entries.reserve(entries_.size());
    for (const auto& [key, change] : entries_) result.entries.push_back(change_at(change));
    std::ranges::sort(result.entries, [](const auto& a, const auto& b) { return a.key < b.key; });
    result.replies.reserve(replies_.size());
    for (const auto& [id, last] : replies_) {
      result.replies.push_back(change_of(last.head, last.result));
    }
    std::ranges::sort(result.replies, [](const auto& a, const auto& b) { return a.id < b.id; });
    return result;
  }

 private:
  static RocksChanges::LastChange change_at(const char* at) {
    const kv::Record record(at);
    const std::optional<kv::EntryInRange> entry = record.entry();
    if (!entry) return {record.key(), true, 0, 0, 0, 0, {}};
    return {record.key(),   false,        entry->version, entry->modified,
            entry->created, entry->lease, entry->value};
  }

  void take(const LastReply& reply) {
    const auto [last, is_first] = replies_.try_emplace(reply.head.id, reply);
    if (is_first) return;
    last.value().head = reply.head;
    last.value().result = reply.result;
    if (!reply.head.is_kept && last->second.was_new) replies_.erase(last);
  }

  // The last change of each key is where this points to.
  tsl::robin_map<std::string_view, const char*> entries_;
  tsl::robin_map<kv::ReplyId, LastReply, ReplyIdHash> replies_;
};

}  // namespace

// Returns a buffer with room for this many more bytes. The first buffer grows as it is filled, so
// that few changes take little memory.
std::string& RocksChanges::buffer_for(std::size_t size) {
  size_ += size;
  if (buffers_.empty()) return buffers_.emplace_back();
  if (buffers_.back().size() + size <= kBufferSize) return buffers_.back();
  buffers_.emplace_back().reserve(std::max(size, kBufferSize));
  return buffers_.back();
}

void RocksChanges::add(Position position) {
  RKV_CHECK(position > position_, "changes are written in the order of their positions");
  position_ = position;
}

void RocksChanges::add(const kv::RecordSlices& records, const kv::Summary& summary) {
  records_.insert(records_.end(), records.begin(), records.end());
  for (const kv::RecordSlice& slice : records) size_ += slice.bytes.size();
  summary_ = summary;
}

void RocksChanges::add_note(std::string key, bool is_there) {
  size_ += key.size() + sizeof notes_[0];
  notes_.emplace_back(std::move(key), is_there);
}

void RocksChanges::add(const kv::ReplyChange& change, bool is_new) {
  ReplyHead reply = head_of(change);
  reply.is_new = is_new;
  std::string& buffer = buffer_for(sizeof reply + reply.result_size);
  append_object(buffer, reply);
  if (reply.result_size > 0) buffer.append(*change.reply->applied.result);
}

void RocksChanges::add_coordination(const kv::OtherChanges& others) {
  for (const kv::LeaseChange& change : others.leases) leases_[change.id] = change.lease;
  if (others.marks) marks_ = others.marks;
}

void RocksChanges::append(RocksChanges&& later) {
  RKV_CHECK(later.position_ > position_, "changes are written in the order of their positions");
  position_ = later.position_;
  if (later.epoch_) epoch_ = later.epoch_;
  if (later.members_) members_ = std::move(later.members_);
  for (const auto& [id, lease] : later.leases_) leases_[id] = lease;
  if (later.marks_) marks_ = later.marks_;
  summary_ = later.summary_;
  add_times(later.times_);
  add_counts(later.counts_);
  std::ranges::move(later.records_, std::back_inserter(records_));
  std::ranges::move(later.notes_, std::back_inserter(notes_));
  size_ += later.size_;
  std::move(later.buffers_.begin(), later.buffers_.end(), std::back_inserter(buffers_));
  later = RocksChanges();
}

RocksChanges::LastChanges RocksChanges::last_changes() const {
  Coalescer coalescer;
  for (const std::string& buffer : buffers_) coalescer.take_replies(buffer);
  for (const kv::RecordSlice& slice : records_) coalescer.take_records(slice.bytes);
  LastChanges last = coalescer.finish();
  last.epoch = epoch_;
  last.members = members_;
  for (const auto& [id, lease] : leases_) last.leases.push_back({id, lease});
  last.marks = marks_;
  return last;
}

}  // namespace rkv::storage
