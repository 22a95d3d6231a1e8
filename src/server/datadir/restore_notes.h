#pragma once

#include <cstddef>
#include <cstdint>
#include <ctime>
#include <string>

#include "base/ids.h"
#include "base/xdr.h"
#include "model/restore/messages.h"

namespace rkv::datadir {

// What the metadata of a replica says about restores.

// 16 bytes. The id of the cluster is --cluster-id XOR these, so that the option may stay.
constexpr const char* kRestoredKey = "restored";
// The file of --restore: backup::BackupFile::header_hex(), a blank, and its absolute path or "-".
constexpr const char* kRestoredFromKey = "restored_from";
// What a start has last found at that path.
constexpr const char* kRestoredFileKey = "restored_file";
// LastRestore.
constexpr const char* kLastRestoreKey = "last_restore";
// FormerIds.
constexpr const char* kFormerIdsKey = "former";

struct LastRestore {
  std::uint64_t unix_time_s = 0;  // 0: there was none
  std::string source;

  static LastRestore just_now(const std::string& source) {
    return {static_cast<std::uint64_t>(std::time(nullptr)),
            source.substr(0, restore::kSourceSizeMax)};
  }
  static void fields(auto& io, auto& it) {
    io(it.unix_time_s, xdr::bytes(it.source, restore::kSourceSizeMax));
  }
};

// `id` XOR a value of kRestoredKey, which may be empty.
inline ClusterId restored_cluster(ClusterId id, const std::string& restored) {
  for (std::size_t i = 0; i < id.bytes.size() && i < restored.size(); ++i) {
    id.bytes[i] ^= static_cast<std::uint8_t>(restored[i]);
  }
  return id;
}

// The value of kRestoredKey with which the option `given` stands for `cluster`.
inline std::string restored_value(const ClusterId& given, const ClusterId& cluster) {
  return xdr::encode(restored_cluster(given, xdr::encode(cluster)));
}

}  // namespace rkv::datadir
