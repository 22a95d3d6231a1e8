#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "model/kv/lease.h"

namespace rkv::kv {

// A hash over every key, version, value and lease; kv_state_hash in kv.x defines it.
struct StateHash {
  std::array<std::uint8_t, 16> hash{};
  Position position = 0;          // the last write that it covers
  std::uint64_t keys = 0;         // the number of keys that it covers
  std::string to_string() const;  // `hash` in hexadecimal
};

// Makes a StateHash from keys and entries, which must be added in bytewise order of the keys.
class StateHasher {
 public:
  StateHasher();
  ~StateHasher();
  StateHasher(const StateHasher&) = delete;
  StateHasher& operator=(const StateHasher&) = delete;

  void add(std::string_view key, std::uint64_t version, std::string_view value, LeaseId lease = 0);
  // After all keys, in the order of the ids.
  void add(LeaseId id, const Lease& lease);
  // The hash of everything added; `position` is the last write that it covers.
  StateHash finish(Position position) const;

 private:
  struct State;
  std::unique_ptr<State> state_;
  std::uint64_t keys_ = 0;
};

}  // namespace rkv::kv
