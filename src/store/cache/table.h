#pragma once

#include <absl/container/btree_set.h>
#include <absl/functional/function_ref.h>
#include <tsl/robin_set.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/key_hash.h"
#include "model/kv/changes.h"
#include "model/kv/scan.h"
#include "store/cache/row.h"
#include "store/history/overlay.h"

namespace rkv::kv {

// Keys and their entries in memory. A tree orders them by key, to read many of them. Hash tables
// beside it find single keys, which is by far the most frequent use. They are many small ones, and
// grow one at a time: so no change takes long, however many keys there are. For one thread.
class Table {
 public:
  // `seed` is that of KeyHash.
  explicit Table(std::uint64_t seed = 0);
  // A table that was moved from may only be destroyed.
  Table(Table&&) = default;
  Table& operator=(Table&&) = delete;

  // The entry of a key, valid until the next change. Marks its row as used.
  std::optional<EntryInRange> find(std::string_view key) const;
  // Makes a change, and returns whether the key had a row. `note` sees its entry before; else null.
  bool change(const Change& change, absl::FunctionRef<void(const EntryInRange* before)> note);
  // Adds or replaces an entry, which may be a head.
  void put(const EntryInRange& entry);
  // Adds an entry whose key must come after all others.
  void append(const EntryInRange& entry);

  std::size_t size() const { return rows_.size(); }
  // About the bytes that it has allocated: now, and if it had only heads.
  std::size_t memory() const { return head_bytes_ + value_bytes_; }
  std::size_t memory_of_heads() const { return head_bytes_; }

  // A clock: visits the next rows in a circle, until memory() is at most `bytes_max`. A row that
  // is marked as used only loses the mark. `judge` decides about the others.
  enum class Verdict { kKeep, kDropValue, kDropRow };
  void sweep(std::size_t rows, std::size_t bytes_max,
             absl::FunctionRef<Verdict(const EntryInRange& entry)> judge);

  void visit_keys(const Range& range, absl::FunctionRef<void(std::string_view key)> visit) const;
  // Overlay::page() with these rows as the base. Marks none as used.
  std::optional<ScanPage> page(const Overlay& overlay) const;

 private:
  static constexpr std::size_t kShards = 256;
  static constexpr float kLoadMax = 0.8F;  // of a shard
  static constexpr bool kKeepsHashes = true;

  struct Owner {
    mutable Row::Ptr row;  // only ever replaced by a row of the same key
  };
  struct Less {
    using is_transparent = void;  // NOLINT(readability-identifier-naming): the standard's name
    static std::string_view key_of(std::string_view key) { return key; }
    static std::string_view key_of(const Owner& owner) { return owner.row->key(); }
    template <typename A, typename B>
    bool operator()(const A& a, const B& b) const {
      return key_of(a) < key_of(b);
    }
  };
  struct RowHash {
    KeyHash hash;
    std::size_t operator()(std::string_view key) const { return hash(key); }
    std::size_t operator()(const Row* row) const { return hash(row->key()); }
  };
  struct IsSameKey {
    using is_transparent = void;  // NOLINT(readability-identifier-naming): the standard's name
    static std::string_view key_of(std::string_view key) { return key; }
    static std::string_view key_of(const Row* row) { return row->key(); }
    template <typename A, typename B>
    bool operator()(A a, B b) const {
      return key_of(a) == key_of(b);
    }
  };
  // Used only for look-ups, never iterated. The slots are adjacent in memory and hold a part of the
  // hash, so a search usually reads one slot and the row.
  using Shard = tsl::robin_set<Row*, RowHash, IsSameKey, std::allocator<Row*>, kKeepsHashes>;

  // The highest bits, as a shard itself uses the lowest ones.
  static std::size_t shard_of(std::size_t hash) { return hash >> 56U; }

  void put(const EntryInRange& entry, Shard& shard, Shard::iterator found);
  void count(const EntryInRange& entry);
  void uncount(const EntryInRange& entry);

  RowHash hash_;
  absl::btree_set<Owner, Less> rows_;
  std::vector<Shard> shards_;
  std::size_t head_bytes_ = 0;
  std::size_t value_bytes_ = 0;
  std::string hand_;  // the key at which sweep() goes on
};

}  // namespace rkv::kv
