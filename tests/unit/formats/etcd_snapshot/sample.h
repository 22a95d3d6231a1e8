#pragma once

#include <sys/mman.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "formats/etcd_snapshot/writer.h"

namespace rkv::snapshot {

using SampleKeys = std::map<std::string, kv::Entry>;

// The bytes of a snapshot.
inline std::string sample_of(const SampleKeys& keys, std::vector<LeaseRecord> leases,
                             Position next_revision) {
  Writer writer(memfd_create("spool", MFD_CLOEXEC));
  for (const auto& [key, entry] : keys) {
    RKV_CHECK(writer.add(kv::view_of(key, entry)).ok(), "the spool takes it");
  }
  RKV_CHECK(writer.finish(std::move(leases), next_revision).ok(), "the spool takes it");
  std::string file;
  for (std::string part; !(part = writer.next(1).value()).empty();) file += part;
  RKV_CHECK(file.size() == writer.size() + kDigestSize, "the size is as planned");
  return file;
}

}  // namespace rkv::snapshot
