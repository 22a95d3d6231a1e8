#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "model/cluster/member_list.h"
#include "model/cluster/release.h"
#include "model/kv/command.h"
#include "model/kv/entry.h"
#include "model/kv/lease.h"

namespace rkv::kv {

// A key with its new entry, or with nothing if the key is removed.
struct Change {
  std::string key;
  std::optional<Entry> entry;
  std::uint8_t step = 0;  // of a transaction: the last one of its branch that has changed the key
};

// Identifies a reply that is kept for retries: a client, and the write that the reply is for.
struct ReplyId {
  std::uint64_t client = 0;  // never 0
  std::uint64_t sequence = 0;
  auto operator<=>(const ReplyId&) const = default;
};

// The reply to a write, kept so that a retry gets it and is not applied again.
struct Reply {
  Applied applied;                      // never kExpired or kFull
  std::uint64_t first_outstanding = 0;  // of the client, as known after this write
  bool operator==(const Reply&) const = default;
};

// A reply to keep from now on, or (nothing) to drop.
struct ReplyChange {
  ReplyId id;
  std::optional<Reply> reply;
};

// The settings that are a part of the state. A change of one must copy the others.
struct StateMarks {
  Level level = 0;               // which commands may be in the log
  Position compacted = 0;        // the history below this position must not be read
  std::uint64_t size_limit = 0;  // bytes, see size_limit.h; 0: none
  bool operator==(const StateMarks&) const = default;
  // Without a limit, the encoding is that of release 0.2.0.
  static void fields(auto& io, auto& it) {
    bool has_limit = it.size_limit != 0;
    io(it.level, it.compacted, has_limit);
    if (has_limit) io(it.size_limit);
  }
};

// The changes at one position that are not changes of entries.
struct OtherChanges {
  std::vector<ReplyChange> replies = {};
  std::optional<std::uint64_t> epoch = {};  // of the session table: the one that begins
  std::optional<MembersAt> members = {};    // the list that is in force from the next position on
  std::vector<LeaseChange> leases = {};
  std::optional<StateMarks> marks = {};
};

}  // namespace rkv::kv
