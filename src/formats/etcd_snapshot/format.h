#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "model/kv/entry.h"

struct evp_md_ctx_st;

namespace rkv::snapshot {

// The format of etcd's snapshot, which is a file of bbolt: B+trees in pages. The numbers of pages
// are little-endian, and those in etcd's keys big-endian.
//
// Pages 0 and 1 have a Meta. The root tree names the buckets, which are trees too:
//     key     a Place, perhaps with kDeleteMark, leads to a KeyRecord. A key's last one counts
//     lease   an id of 8 bytes leads to a LeaseRecord
//     meta    has the revisions of the last compaction, each as a Place
// A snapshot ends with the SHA-256 of all before it. The file `db` of a member has none.

static_assert(std::endian::native == std::endian::little,
              "the structs below are bytes of the file");

constexpr std::size_t kDigestSize = 32;
constexpr std::size_t kMarkedSize = 20;  // is_snapshot() looks at so many bytes

struct PageHead {
  enum Kind : std::uint16_t { kBranch = 1, kLeaf = 2, kMeta = 4 };
  std::uint64_t number = 0;
  std::uint16_t kind = 0;
  std::uint16_t count = 0;     // of the elements, which follow
  std::uint32_t overflow = 0;  // further pages that belong to this one; they have no head
};
// An offset leads from its element to the key. In a leaf, the value follows the key.
struct BranchElement {
  std::uint32_t offset = 0;
  std::uint32_t key_size = 0;  // of the child's first key
  std::uint64_t child = 0;
};
struct LeafElement {
  static constexpr std::uint32_t kIsBucket = 1;
  std::uint32_t flags = 0;
  std::uint32_t offset = 0;
  std::uint32_t key_size = 0;
  std::uint32_t value_size = 0;
};
constexpr std::size_t kElementSize = 16;
// A value in the root tree. With root page 0, a leaf follows in the value.
struct BucketHead {
  std::uint64_t root = 0;
  std::uint64_t sequence = 0;
};
struct Meta {
  std::uint32_t magic = 0xED0CDAED;
  std::uint32_t version = 2;
  std::uint32_t page_size = 0;
  std::uint32_t flags = 0;
  BucketHead buckets = {};
  std::uint64_t free_list = UINT64_MAX;  // none
  std::uint64_t pages = 0;
  std::uint64_t transaction = 0;  // the Meta with the higher one counts
  std::uint64_t checksum = 0;

  std::uint64_t own_checksum() const;
};

// Whether a file that begins with these bytes is of bbolt.
bool is_snapshot(std::string_view beginning);

// A Place is a revision, '_', and the index of a change within that revision.
constexpr std::size_t kPlaceSize = 17;
constexpr char kDeleteMark = 't';
std::string place_of(Position revision, std::uint64_t index);

// The records are messages of protobuf. A decoded one refers to its bytes. Nothing: they are wrong.
using KeyRecord = kv::EntryInRange;
void append_key_record(std::string& out, const KeyRecord& record);
std::optional<KeyRecord> decode_key_record(std::string_view bytes);
struct LeaseRecord {
  kv::LeaseId id = 0;
  std::uint64_t ttl_s = 0;
};
std::string encode_lease_record(const LeaseRecord& record);
std::optional<LeaseRecord> decode_lease_record(std::string_view bytes);

class Sha256 {
 public:
  Sha256();
  void add(std::string_view bytes);
  // kDigestSize bytes. Call it once.
  std::string finish();

 private:
  std::unique_ptr<evp_md_ctx_st, void (*)(evp_md_ctx_st*)> context_;
};

}  // namespace rkv::snapshot
