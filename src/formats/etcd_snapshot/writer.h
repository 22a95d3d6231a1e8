#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "formats/etcd_snapshot/format.h"

namespace rkv::snapshot {

// Makes a snapshot that etcd 3.4 and later restore. The file has its keys in the order of their
// revisions, and begins with its size. So the writer first spools all keys to a file, and keeps
// kBytesPerKey of memory for each. Its functions block. For one thread at a time.
class Writer {
 public:
  static constexpr std::size_t kBytesPerKey = 48;  // at most

  // `spool`: the descriptor of an empty file. The object closes it.
  explicit Writer(int spool) : spool_(spool) {}
  ~Writer();
  Writer(const Writer&) = delete;
  Writer& operator=(const Writer&) = delete;

  // Each key must come once. A failure is one of the spool.
  Status add(KeyRecord record);
  // Ends the input. A lease of a key that `leases` lacks has ended meanwhile, and gets the shortest
  // time to live. etcd goes on at `next_revision`, and takes all below it as compacted.
  Status finish(std::vector<LeaseRecord> leases, Position next_revision);

  // After finish(): the bytes of the file before its digest, and its next part. A part has at least
  // `size_min` bytes unless it is the last one. The digest comes alone, and then empty parts.
  std::uint64_t size() const { return pages_ * kPageSize; }
  Result<std::string> next(std::size_t size_min);

 private:
  static constexpr std::size_t kPageSize = 4096;

  struct Spooled {
    Position modified = 0;
    std::uint64_t offset = 0;
    std::uint32_t size = 0;
    std::uint32_t index = 0;  // within its revision
  };
  // The elements of the leaves of one tree, in their order.
  struct Items {
    std::size_t count = 0;
    std::function<std::string(std::size_t i)> key;
    std::function<std::size_t(std::size_t i)> value_size;
    std::function<Status(std::size_t i, std::string& out)> append_value;
    std::uint32_t flags = 0;
  };
  // A page with its overflow. The elements of a leaf are items, and those of a branch are nodes.
  struct Node {
    std::uint64_t page = 0;
    std::uint64_t first = 0;
    std::uint16_t count = 0;
    std::uint8_t tree = 0;  // in trees_
    bool is_leaf = true;
  };
  using Pairs = std::vector<std::pair<std::string, std::string>>;

  static Items items_of(Pairs pairs, std::uint32_t flags = 0);
  Status flush();
  Items spooled_items();
  // Returns the bucket's head, as the root tree has it.
  std::string plan_tree(Items items);
  void plan_branches(std::size_t first_child);
  void add_node(const Node& node, std::size_t size);
  std::string first_key_of(const Node& node) const;
  void append_meta(std::uint64_t number, std::string& out) const;
  Status append_node(std::size_t index, std::string& out) const;

  const int spool_;
  std::string unwritten_;
  std::uint64_t spooled_bytes_ = 0;  // with those
  std::deque<Spooled> records_;
  std::set<kv::LeaseId> used_leases_;
  std::vector<Items> trees_;
  std::deque<Node> nodes_;  // in the order of their pages; the last one is the root
  std::uint64_t pages_ = 2;
  std::size_t sent_nodes_ = 0;
  bool is_digest_sent_ = false;
  Sha256 hash_;
};

}  // namespace rkv::snapshot
