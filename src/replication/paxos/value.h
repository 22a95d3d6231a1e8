#pragma once

#include <memory>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/limits.h"
#include "base/xdr.h"
#include "replication/paxos/paxos_options.h"
#include "replication/protocol/event.h"

namespace rkv::paxos {

// The value of a slot: a command, and the replica whose client waits for it. Without a command it
// is a no-op, which fills a gap.
struct Value {
  ReplicaId origin;  // the replica that the client asked
  Incarnation incarnation = 0;
  protocol::ProposalId proposal = 0;  // its number there
  SharedBytes command;                // null: a no-op

  bool is_no_op() const { return command == nullptr; }
  std::size_t size() const { return command == nullptr ? 0 : command->size(); }

  static void fields(auto& io, auto& it) {
    io(it.origin, it.incarnation, it.proposal, xdr::bytes(it.command, kLargeBounds.command_size));
  }
};

// The member list that a value has; null if it has none.
inline std::shared_ptr<const MemberList> members_of(const Value& value, const Options& options) {
  if (value.is_no_op() || !options.members_in) return nullptr;
  return options.members_in(*value.command);
}

inline bool operator==(const Value& a, const Value& b) {
  if (a.is_no_op() || b.is_no_op()) return a.is_no_op() && b.is_no_op();
  return a.origin == b.origin && a.incarnation == b.incarnation && a.proposal == b.proposal &&
         *a.command == *b.command;
}

}  // namespace rkv::paxos
