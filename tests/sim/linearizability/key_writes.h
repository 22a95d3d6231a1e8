#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "operation.h"

namespace rkv::linearizability {

// The state of a key after a write, or when it was read, as far as it is known.
struct KeyState {
  bool is_there = false;
  std::optional<std::string> value;
  std::optional<std::uint64_t> version;
  // The slots of the write that created the key and of its last change.
  std::optional<std::uint64_t> created;
  std::optional<std::uint64_t> modified;
};

// Whether a read that returned `seen` can have found the state `made`.
bool fits(const KeyState& made, const KeyState& seen);

// The writes of one key in a recording.
struct KeyWrites {
  struct Write {
    KeyState state;
    bool is_made_anew = false;  // the same write had removed the key before
    const Operation* operation = nullptr;
  };
  struct Elsewhere {
    KeyState state;
    Time since = 0;
  };

  std::map<std::uint64_t, Write> by_slot;
  // Writes with unknown slots: their possible results, and the times of their requests.
  std::vector<Elsewhere> elsewhere;
  std::optional<Time> anything_from;  // since then an unknown write may have produced any state
  bool is_ambiguous = false;          // two writes have the same slot

  // The last write up to a slot; null if there is none.
  const Write* last_up_to(std::uint64_t slot) const;
  // Whether a write with an unknown slot may have happened by then.
  bool may_be_unknown_at(Time time) const;
};

// For every key that some write names. Removing a range counts as a write of those keys in it.
std::map<std::string, KeyWrites> writes_by_key(const Recording& recording);

}  // namespace rkv::linearizability
