#pragma once

#include <atomic>
#include <optional>
#include <string>
#include <vector>

#include "base/replicas_config.h"
#include "os/posix/task_thread.h"

namespace rkv::datadir {

// The file .addresses in a data directory keeps net::last_addresses() of the members across a
// restart. Each line has a host name and its addresses, with blanks between. The file is only a
// help while the name server fails, so it may be missing or damaged. For the loop's thread.
class AddressFile {
 public:
  // Reads the file. Names that this process has found already keep their addresses.
  explicit AddressFile(const std::string& directory);

  // Writes the file in the background if it differs. After a failure, the next call tries again.
  void save(const std::vector<ReplicaAddress>& members);

 private:
  const std::string path_;
  std::string content_;                   // as it was last read, or given to the writer
  std::atomic<bool> has_failed_ = false;  // the last write
  std::optional<posix::TaskThread> writer_;
};

}  // namespace rkv::datadir
