#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/replicas_config.h"
#include "base/status.h"
#include "model/cluster/member_list.h"
#include "replication/admission/disk_record.h"
#include "replication/protocol/list_change.h"
#include "server/datadir/own_metadata.h"
#include "server/datadir/replica_files.h"

namespace rkv::datadir {

// The member lists that a replica has on disk. In each, slot 0 means that the members never
// changed. For the loop's thread.
class StoredMembers {
 public:
  // Both must outlive the object.
  StoredMembers(ReplicaFiles& files, OwnMetadata& metadata) : files_(files), metadata_(metadata) {}

  // Reads them from the open store. kInvalid, with the name of the part, if one is damaged.
  Status load();

  // The directory was made for a new replica, which has not shown its disk to the cluster yet.
  bool must_join() const { return joined_ && joined_->slot == 0; }
  // It has joined, when this list was in force. Durable on return.
  Status note_joined(const MembersAt& members);
  // Another member has this list in force.
  void learn(const MembersAt& members);

  // The list that is in force where this replica starts.
  const MembersAt& at_start() const;
  // The members of at_start(), with their disks if `record` knows them. `file`: the replicas file.
  std::vector<Member> in_force(const std::vector<ReplicaAddress>& file,
                               const admission::Record& record) const;
  // The state on disk has the member list: from now on a start needs no replicas file, and releases
  // that do not know member lists refuse the directory.
  void note_list_on_disk();

  // The newest list that any replica has sent. Durable, so that a replica that was away finds the
  // others with it.
  const MembersAt& newest() const;
  void keep_newest(const MembersAt& newest);
  // Keeps the address of this replica: it is in no list any more after it was removed, and the
  // others may still need it then.
  void note_self(const Member& self);

  // Why a peer has said that this disk was removed from the cluster; empty: none has.
  std::string removal(const DiskId& disk) const {
    return removal_.disk == disk ? removal_.reason : "";
  }
  void note_removal(const DiskId& disk, const std::string& reason);

  // The rest is for 2pc and forward, which have no common log.

  // `done` runs when the new record is durable.
  const protocol::ListRecord& list() const { return list_; }
  void save_list(const protocol::ListRecord& record, std::function<void()> done);
  // Whether list() has the outcomes of the transactions that members have left behind.
  bool knows_outcomes() const { return knows_outcomes_; }
  const protocol::StateOrigin& state_origin() const { return state_origin_; }
  void note_state_origin(const protocol::StateOrigin& origin, std::function<void()> done);

 private:
  // It names the disk, because a replica that is recovered alone gets another one.
  struct Removal {
    DiskId disk;
    std::string reason;
    static void fields(auto& io, auto& it) { io(it.disk, xdr::text(it.reason, kReasonSizeMax)); }
  };

  Status load_list();

  ReplicaFiles& files_;
  OwnMetadata& metadata_;
  std::optional<MembersAt> joined_;  // the list at which it joined; slot 0: it has not yet
  MembersAt newest_known_;
  std::optional<Member> self_;
  Removal removal_;
  protocol::ListRecord list_;
  bool knows_outcomes_ = false;
  protocol::StateOrigin state_origin_;
};

}  // namespace rkv::datadir
