#pragma once

#include <rocksdb/status.h>

#include <cstddef>
#include <string>

#include "base/bytes.h"
#include "base/status.h"

namespace rkv::storage {

inline std::string one_line(const rocksdb::Status& status) {
  constexpr std::size_t kLengthMax = 300;
  return printable(status.ToString(), kLengthMax);
}

// Whether RocksDB has found a wrong checksum, or a file that is short or missing. An I/O error is
// no damage, because it may pass.
inline bool is_damage(const rocksdb::Status& status) {
  return status.IsCorruption() || status.IsPathNotFound();
}

// kInternal, with Cause::kStateDamaged if it is damage.
inline Status failure_of(const std::string& what, const rocksdb::Status& status) {
  return {StatusCode::kInternal, what + ": " + one_line(status),
          is_damage(status) ? Cause::kStateDamaged : Cause::kOther};
}

// A record has a right checksum, but cannot be decoded.
inline Status bad_record(const std::string& what, const Status& why) {
  return {StatusCode::kInternal, what + ": " + why.reason(), Cause::kStateDamaged};
}

}  // namespace rkv::storage
