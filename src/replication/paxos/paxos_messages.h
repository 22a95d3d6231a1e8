#pragma once

#include <string>
#include <vector>

#include "base/ids.h"
#include "base/limits.h"
#include "base/status.h"
#include "base/xdr.h"
#include "replication/paxos/ballot.h"
#include "replication/paxos/value.h"
#include "replication/protocol/message.h"

namespace rkv::paxos {

// The messages between replicas. PROTOCOL.txt describes when each one is sent, and its meaning.
// Every request has an answer.
enum Tag : int {
  kPreVote = 10,
  kPrepare = 11,
  kAccept = 12,
  kFetch = 13,
  kSubmit = 14,
  kReadIndex = 15,
  kPreVoteAnswer = 110,
  kPromise = 111,
  kAccepted = 112,
  kFetched = 113,
  kSubmitted = 114,
  kReadIndexAnswer = 115,
};

// No cluster reaches this slot. With this limit, sums of slots and counts stay within 64 bits.
constexpr Slot kSlotMax = Slot{1} << 62;

using protocol::as;
using protocol::MessageOf;

// A vote for a value in a slot.
struct AcceptedValue {
  Slot slot = 0;
  Ballot ballot;
  Value value;
  static void fields(auto& io, auto& it) { io(it.slot, it.ballot, it.value); }
};

// Would you promise me this ballot? Changes nothing.
struct PreVoteFields {
  Ballot ballot;  // the one that the sender would prepare
  static void fields(auto& io, auto& it) { io(it.ballot); }
};
struct PreVoteAnswerFields {
  bool granted = false;
  Ballot promised;     // the highest ballot that the answering replica has heard of
  Slot chosen = 0;     // the last slot that it has learned; a refusal may name an earlier one
  Slot truncated = 0;  // it has no chosen values up to this slot any more
  static void fields(auto& io, auto& it) { io(it.granted, it.promised, it.chosen, it.truncated); }
};

// Phase 1: promise to accept nothing below this ballot, and send me your votes.
struct PrepareFields {
  Ballot ballot;
  static void fields(auto& io, auto& it) { io(it.ballot); }
};
struct PromiseFields {
  bool granted = false;
  // The highest ballot promised; if granted, that of the Prepare. No ballot if the acceptor is
  // stopped.
  Ballot promised;
  Slot chosen = 0;                      // every slot up to this one is chosen
  Slot truncated = 0;                   // chosen values above this slot can be fetched here
  std::vector<AcceptedValue> accepted;  // every vote above `chosen`
  static void fields(auto& io, auto& it) {
    io(it.granted, it.promised, it.chosen, it.truncated, xdr::list(it.accepted, kVotesMax));
  }
};

// Phase 2: accept these values, for consecutive slots. Without values it is a heartbeat.
struct AcceptFields {
  Ballot ballot;
  Slot first = 0;  // the slot of values[0]
  std::vector<Value> values;
  Slot chosen = 0;  // every slot up to this one is chosen
  static void fields(auto& io, auto& it) {
    io(it.ballot, it.first, it.chosen, xdr::list(it.values, kBatchCommandsMax));
  }
};
struct AcceptedFields {
  std::uint32_t taken = 0;  // this many of the first values are accepted, or known to be chosen
  // The highest ballot promised. If it is above that of the Accept, the Accept is refused. If it is
  // below, it is no ballot: the acceptor has given neither a vote nor a lease. It is stopped, or
  // its replica cannot call this leader.
  Ballot promised;
  Slot chosen = 0;  // the last slot that the answering replica has learned
  static void fields(auto& io, auto& it) { io(it.taken, it.promised, it.chosen); }
};

// Which values were chosen from this slot on?
struct FetchFields {
  Slot first = 0;
  static void fields(auto& io, auto& it) { io(it.first); }
};
struct FetchedFields {
  Slot first = 0;
  std::vector<Value> values;  // chosen values of consecutive slots; as many as fit
  Slot chosen = 0;            // the last slot that the answering replica has learned
  Slot truncated = 0;         // it has no values up to this slot any more
  static void fields(auto& io, auto& it) {
    io(it.first, it.chosen, it.truncated, xdr::list(it.values, kFetchedMax));
  }
};

// To the leader: propose these values, which come from clients of the sender. Without values it is
// an inquiry (incumbent.h).
struct SubmitFields {
  std::vector<Value> values;
  static void fields(auto& io, auto& it) { io(xdr::list(it.values, kBatchCommandsMax)); }
};
struct SubmittedFields {
  std::uint32_t taken = 0;  // this many of the first values; the others were not proposed
  // Of the leader that took them, or that is known. For an inquiry: the ballot at which this
  // replica leads the sender, or campaigns; else no ballot.
  Ballot ballot;
  std::string reason;  // why not all values were taken
  static void fields(auto& io, auto& it) {
    io(it.taken, it.ballot, xdr::text(it.reason, kReasonSizeMax));
  }
};

// To the leader: which slot must be applied before a read that begins now is linearizable?
struct ReadIndexFields {
  static void fields(auto& /*io*/, auto& /*it*/) {}
};
struct ReadIndexAnswerFields {
  bool granted = false;
  Slot slot = 0;
  static void fields(auto& io, auto& it) { io(it.granted, it.slot); }
};

using PreVote = MessageOf<kPreVote, PreVoteFields>;
using PreVoteAnswer = MessageOf<kPreVoteAnswer, PreVoteAnswerFields>;
using Prepare = MessageOf<kPrepare, PrepareFields>;
using Promise = MessageOf<kPromise, PromiseFields>;
using Accept = MessageOf<kAccept, AcceptFields>;
using Accepted = MessageOf<kAccepted, AcceptedFields>;
using Fetch = MessageOf<kFetch, FetchFields>;
using Fetched = MessageOf<kFetched, FetchedFields>;
using Submit = MessageOf<kSubmit, SubmitFields>;
using Submitted = MessageOf<kSubmitted, SubmittedFields>;
using ReadIndex = MessageOf<kReadIndex, ReadIndexFields>;
using ReadIndexAnswer = MessageOf<kReadIndexAnswer, ReadIndexAnswerFields>;

using protocol::Exchange;
using Exchanges =
    protocol::Exchanges<Exchange<PreVote, PreVoteAnswer>, Exchange<Prepare, Promise>,
                        Exchange<Accept, Accepted>, Exchange<Fetch, Fetched>,
                        Exchange<Submit, Submitted>, Exchange<ReadIndex, ReadIndexAnswer>>;

// Whether a correct replica `sender` can have sent this request or answer: if not, kInvalid with a
// reason. Does not check commands.
Status check(const protocol::Message& message, ReplicaId sender);

}  // namespace rkv::paxos
