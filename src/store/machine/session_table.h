#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "base/ids.h"
#include "model/kv/command.h"
#include "store/cache/store.h"

namespace rkv::kv {

// How much a session table remembers. This is part of the replicated state: with different limits,
// replicas would refuse different commands.
struct SessionLimits {
  std::size_t sessions_max = 65'536;  // clients
  std::size_t replies_per_client_max =
      1024;                           // writes of one client that may be in progress at once
  std::size_t replies_max = 131'072;  // in all; at least replies_per_client_max
  // The bytes of all results. Writes that are in progress when the limit is reached may exceed it.
  // That is one write if each write is checked when it is applied. If many are checked before one
  // of them is applied (under 2pc), it is all those that were being voted on.
  std::size_t result_bytes_max = 32U << 20;
};

// The upper bits of an operation's sequence are its epoch.
constexpr int kEpochShift = 32;
constexpr std::uint64_t epoch_of(std::uint64_t sequence) { return sequence >> kEpochShift; }
// The first sequence of an epoch. The one below it, with lower bits 0, is not used.
constexpr std::uint64_t first_sequence_of(std::uint64_t epoch) { return epoch << kEpochShift | 1; }

// Remembers the replies to the latest writes of each client, so that a write which is sent twice is
// applied once. This is replicated state: only commands change it, in the order of their positions,
// and no clock is involved. So it is equal on all replicas that have applied the same commands. For
// one thread.
//
// Guarantee. Each (client, sequence) is applied at most once, ever. The first command with it is
// applied. A later one gets the reply to the first while that is remembered, and is refused
// (kExpired) afterwards. This is safe because a reply is forgotten only
// - when its client reports that it does not wait for it (a higher first_outstanding). This is
//   remembered with the client's later replies; or
// - when it is the lowest one of a client that has more than replies_per_client_max. This is
//   remembered in the same way; or
// - when its epoch is over: the upper bits of its sequence are below the epoch before the current
//   one. An operation that old is refused by its own number, so neither it nor its client needs to
//   be remembered. When a client's last reply is dropped in this way, all sequences that the client
//   ever used are of epochs that are over.
// The epoch only grows, by commands at positions of their own (begin_epoch()). It does not depend
// on a clock or on the order of use. So the rule is also safe if replicas apply writes in different
// orders, and forget a write before or after they apply it. An operation of an epoch is refused by
// every replica that has begun the next epoch but one, whether the reply was remembered or not.
//
// Cost. A client must learn the epoch before its first write, by one request to any replica, which
// answers from memory. It must ask again after kExpired for a write that it had sent once. A write
// without an answer for a whole epoch cannot be retried any more: its outcome stays unknown to the
// client. An epoch lasts until a leader has led for 15 minutes, or until the table is three
// quarters full (wants_epoch()). A replica may end it sooner to make room for its callers, but no
// epoch is shorter than replica::epoch_age_min(). A caller that fills the table is refused before
// its write is proposed (api::ResultShares). If the table is full all the same, new writes are
// refused (kFull) until an epoch frees room.
//
// A cluster that is restored, or recovered alone, begins at a much later epoch than the one that it
// replaces (server/datadir/first_revision.h). So the operations of the old cluster are refused as
// expired.
//
// A client must not use an operation id for two different writes: the second one would get the
// reply to the first.
class SessionTable {
 public:
  explicit SessionTable(const SessionLimits& limits = {});

  // Loads the epoch, and then the replies, that a store kept. The table must be new; the replies
  // may come in any order. The changes that one table has returned always fit into another one with
  // the same limits.
  void load_epoch(std::uint64_t epoch);
  void load(const ReplyId& id, const Reply& reply);

  // The answer that the table has for an operation at this position: the remembered reply, or
  // kExpired; nothing if the operation has not been applied. Its client must not be 0. Changes
  // nothing; nor does answer().
  std::optional<Applied> known(const OperationId& operation, Position position) const;
  // The answer to a command with this id at this position if it must not be applied: that of
  // known(), or kInvalid (its epoch is too far ahead), or kFull. Nothing if the command must be
  // applied.
  std::optional<Applied> answer(const OperationId& operation, Position position) const;

  // Remembers the result of a command that known() does not know. Works even if the table is full:
  // callers must have asked answer() first if that matters. Returns the replies that the store must
  // keep and drop.
  std::vector<ReplyChange> remember(const OperationId& operation, const Applied& applied);

  std::uint64_t epoch() const { return epoch_; }
  // Whether the next epoch should begin, because there is little room left.
  bool wants_epoch() const;
  // Begins this epoch if it is the next one; otherwise does nothing, because it was begun before.
  // Returns the changes that the store must keep.
  OtherChanges begin_epoch(std::uint64_t epoch);

  std::size_t sessions() const { return sessions_.size(); }
  std::size_t replies() const { return replies_; }
  std::size_t result_bytes() const { return result_bytes_; }

  // A hash over everything that is remembered: equal for equal tables. Reads the whole table.
  std::array<std::uint8_t, 16> digest() const;

 private:
  struct Session {
    std::uint64_t first_outstanding = 0;       // the highest seen; no reply below is remembered
    std::map<std::uint64_t, Applied> replies;  // by sequence; never empty between calls
  };

  std::uint64_t kept_from() const;
  bool has_room_for(const OperationId& operation) const;
  void drop_below(Session& session, std::uint64_t client, std::uint64_t sequence,
                  std::vector<ReplyChange>& changes);

  SessionLimits limits_;
  std::uint64_t epoch_ = 0;
  std::map<std::uint64_t, Session> sessions_;  // by client
  std::size_t replies_ = 0;
  std::size_t result_bytes_ = 0;
};

}  // namespace rkv::kv
