#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "kv/entry.h"

namespace rkv::kv {

// A change of a key, as the journal and the files of the history have it: the new entry, and the
// one that it has replaced. A view of bytes in the form of src/storage/FORMAT.txt.
class Record {
 public:
  // Null: the key is removed, or did not exist. Without `keeps_old_value` the record only notes
  // that there was a value.
  struct Content {
    Position position = 0;
    std::string_view key;
    const Entry* entry = nullptr;
    const EntryInRange* before = nullptr;
    bool keeps_old_value = true;
  };
  static std::size_t size_of(const Content& content);
  static void write(const Content& content, char* to);

  // `bytes` must begin with a record, and outlive the object.
  explicit Record(const char* bytes) : bytes_(bytes) { std::memcpy(&head_, bytes, sizeof head_); }

  std::string_view bytes() const { return {bytes_, size()}; }
  std::size_t size() const {
    return sizeof head_ + head_.key_size + side_size(kHasEntry, head_.value_size) +
           side_size(kHasBefore, head_.old_value_size);
  }
  Position position() const { return head_.position; }
  std::string_view key() const { return {bytes_ + sizeof head_, head_.key_size}; }
  bool is_put() const { return (head_.flags & kHasEntry) != 0; }
  // 1 if it creates its key, -1 if it removes it, else 0. Only for the records of a history.
  int growth() const { return (is_put() ? 1 : 0) - ((head_.flags & kHasBefore) != 0 ? 1 : 0); }
  std::optional<EntryInRange> entry() const;
  // EntryInRange::missing_bytes is not 0 if the old value was not kept.
  std::optional<EntryInRange> before() const;

 private:
  static_assert(std::endian::native == std::endian::little, "the files have these bytes");
  enum Flags : std::uint16_t { kHasEntry = 1, kHasBefore = 2, kLacksOldValue = 4 };
  struct [[gnu::packed]] Head {
    Position position;
    std::uint32_t value_size;
    std::uint32_t old_value_size;
    std::uint16_t key_size;
    std::uint16_t flags;
  };
  // Comes before each of the two values.
  struct Numbers {
    std::uint64_t version;
    Position created;
    Position modified;
    LeaseId lease;
  };

  std::size_t side_size(Flags side, std::size_t value_size) const {
    return (head_.flags & side) == 0 ? 0 : sizeof(Numbers) + value_size;
  }
  EntryInRange side_at(std::size_t offset, std::size_t value_size) const;

  const char* bytes_;
  Head head_{};
};

// Calls `visit` for each record in these bytes, until it returns false. Returns false then.
bool visit_records(std::string_view bytes, const auto& visit) {
  for (std::size_t at = 0; at < bytes.size();) {
    const Record record(bytes.data() + at);
    if (!visit(record)) return false;
    at += record.size();
  }
  return true;
}

// Consecutive records, at least one. Their bytes never change, so any thread may read them.
struct RecordSlice {
  std::shared_ptr<const char[]> owner;
  std::string_view bytes;
  Position last = 0;  // of the last record; the next slice may go on with that position
};
using RecordSlices = std::vector<RecordSlice>;

}  // namespace rkv::kv
