#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/limits.h"
#include "base/xdr.h"
#include "model/cluster/member_list.h"
#include "replication/admission/disk_record.h"

namespace rkv::admission {

// The state that a replica sends to another one: when they connect, twice a second, and at each
// change. All of it is durable.
struct Meeting {
  DiskId disk;
  bool is_upgraded = false;           // Record
  Progress self;                      // its present start
  bool is_ready = false;              // no replica that was asked objects to this start
  std::vector<ReplicaId> replicas;    // in its replicas file, in the order of their numbers
  std::map<ReplicaId, DiskId> disks;  // Record
  bool is_founded = false;            // Record

  // About the recipient:
  Progress known;                // its last start that the sender remembers
  bool has_other_start = false;  // another process with its number is connected to the sender
  bool accepts = false;          // the sender accepts its messages
  std::string refusal;           // why its disk will never be accepted; empty: no objection

  std::string problem;    // why the sender does not serve; empty: it serves
  bool has_room = false;  // the sender has room for writes; a leader without room then steps down
  MembersAt members;      // the newest member list that the sender knows

  bool operator==(const Meeting&) const = default;
  static void fields(auto& io, auto& it) {
    io(it.disk, it.is_upgraded, it.self, it.is_ready, xdr::list(it.replicas, kReplicasMax),
       xdr::list(it.disks, kReplicasMax), it.is_founded, it.known, it.has_other_start, it.accepts,
       xdr::text(it.refusal, kReasonSizeMax), xdr::text(it.problem, kReasonSizeMax), it.has_room,
       it.members);
  }
};

}  // namespace rkv::admission
