#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/status.h"
#include "model/cluster/member_list.h"
#include "os/posix/task_thread.h"
#include "replication/admission/disk_record.h"
#include "server/datadir/replica_files.h"
#include "store/rocks/rocks_database.h"

namespace rkv::datadir {

// Writes what a replica knows of itself into the metadata of its store. Under paxos it also keeps a
// copy in a file, from which a replica with a damaged store starts (store/rocks/damaged_state.h).
// For the loop's thread.
class OwnMetadata {
 public:
  // `newest` returns the newest member list, which goes into each copy. `files` must outlive the
  // object.
  OwnMetadata(ReplicaFiles& files, std::function<const MembersAt&()> newest);

  // Writes the first copy. `record` is the admission record that the store has.
  Status begin_copy(const admission::Record& record);

  // `done` runs when the value is durable, and in the copy.
  void put(const char* name, std::string value, std::function<void()> done);
  void save(const admission::Record& record, std::function<void()> done);

 private:
  storage::RocksDatabase::OwnMetadata copied_metadata() const;

  ReplicaFiles& files_;
  const std::function<const MembersAt&()> newest_;
  const std::string copy_path_;
  storage::RocksDatabase::OwnMetadata own_;  // without the members in the state
  admission::Record copied_record_;
  std::unique_ptr<posix::TaskThread> copier_;  // null if no copy is kept; it uses the others
};

}  // namespace rkv::datadir
