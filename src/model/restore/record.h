#pragma once

#include <cstdint>
#include <string>

#include "base/ids.h"
#include "base/limits.h"
#include "base/xdr.h"
#include "model/cluster/release.h"
#include "model/kv/entry.h"

namespace rkv::restore {

// A key or a lease of a backup: kv_restore_record in kv.x.
//
// A dump has keys only. Their revisions are 0, as is a version that is not known, and each has the
// TTL of its lease.
// A snapshot begins with its leases, as records without a key. Its keys have no TTL.
struct Record {
  std::string key;
  kv::Entry entry;
  std::uint64_t ttl_ms = 0;
  static void fields(auto& io, auto& it) {
    io(xdr::bytes(it.key, kLargeBounds.key_size), it.entry, it.entry.lease, it.ttl_ms);
  }
};

// What a backup holds: kv_restore_contents.
struct Contents {
  bool is_snapshot = false;
  Position revision = 0;  // of the cluster that it is from; 0: not known
  Level level = 0;        // that a cluster needs for it
  std::uint64_t keys = 0;
  std::uint64_t bytes = 0;  // of the keys and values
  std::uint64_t leases = 0;
  std::uint64_t lease_memory_bytes = 0;  // kv::LeaseTable::bytes()

  // As the limit of size counts it.
  std::uint64_t size_bytes() const { return bytes + kSizeOverhead * (keys + leases); }
  bool operator==(const Contents&) const = default;
  static void fields(auto& io, auto& it) {
    io(it.is_snapshot, it.revision, it.level, it.keys, it.bytes, it.leases, it.lease_memory_bytes);
  }
};

// The level that a cluster needs for this key of a dump.
inline Level level_of(const Record& record) {
  if (record.key.size() > kKeySizeMax || record.entry.value.size() > kValueSizeMax) {
    return kLevel050;
  }
  return record.entry.lease == 0 ? 0 : kLevelOfLeases;
}

}  // namespace rkv::restore
