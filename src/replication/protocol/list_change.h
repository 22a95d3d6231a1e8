#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/limits.h"
#include "base/xdr.h"
#include "model/cluster/member_list.h"
#include "replication/protocol/protocol.h"

namespace rkv::protocol {

// The messages and records of a change of members under replication 2pc and forward.
// src/server/members/PROTOCOL.txt has the rules.

using Transactions = std::vector<protocol::TransactionNumber>;

constexpr std::size_t kInDoubtMax = 65536;  // as many as a replica may have voted for
constexpr std::size_t kKeysListedMax = 64;  // of those, with their keys

enum class ListStep : std::uint32_t {  // kv_list_step
  kPause = 1,
  kPrepare = 2,
  kAbort = 3,
  kAsk = 4,    // what became of the change
  kState = 5,  // a new replica asks for the state, and for its vote
};

struct ListRequest {         // kv_list_request
  std::uint32_t step = 0;    // a ListStep, or a value of another release
  std::uint64_t change = 0;  // of this change, drawn at random; kState: ChangesPart::notes, or 0
  Position present = 0;      // the slot of the list that it changes
  // kPause: whether the voters change. kState: whether the members shall pause now.
  bool pauses = false;
  ReplicaId lost;  // a member that never comes back; none: all answer
  // Transactions of the lost member. kPause: those that are in doubt at any replica; kPrepare:
  // those that are committed.
  Transactions transactions;
  MembersAt next;    // kPrepare, kAsk
  ReplicaId source;  // kState: the replica whose state the sender has; none: it has no state yet
  Position position = 0;  // kState: of that state
  static void fields(auto& io, auto& it) {
    io(it.step, it.change, it.present, it.pauses, it.lost, xdr::list(it.transactions, kInDoubtMax),
       it.next, it.source, it.position);
  }
};

struct InDoubtAt {  // kv_list_in_doubt
  protocol::TransactionNumber transaction;
  std::string key;  // the first one that it locks; empty: it is left out
  static void fields(auto& io, auto& it) { io(it.transaction, xdr::bytes(it.key, kKeySizeMax)); }
};

struct ListAnswer {      // kv_list_answer
  bool is_done = false;  // see ListKeeper and ListDriver, for each step
  std::string reason;    // why the step is refused; empty: it is not
  // kPause: the slot of a list that is written down without an outcome, or 0. kState: of the state
  // of the answering replica.
  Position position = 0;
  std::vector<InDoubtAt> in_doubt;  // kPause: transactions of the lost member
  Transactions committed;           // kPause: those of the request that are committed here
  static void fields(auto& io, auto& it) {
    io(it.is_done, xdr::text(it.reason, kReasonSizeMax), it.position,
       xdr::list(it.in_doubt, kInDoubtMax), xdr::list(it.committed, kInDoubtMax));
  }
};

// A new replica asks a member what has changed in its state. The answer is an encoded
// kv::StateChanges, in parts.
constexpr std::size_t kChangesPartMax = std::size_t{1} << 20;   // bytes
constexpr std::size_t kChangesSizeMax = std::size_t{32} << 20;  // of all parts of one answer
struct ChangesWanted {                                          // kv_changes_wanted
  std::uint64_t notes = 0;   // of the last answer; 0: the new replica has an unchanged copy
  Position after = 0;        // the position of its state
  std::uint32_t offset = 0;  // the bytes that it has of the answer
  static void fields(auto& io, auto& it) { io(it.notes, it.after, it.offset); }
};
struct ChangesPart {        // kv_changes_part
  std::uint64_t notes = 0;  // identifies the member's notes; 0: it does not have these changes
  Position position = 0;    // of the member's state
  std::uint32_t size = 0;   // of all parts
  std::string data;
  static void fields(auto& io, auto& it) {
    io(it.notes, it.position, it.size, xdr::bytes(it.data, kChangesPartMax));
  }
};

// The member of whose state a new replica has an unchanged copy on its disk.
struct StateOrigin {
  ReplicaId replica;
  Position position = 0;
  // Of a new replica whose state is no such copy. The default value means that it has its vote.
  static StateOrigin unknown() { return {{}, 1}; }
  bool operator==(const StateOrigin&) const = default;
  static void fields(auto& io, auto& it) { io(it.replica, it.position); }
};

// What a replica keeps on disk of the member list. One value, so it changes at one moment.
struct ListRecord {
  MembersAt members;  // in force; slot 0: the replicas file is
  // Of members that have left: the transactions in doubt that are committed. All others of theirs
  // are aborted.
  Transactions committed;
  // The next list, which is written down and has no outcome yet. Change 0: there is none.
  std::uint64_t change = 0;
  ReplicaId driver;
  MembersAt next;
  Transactions next_committed;
  static void fields(auto& io, auto& it) {
    io(it.members, xdr::list(it.committed, kInDoubtMax), it.change, it.driver, it.next,
       xdr::list(it.next_committed, kInDoubtMax));
  }
};

// Returns the new record of a replica that learns that the later `list` is in force. A replica can
// miss a list that keeps the voters, but it prepares every list that changes them. So if `list` has
// the voters of the prepared list, the prepared list was decided, and its outcomes apply.
inline ListRecord with_decided(const ListRecord& record, const MembersAt& list) {
  const bool is_expected = record.change != 0 && list.slot >= record.next.slot &&
                           list.list.voters() == record.next.list.voters();
  return {list, is_expected ? record.next_committed : record.committed, 0, {}, {}, {}};
}

}  // namespace rkv::protocol
