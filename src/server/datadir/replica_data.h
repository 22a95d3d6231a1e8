#pragma once

#include <optional>
#include <string>
#include <utility>

#include "base/ids.h"
#include "base/log.h"
#include "model/cluster/lineage.h"
#include "os/net/event_loop.h"
#include "os/posix/data_directory.h"
#include "replication/admission/disk_record.h"
#include "server/datadir/own_metadata.h"
#include "server/datadir/repair.h"
#include "server/datadir/replica_files.h"
#include "server/datadir/restore_notes.h"
#include "server/datadir/stored_members.h"

namespace rkv::datadir {

// The data of a replica on disk, open in this process only. open_replica() fills it. For the loop's
// thread.
struct ReplicaData {
  ReplicaData(posix::DataDirectory directory, net::EventLoop& loop, Logger& logger)
      : files(std::move(directory), loop, logger),
        metadata(files, [this]() -> const MembersAt& { return members.newest(); }),
        members(files, metadata) {}

  ReplicaFiles files;
  OwnMetadata metadata;
  StoredMembers members;

  // The rest is as the start has found it.

  // The disks and starts of all replicas. The last start of this replica is the present one.
  admission::Record record;
  Incarnation incarnation = 0;
  std::string lease_times;  // replica::LeaseTimer::Memory::saved
  Position received = 0;    // protocol::Recovery::received
  LastRestore last_restore;
  FormerIds former_ids;
  bool is_just_restored = false;  // by this start
  std::string restore_warning;    // about --restore; empty: none
  // Set if the state was damaged. The store is empty then, and must not be used: the replica waits
  // for the state of another one, and then starts again. Only with paxos, and with a whole log.
  std::optional<LostState> lost;
};

}  // namespace rkv::datadir
