#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/limits.h"
#include "base/xdr.h"

namespace rkv::kv {

// Names a lease; 0 is none.
using LeaseId = std::uint64_t;

// The entry of a key, as it is stored and as results return it. Encoded as kv_entry in kv.x, which
// has no lease.
struct Entry {
  std::string value;          // empty in a result that was not asked for it
  std::uint64_t version = 0;  // how often the key was written since it was created, from 1
  // The positions of the write that created the key, and of the last one. `created` is 0 if the key
  // was created before this was kept.
  Position created = 0;
  Position modified = 0;
  LeaseId lease = 0;  // the key is removed when this lease ends
  bool operator==(const Entry&) const = default;
  static void fields(auto& io, auto& it) {
    io(xdr::bytes(it.value, kLargeBounds.value_size), it.version, it.created, it.modified);
  }
};

// A view of a key and its entry.
struct EntryInRange {
  std::string_view key;
  std::string_view value;
  std::uint64_t version = 0;
  Position created = 0;
  Position modified = 0;
  LeaseId lease = 0;
  std::size_t missing_bytes = 0;  // not 0: the value is not in memory, and has this many bytes

  std::size_t value_size() const { return value.size() + missing_bytes; }
};

inline EntryInRange view_of(std::string_view key, const Entry& entry) {
  return {key, entry.value, entry.version, entry.created, entry.modified, entry.lease};
}
inline Entry copy_of(const EntryInRange& view) {
  return {std::string(view.value), view.version, view.created, view.modified, view.lease};
}
inline EntryInRange with_value(EntryInRange head, std::string_view value) {
  head.value = value;
  head.missing_bytes = 0;
  return head;
}
inline Entry without_value(const Entry& entry) {
  return {{}, entry.version, entry.created, entry.modified, entry.lease};
}

}  // namespace rkv::kv
