#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "model/cluster/cluster.h"
#include "model/cluster/release.h"
#include "model/restore/messages.h"
#include "replication/admission/disk_record.h"
#include "server/datadir/data_options.h"

namespace rkv::datadir {

// The identity of a data directory. Written when the directory is created.
struct Identity {
  ClusterId cluster;
  ReplicaId replica;
  Replication replication = Replication::kForward;
  bool single = false;  // created without a replicas file: the only replica of its cluster
  // The state has the member list, so the replicas file is not needed.
  bool has_members = false;
  // None: created by the first 0.1.0.
  std::optional<DiskId> disk;
  // Set if the second 0.1.0 has recovered the replica alone: the cluster id in its log's files.
  std::optional<ClusterId> log_cluster;
  // Not 0 while --recover-alone is unfinished: the position to which it raises the state. Every
  // release refuses to start such a replica.
  Position recovering_to = 0;
  // The directory may have commands and formats of this level, so a release with a lower number
  // refuses it.
  Level level = 0;
  // The mark of a member that holds for a restore.
  std::optional<restore::Plan> held_for;

  std::string encode() const;
  static Result<Identity> decode(std::string_view bytes);
};

// The keys under which a store keeps its identity and its admission::Record.
constexpr const char* kIdentityKey = "identity";
constexpr const char* kRecordKey = "admission";
// Member lists: the one at which a new replica joined, and the newest one that any replica has
// told.
constexpr const char* kJoinedKey = "joined";
constexpr const char* kNewestMembersKey = "told";
// Under 2pc and forward: protocol::ListRecord.
constexpr const char* kListKey = "list";
// Not empty: rkvd --init has made the replica.
constexpr const char* kInitKey = "init";
// When the last backup ended: seconds since 1970, in decimal digits.
constexpr const char* kLastBackupKey = "last_backup";
// Not empty: --recover-alone has made the replica, which may keep --replicas in its options.
constexpr const char* kRecoveredKey = "recovered";
// The number of starts.
constexpr const char* kIncarnationKey = "incarnation";
// replica::LeaseTimer::Memory.
constexpr const char* kLeaseTimesKey = "lease_times";
// This replica, as it was in the last list that had it.
constexpr const char* kSelfKey = "self";
// The replicas file of the last start that had one, in the form with ids.
constexpr const char* kReplicasFileKey = "replicas_file";

// The admission record of a replica that is alone in its cluster.
admission::Record record_of_single(const Identity& identity);

// The identity of a replica to be created with these options. Draws a cluster id if the replica is
// a single one and the options have none. Fails if an option is missing or wrong.
Result<Identity> new_identity(const DataOptions& options);

// Checks that a replica with this identity may be started with these options. If not, the reason
// names the directory. `restored`: the value of kRestoredKey, if there is one.
Status check_identity(const Identity& identity, const DataOptions& options,
                      const std::string& restored = "", bool is_recovered = false);

// The name of a protocol as in --replication, and back.
std::string_view name_of(Replication replication);
std::optional<Replication> replication_named(std::string_view name);

}  // namespace rkv::datadir
