#include "storage/rocks_changes.h"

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

// The head of each change in a buffer. Exists in memory only.
struct Head {
  enum class Kind { kPut, kRemoval, kReply, kNewReply };
  Kind kind = Kind::kPut;
  std::size_t key_size = 0;  // key and value follow the head, the key first
  std::size_t value_size = 0;
  std::uint64_t version = 0;
  Position position = 0;
  Position created = 0;
  kv::LeaseId lease = 0;
};
static_assert(std::is_trivially_copyable_v<Head>);

// Follows the Head of a reply. The bytes of its result come after it.
struct ReplyHead {
  kv::ReplyId id;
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
  void take(std::string_view buffer) {
    const char* at = buffer.data();
    const char* const end = at + buffer.size();
    while (at != end) {
      const char* const begin = at;
      const Head head = read_object<Head>(at);
      at += sizeof head;
      if (head.kind == Head::Kind::kReply || head.kind == Head::Kind::kNewReply) {
        const ReplyHead reply = read_object<ReplyHead>(at);
        at += sizeof reply;
        take({reply, at, head.kind == Head::Kind::kNewReply});
        at += reply.result_size;
      } else {
        entries_.insert_or_assign(std::string_view(at, head.key_size), begin);
        at += head.key_size + head.value_size;
      }
    }
  }

  RocksChanges::LastChanges finish() {
    RocksChanges::LastChanges result;
    result.entries.reserve(entries_.size());
    for (const auto& [key, change] : entries_) result.entries.push_back(change_at(change));
    std::sort(result.entries.begin(), result.entries.end(),
              [](const auto& a, const auto& b) { return a.key < b.key; });
    result.replies.reserve(replies_.size());
    for (const auto& [id, last] : replies_) {
      result.replies.push_back(change_of(last.head, last.result));
    }
    std::sort(result.replies.begin(), result.replies.end(),
              [](const auto& a, const auto& b) { return a.id < b.id; });
    return result;
  }

 private:
  static RocksChanges::LastChange change_at(const char* at) {
    const Head head = read_object<Head>(at);
    const char* const key = at + sizeof head;
    RocksChanges::LastChange change;
    change.key = {key, head.key_size};
    change.removed = head.kind == Head::Kind::kRemoval;
    change.version = head.version;
    change.position = head.position;
    change.created = head.created;
    change.lease = head.lease;
    change.value = {key + head.key_size, head.value_size};
    return change;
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

void RocksChanges::add(Position position, const std::vector<kv::Change>& changes) {
  RKV_CHECK(position > position_, "changes are written in the order of their positions");
  position_ = position;
  for (const kv::Change& change : changes) {
    Head head;
    head.key_size = change.key.size();
    if (change.entry) {
      head.value_size = change.entry->value.size();
      head.version = change.entry->version;
      head.position = change.entry->modified;
      head.created = change.entry->created;
      head.lease = change.entry->lease;
    } else {
      head.kind = Head::Kind::kRemoval;
    }
    std::string& buffer = buffer_for(sizeof head + head.key_size + head.value_size);
    append_object(buffer, head);
    buffer.append(change.key);
    if (change.entry) buffer.append(change.entry->value);
  }
}

void RocksChanges::add(const kv::ReplyChange& change, bool is_new) {
  Head head;
  head.kind = is_new ? Head::Kind::kNewReply : Head::Kind::kReply;
  const ReplyHead reply = head_of(change);
  std::string& buffer = buffer_for(sizeof head + sizeof reply + reply.result_size);
  append_object(buffer, head);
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
  state_bytes_ = later.state_bytes_;
  size_ += later.size_;
  std::move(later.buffers_.begin(), later.buffers_.end(), std::back_inserter(buffers_));
  later = RocksChanges();
}

RocksChanges::LastChanges RocksChanges::last_changes() const {
  Coalescer coalescer;
  for (const std::string& buffer : buffers_) coalescer.take(buffer);
  LastChanges last = coalescer.finish();
  last.epoch = epoch_;
  last.members = members_;
  for (const auto& [id, lease] : leases_) last.leases.push_back({id, lease});
  last.marks = marks_;
  return last;
}

}  // namespace rkv::storage
