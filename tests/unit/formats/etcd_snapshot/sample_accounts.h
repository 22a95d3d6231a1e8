#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "formats/etcd_snapshot/accounts.h"
#include "formats/etcd_snapshot/format.h"
#include "formats/etcd_snapshot/protobuf.h"

// Records of etcd's users and roles, and a file that has only them.

namespace rkv::snapshot {

using SampleRecords = std::vector<std::pair<std::string, std::string>>;  // names and bytes

inline std::string sample_hash() { return "$2a$04$" + std::string(53, 'h'); }

inline std::string sample_user(std::string_view name, std::string_view hash,
                               const std::vector<std::string>& roles) {
  std::string record;
  append_field(record, 1, name);
  append_field(record, 2, hash);
  for (const std::string& each : roles) append_field(record, 3, each);
  return record;
}

struct SamplePermission {
  std::uint64_t type = 0;
  std::string key;
  std::string range_end;
};

inline std::string sample_role(std::string_view name, const std::vector<SamplePermission>& all) {
  std::string record;
  append_field(record, 1, name);
  for (const SamplePermission& each : all) {
    std::string permission;
    append_field(permission, 1, each.type);
    append_field(permission, 2, each.key);
    append_field(permission, 3, each.range_end);
    append_field(record, 2, permission);
  }
  return record;
}

template <typename Struct>
std::string sample_bytes_of(const Struct& object) {
  return {reinterpret_cast<const char*>(&object), sizeof object};
}

inline std::string sample_leaf(PageHead head, const SampleRecords& records) {
  head.kind = PageHead::kLeaf;
  head.count = static_cast<std::uint16_t>(records.size());
  std::string elements;
  std::string data;
  for (const auto& [key, value] : records) {
    const std::size_t offset = records.size() * kElementSize - elements.size() + data.size();
    elements += sample_bytes_of(LeafElement{0, static_cast<std::uint32_t>(offset),
                                            static_cast<std::uint32_t>(key.size()),
                                            static_cast<std::uint32_t>(value.size())});
    data += key + value;
  }
  return sample_bytes_of(head) + elements + data;
}

// Reads a member's file that has these records in inline buckets, and authentication on.
inline Result<Accounts> read_sample_accounts(const SampleRecords& users,
                                             const SampleRecords& roles) {
  constexpr std::size_t kPageSize = 512;
  const auto bucket = [](const SampleRecords& records) {
    return sample_bytes_of(BucketHead()) + sample_leaf({}, records);
  };
  const SampleRecords buckets = {{"auth", bucket({{"authEnabled", "\1"}})},
                                 {"authRoles", bucket(roles)},
                                 {"authUsers", bucket(users)}};
  const auto overflow = static_cast<std::uint32_t>(sample_leaf({}, buckets).size() / kPageSize);
  Meta meta{.page_size = kPageSize, .buckets = {2}, .pages = 3 + overflow};
  meta.checksum = meta.own_checksum();
  std::string bytes;
  for (const std::uint64_t page : {0U, 1U}) {
    bytes += sample_bytes_of(PageHead{page, PageHead::kMeta}) + sample_bytes_of(meta);
    bytes.resize((page + 1) * kPageSize);
  }
  bytes += sample_leaf({.number = 2, .overflow = overflow}, buckets);
  bytes.resize(meta.pages * kPageSize);
  return read_accounts(BoltFile::open(Source::of_bytes(bytes)).value());
}

}  // namespace rkv::snapshot
