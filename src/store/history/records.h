#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "model/kv/entry.h"
#include "model/kv/tally.h"

namespace rkv::kv {

// Where a value lies in the file of the history that has its record.
struct [[gnu::packed]] ValuePlace {
  std::uint64_t frame = 0;   // the offset of its frame in the file
  std::uint32_t offset = 0;  // within the content of that frame
};

// A change of a key, as the journal and the files of the history have it: the new entry, and the
// one that it has replaced. A view of bytes in the form of src/store/FORMAT.txt.
class Record {
 public:
  enum class Side { kNew, kOld };

  // Null: the key is removed, or did not exist. Without `keeps_old_value` the record only notes
  // the size of that value.
  struct Content {
    Position position = 0;
    std::string_view key;
    const Entry* entry = nullptr;
    const EntryInRange* before = nullptr;
    bool keeps_old_value = true;
    std::uint8_t step = 0;  // see Change
  };
  static std::size_t size_of(const Content& content);
  static void write(const Content& content, char* to);

  // `bytes` must begin with a record, and outlive the object.
  explicit Record(const char* bytes) : bytes_(bytes) { std::memcpy(&head_, bytes, sizeof head_); }

  std::string_view bytes() const { return {bytes_, size()}; }
  std::size_t size() const { return offset_of(Side::kOld) + size_of(Side::kOld); }
  Position position() const { return head_.position; }
  std::string_view key() const { return {bytes_ + sizeof head_, head_.key_size}; }
  std::uint8_t step() const { return head_.step; }
  bool is_put() const { return has(Side::kNew); }
  bool creates_key() const { return is_put() && !has(Side::kOld); }
  // What it adds to the state.
  Tally growth() const { return tally_of(Side::kNew) - tally_of(Side::kOld); }
  // EntryInRange::missing_bytes is not 0 if the value lies apart, or was not kept.
  std::optional<EntryInRange> side(Side side) const;
  std::optional<EntryInRange> entry() const { return side(Side::kNew); }
  std::optional<EntryInRange> before() const { return side(Side::kOld); }

  // Nothing unless that value lies apart.
  std::optional<ValuePlace> place_of(Side side) const;
  // Appends a copy that has the places of the values instead of their bytes. Without `of_old`, the
  // copy lacks the replaced value.
  void append_apart(const ValuePlace& of_new, const std::optional<ValuePlace>& of_old,
                    std::string& to) const;

 private:
  static_assert(std::endian::native == std::endian::little, "the files have these bytes");
  enum Flags : std::uint8_t { kHasEntry = 1, kHasBefore = 2, kLacksOldValue = 4, kIsApart = 8 };
  struct [[gnu::packed]] Head {
    Position position;
    std::uint32_t value_size;
    std::uint32_t old_value_size;
    std::uint16_t key_size;
    std::uint8_t flags;
    std::uint8_t step;
  };
  // Comes before each of the two values.
  struct Numbers {
    std::uint64_t version;
    Position created;
    Position modified;
    LeaseId lease;
  };

  bool has(Side side) const {
    return (head_.flags & (side == Side::kNew ? kHasEntry : kHasBefore)) != 0;
  }
  bool lacks_value(Side side) const {
    return side == Side::kOld && (head_.flags & kLacksOldValue) != 0;
  }
  bool is_apart() const { return (head_.flags & kIsApart) != 0; }
  std::size_t value_size(Side side) const {
    return side == Side::kNew ? head_.value_size : head_.old_value_size;
  }
  Tally tally_of(Side side) const {
    return has(side) ? Tally{1, head_.key_size + value_size(side)} : Tally();
  }
  std::size_t size_of(Side side) const {
    if (!has(side)) return 0;
    if (lacks_value(side)) return sizeof(Numbers);
    return sizeof(Numbers) + (is_apart() ? sizeof(ValuePlace) : value_size(side));
  }
  std::size_t offset_of(Side side) const {
    return sizeof head_ + head_.key_size + (side == Side::kNew ? 0 : size_of(Side::kNew));
  }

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
