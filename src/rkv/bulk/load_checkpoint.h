#pragma once

#include <cstdint>
#include <string>

#include "base/status.h"
#include "rkv/syntax/files.h"

namespace rkv::cli {

// The progress of loading a file into a cluster, recorded in FILE.loaded beside it: the number of
// keys, from the first one on, that are stored in the cluster. If that file is missing, a load
// starts from the beginning, which costs nothing but time. Several loads may use it at once: each
// record is true by itself, and the last one stays.
class LoadCheckpoint {
 public:
  // `form`: the options that say how the file is read; empty: none.
  // `stamp`: of the open file that the keys come from; `path` may name another file later.
  // `cluster`: the id of the cluster that they go to.
  LoadCheckpoint(const std::string& path, const FileStamp& stamp, std::string cluster,
                 std::string form = {});

  // Reads the record, if there is one. kInvalid if it belongs to another file, to this file before
  // it was changed, or to another cluster, which may lack keys that this one has.
  Status read();
  // The number of keys that need not be put again.
  std::uint64_t keys() const { return keys_; }

  Status note(std::uint64_t keys);
  // The load is complete. A record stays if a load into another cluster has written it meanwhile.
  void remove();

 private:
  const std::string checkpoint_path_;  // path of the record
  const FileStamp stamp_;
  const std::string cluster_;
  const std::string form_;
  std::uint64_t keys_ = 0;
};

}  // namespace rkv::cli
