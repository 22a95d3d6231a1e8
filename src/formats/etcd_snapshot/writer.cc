#include "formats/etcd_snapshot/writer.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <memory>
#include <tuple>
#include <utility>

#include "base/bytes.h"

namespace rkv::snapshot {
namespace {

constexpr std::size_t kUnwrittenSpoolMax = std::size_t{1} << 20;
constexpr std::uint64_t kEndedLeaseTtlSeconds = 2;
// No key of a tree is longer than a Place, so this many fit into a page.
constexpr std::size_t kChildrenMax = 120;

template <typename Struct>
std::string_view bytes_of(const Struct& object) {
  return {reinterpret_cast<const char*>(&object), sizeof object};
}

Status spool_failure(ssize_t count) {
  return Status::unavailable(count < 0 ? std::strerror(errno) : "the spool is cut off");
}

}  // namespace

Writer::~Writer() { close(spool_); }

// ---- The input ----

Status Writer::add(KeyRecord record) {
  // Releases before 0.1.0's second one did not note when a key was created.
  if (record.created == 0) record.created = record.modified;
  if (record.lease != 0) used_leases_.insert(record.lease);
  const std::size_t before = unwritten_.size();
  append_key_record(unwritten_, record);
  const auto size = static_cast<std::uint32_t>(unwritten_.size() - before);
  records_.push_back({record.modified, std::exchange(spooled_bytes_, spooled_bytes_ + size), size});
  return unwritten_.size() < kUnwrittenSpoolMax ? Status() : flush();
}

Status Writer::flush() {
  for (std::string_view rest = unwritten_; !rest.empty();) {
    const ssize_t count = write(spool_, rest.data(), rest.size());
    if (count <= 0) return spool_failure(count);
    rest.remove_prefix(static_cast<std::size_t>(count));
  }
  unwritten_.clear();
  return {};
}

// ---- The plan ----

Status Writer::finish(std::vector<LeaseRecord> leases, Position next_revision) {
  for (const LeaseRecord& each : leases) used_leases_.erase(each.id);
  for (const kv::LeaseId id : used_leases_) leases.push_back({id, kEndedLeaseTtlSeconds});
  Pairs lease_pairs;
  for (const LeaseRecord& each : leases) {
    auto& [key, value] = lease_pairs.emplace_back(std::string(), encode_lease_record(each));
    append_uint64(key, each.id);
  }
  const std::string mark = place_of(next_revision, 0);
  Pairs buckets;
  buckets.emplace_back("key", plan_tree(spooled_items()));
  buckets.emplace_back("lease", plan_tree(items_of(std::move(lease_pairs))));
  buckets.emplace_back("meta", plan_tree(items_of({{"confState", "{}"},  // etcd 3.6 wants it
                                                   {"finishedCompactRev", mark},
                                                   {"scheduledCompactRev", mark}})));
  plan_tree(items_of(std::move(buckets), LeafElement::kIsBucket));
  return flush();
}

Writer::Items Writer::items_of(Pairs pairs, std::uint32_t flags) {
  std::ranges::sort(pairs);
  const auto all = std::make_shared<const Pairs>(std::move(pairs));
  return {all->size(), [all](std::size_t i) { return (*all)[i].first; },
          [all](std::size_t i) { return (*all)[i].second.size(); },
          [all](std::size_t i, std::string& out) {
            out += (*all)[i].second;
            return Status();
          },
          flags};
}

Writer::Items Writer::spooled_items() {
  std::ranges::sort(records_, {},
                    [](const Spooled& it) { return std::tie(it.modified, it.offset); });
  for (std::size_t i = 1; i < records_.size(); ++i) {
    const Spooled& earlier = records_[i - 1];
    if (earlier.modified == records_[i].modified) records_[i].index = earlier.index + 1;
  }
  return {records_.size(),
          [this](std::size_t i) { return place_of(records_[i].modified, records_[i].index); },
          [this](std::size_t i) -> std::size_t { return records_[i].size; },
          [this](std::size_t i, std::string& out) {
            const Spooled& record = records_[i];
            out.resize(out.size() + record.size);
            const ssize_t count = pread(spool_, &out[out.size() - record.size], record.size,
                                        static_cast<off_t>(record.offset));
            return count == record.size ? Status() : spool_failure(count);
          }};
}

std::string Writer::plan_tree(Items items) {
  const std::size_t first_leaf = nodes_.size();
  Node leaf{.tree = static_cast<std::uint8_t>(trees_.size())};
  std::size_t size = sizeof(PageHead);
  for (std::size_t i = 0; i < items.count; ++i) {
    const std::size_t cost = kElementSize + items.key(i).size() + items.value_size(i);
    if (leaf.count != 0 && size + cost > kPageSize) {
      add_node(leaf, std::exchange(size, sizeof(PageHead)));
      leaf = {.first = i, .tree = leaf.tree};
    }
    ++leaf.count;
    size += cost;
  }
  add_node(leaf, size);
  trees_.push_back(std::move(items));
  plan_branches(first_leaf);
  return std::string(bytes_of(BucketHead{nodes_.back().page}));
}

// A branch with one child makes etcd's compaction panic, so the children are shared out evenly.
void Writer::plan_branches(std::size_t first_child) {
  while (nodes_.size() - first_child > 1) {
    std::size_t left = nodes_.size() - first_child;
    for (std::size_t branches = (left + kChildrenMax - 1) / kChildrenMax; branches > 0;
         --branches) {
      const auto count = static_cast<std::uint16_t>(left / branches);
      add_node({.first = first_child, .count = count, .is_leaf = false}, kPageSize);
      first_child += count;
      left -= count;
    }
  }
}

void Writer::add_node(const Node& node, std::size_t size) {
  nodes_.emplace_back(node).page = pages_;
  pages_ += (size + kPageSize - 1) / kPageSize;
}

// ---- The output ----

Result<std::string> Writer::next(std::size_t size_min) {
  if (sent_nodes_ == nodes_.size())
    return std::exchange(is_digest_sent_, true) ? "" : hash_.finish();
  std::string part;
  if (sent_nodes_ == 0) {
    append_meta(0, part);
    append_meta(1, part);
  }
  do {
    if (Status status = append_node(sent_nodes_++, part); !status.ok()) return status;
  } while (part.size() < size_min && sent_nodes_ < nodes_.size());
  hash_.add(part);
  return part;
}

void Writer::append_meta(std::uint64_t number, std::string& out) const {
  Meta meta{.page_size = kPageSize,
            .buckets = {nodes_.back().page},
            .pages = pages_,
            .transaction = number};
  meta.checksum = meta.own_checksum();
  out += bytes_of(PageHead{number, PageHead::kMeta});
  out += bytes_of(meta);
  out.resize((number + 1) * kPageSize);
}

std::string Writer::first_key_of(const Node& node) const {
  return node.is_leaf ? trees_[node.tree].key(node.first) : first_key_of(nodes_[node.first]);
}

Status Writer::append_node(std::size_t index, std::string& out) const {
  const Node& node = nodes_[index];
  const Items& items = trees_[node.tree];
  const std::uint64_t pages =
      (index + 1 < nodes_.size() ? nodes_[index + 1].page : pages_) - node.page;
  const std::size_t begin = out.size();
  out += bytes_of(PageHead{node.page, node.is_leaf ? PageHead::kLeaf : PageHead::kBranch,
                           node.count, static_cast<std::uint32_t>(pages - 1)});
  std::size_t element = out.size();
  out.resize(element + node.count * kElementSize);
  for (std::size_t i = node.first; i < node.first + node.count; ++i, element += kElementSize) {
    const std::string key = node.is_leaf ? items.key(i) : first_key_of(nodes_[i]);
    const auto offset = static_cast<std::uint32_t>(out.size() - element);
    const auto key_size = static_cast<std::uint32_t>(key.size());
    out += key;
    if (!node.is_leaf) {
      out.replace(element, kElementSize, bytes_of(BranchElement{offset, key_size, nodes_[i].page}));
      continue;
    }
    const auto value_size = static_cast<std::uint32_t>(items.value_size(i));
    out.replace(element, kElementSize,
                bytes_of(LeafElement{items.flags, offset, key_size, value_size}));
    if (Status status = items.append_value(i, out); !status.ok()) return status;
  }
  out.resize(begin + pages * kPageSize);
  return {};
}

}  // namespace rkv::snapshot
