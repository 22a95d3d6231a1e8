#pragma once

#include <absl/container/btree_set.h>
#include <tsl/robin_set.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "base/key_hash.h"
#include "kv/history.h"
#include "kv/scan.h"
#include "kv/store.h"
#include "storage/row.h"

namespace rkv::storage {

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

  // The entry of a key, valid until the next change.
  std::optional<kv::EntryInRange> find(std::string_view key) const;
  // Copies the entry of a key. Returns false if there is no such key.
  bool find(std::string_view key, kv::Entry& entry) const;
  // Applies the changes in their order. `coordination` is told of each, unless it is null.
  void change(const std::vector<kv::Change>& changes, kv::Coordination* coordination = nullptr);
  // Adds an entry whose key must come after all others.
  void append(const kv::EntryInRange& entry);

  std::size_t size() const { return rows_.size(); }
  // The bytes of all keys and values.
  std::uint64_t bytes() const { return bytes_; }
  // The bytes of the longest key that the table has ever had.
  std::size_t longest_key() const { return longest_key_; }
  // As kv::scan_entries().
  kv::ScanPage scan(const kv::History& history, const kv::Scan& scan, Position now) const;
  // The same with Scan::as_of.
  kv::ScanPage scan(const kv::Coordination& coordination, const kv::Scan& scan) const;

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

  void put(const kv::EntryInRange& entry, Shard& shard, Shard::iterator found);
  void remove(Shard& shard, Shard::iterator found);

  RowHash hash_;
  absl::btree_set<Owner, Less> rows_;
  std::vector<Shard> shards_;
  std::uint64_t bytes_ = 0;
  std::size_t longest_key_ = 0;
};

}  // namespace rkv::storage
