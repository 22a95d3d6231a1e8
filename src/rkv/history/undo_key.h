#pragma once

#include <absl/functional/function_ref.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/xdr.h"
#include "model/kv/event.h"
#include "model/kv/transaction.h"

namespace rkv::cli {

// What an undo knows of a key that its revisions have changed, and what it decides for it. Pure.
struct UndoKey {
  enum class Verdict {
    kPut,
    kOverwritten,  // it was put, but another client had put and deleted it a moment before
    kRemove,
    kDone,  // the key is as wanted
    // These leave the key alone.
    kChanged,
    kOnLease,
    kLeaseIsLost,  // the lease has ended, or is of another owner
    kOfLock,
  };
  // An entry without its value. All is 0 if the key is missing.
  struct Head {
    Position modified = 0;
    kv::LeaseId lease = 0;
    std::uint32_t size = 0;

    bool exists() const { return modified != 0; }
    static void fields(auto& io, auto& it) { io(it.modified, it.lease, it.size); }
  };

  std::string key;
  Head wanted;
  std::string value;  // the wanted one
  Head present;
  bool has_value = false;  // see_entry() has found the wanted value
  bool is_changed = false;
  bool had_lease = false;
  bool was_of_lock = false;
  Position replaced_at = 0;  // the revision of take_back()
  std::uint64_t number = 0;  // in its plan, from 0

  // Wants the entry before this change. The value is not set.
  void take_back(const kv::Event& change);
  // Takes each change from that one on. `is_later`: the undo must not overwrite it.
  void see_change(const kv::Event& change, bool is_later);
  // Whether the verdict needs see_entry().
  bool may_have_value() const {
    return wanted.exists() && present.exists() && wanted.size == present.size;
  }
  // Takes what a read of the key has found now.
  void see_entry(const std::optional<kv::Entry>& entry);

  // `may_use`: whether a lease lives, and is open to the caller.
  Verdict verdict(bool with_leases, absl::FunctionRef<bool(kv::LeaseId)> may_use) const;
  // For kPut and kRemove: adds the write, and the condition that the key is still as it was seen.
  void add_to(kv::Transaction& transaction) const;

  static void fields(auto& io, auto& it) {
    io(xdr::bytes(it.key, kLargeBounds.key_size), it.wanted,
       xdr::bytes(it.value, kLargeBounds.value_size), it.present, it.had_lease);
  }
};

// The keys of one transaction. It keeps to kPlainBounds, unless one key alone is over them.
struct UndoBatch {
  std::vector<UndoKey> keys;

  bool has_room_for(const UndoKey& further) const;
};

}  // namespace rkv::cli
