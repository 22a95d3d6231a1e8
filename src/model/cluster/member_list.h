#pragma once

#include <cstdint>
#include <type_traits>
#include <vector>

#include "base/ids.h"
#include "base/limits.h"
#include "base/replicas_config.h"
#include "base/xdr.h"

namespace rkv {

// A replica of a cluster whose member list is replicated state; kv_member in kv.x.
struct Member {
  ReplicaAddress address;
  DiskId disk;         // of its data directory; all 0: it has not joined yet
  bool votes = false;  // if not, it receives the state, and gets its vote afterwards
  ReplicaId replaces;  // the member that leaves when this one gets its vote; 0: none

  bool has_joined() const { return disk != DiskId(); }
  bool operator==(const Member&) const = default;
  static void fields(auto& io, auto& it) {
    auto& [id, host, client_port, peer_port] = it.address;
    std::uint32_t client = client_port;
    std::uint32_t peer = peer_port;
    io(id, xdr::bytes(host, kHostSizeMax), client, peer, it.disk, it.votes, it.replaces);
    if constexpr (std::remove_cvref_t<decltype(io)>::kReads) {
      if (client > kPortMax || peer > kPortMax) io.fail("a port is over its limit");
      client_port = static_cast<std::uint16_t>(client);
      peer_port = static_cast<std::uint16_t>(peer);
    }
  }

 private:
  static constexpr std::uint32_t kPortMax = 65535;
};

// The members of a cluster. Under replication paxos each change is a value in the log: the new list
// is in force from the next slot on.
struct MemberList {
  // The slot of the list that this one changes; 0: the replicas file. If another list came in
  // between, this one is void.
  Position after = 0;
  ReplicaId last_id;            // the highest number that was ever given: none is used twice
  ReplicaId leader;             // the replica that shall lead from now on; none: no matter which
  std::vector<Member> members;  // in the order of their numbers

  // Null if there is no such member.
  const Member* find(ReplicaId id) const;
  Member* find(ReplicaId id);
  // The numbers of those that vote, and of those that have joined and do not vote yet.
  std::vector<ReplicaId> voters() const;
  std::vector<ReplicaId> learners() const;
  // Their addresses, without those that have not joined.
  std::vector<ReplicaAddress> addresses() const;
  // kInvalid if the list breaks a rule that every list keeps: ordered, unique numbers up to
  // last_id, at least one voter.
  Status validate() const;

  bool operator==(const MemberList&) const = default;
  static void fields(auto& io, auto& it) {
    io(it.after, it.last_id, it.leader, xdr::list(it.members, kReplicasMax));
  }
};

// A list, and the slot from which on it is in force, minus 1. Slot 0: there was no change yet, and
// the list is not a part of the state.
struct MembersAt {
  Position slot = 0;
  MemberList list;
  bool operator==(const MembersAt&) const = default;
  static void fields(auto& io, auto& it) { io(it.slot, it.list); }
};

// Whether a list in this slot is in force from the next slot on, if `present` was so before. A list
// below the present one is old: a new replica knows the present list before it has the writes.
inline bool follows(const MemberList& list, const MembersAt& present, Position slot) {
  return slot > present.slot && list.after == present.slot;
}

}  // namespace rkv
