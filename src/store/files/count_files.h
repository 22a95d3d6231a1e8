#pragma once

#include <cstdint>
#include <optional>

#include "base/env/folder.h"
#include "base/ids.h"
#include "store/cache/key_counts.h"
#include "store/files/frames.h"

namespace rkv::storage {

// The counts of a state on disk, in files that FORMAT.txt describes. They only save the next start
// a pass over the state. So damage or a failed write is no error. Its calls block on the disk. For
// one thread at a time.
class CountFiles {
 public:
  // `folder` must outlive the object.
  explicit CountFiles(env::Folder& folder) : folder_(folder) {}

  // Returns the counts of this cluster at this position, or none if no file has them. Until this
  // is called, it writes nothing.
  kv::StretchTallies open(const ClusterId& cluster, Position position);
  // Takes all that kv::KeyCounts::take_changes() has returned since the last call, which leads to
  // `position`. Call it before the state is written. The counts of the save before stay until the
  // next call.
  void append(Position position, const kv::CountChanges& changes);

 private:
  std::optional<kv::StretchTallies> read(Position file, Position position) const;
  void remove_other_files();

  env::Folder& folder_;
  std::optional<ClusterId> cluster_;
  kv::StretchTallies tallies_;
  FramePlace end_;                // of the file with the last counts; offset 0: it takes no more
  std::uint64_t size_max_ = 0;    // of that file
  bool has_other_files_ = false;  // perhaps
};

}  // namespace rkv::storage
