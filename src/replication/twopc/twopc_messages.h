#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "base/limits.h"
#include "base/status.h"
#include "base/xdr.h"
#include "replication/protocol/message.h"
#include "replication/twopc/twopc_transaction.h"

namespace rkv::twopc {

// The messages between replicas. Every request has an answer. Every message and answer carries the
// Lamport clock of its sender.
enum Tag : int {
  kTxnPrepare = 20,
  kTxnVotes = 21,
  kTxnDecide = 22,
  kTxnQuery = 23,
  kTxnSubmit = 24,
  kTxnEnded = 25,
  kTxnPrepared = 120,
  kTxnDecided = 122,
  kTxnOutcome = 123,
  kTxnSubmitted = 124,
  kTxnNoted = 125,
};

constexpr std::size_t kDecisionsMax = 4096;  // in one TxnDecide
constexpr std::size_t kQueriesMax = 512;     // in one TxnQuery

using protocol::as;
using protocol::MessageOf;

// Coordinator to participant: lock the keys of these transactions, log them, and vote.
struct TxnPrepareFields {
  std::uint64_t clock = 0;
  // Every transaction that the sender began before this one is finished: committed everywhere, or
  // aborted for good. No replica will vote for it any more, and only the sender still answers for
  // its outcome.
  TxnMark finished_below;
  std::vector<TxnPtr> transactions;  // at most kBatchCommandsMax; a single one always fits
  static void fields(auto& io, auto& it) {
    io(it.clock, it.finished_below, xdr::list(it.transactions, kBatchCommandsMax));
  }
};

// The vote of a participant. A yes is durable before it is sent.
enum class Vote : std::uint32_t {
  kYes = 1,
  kConflict = 2,  // no: an older write is in the way; the coordinator tries again
  kWaits = 3,     // not yet: a younger write holds a lock; the vote comes later, in TxnVotes
  kRefused = 4,   // no; the answer has the reason
};
constexpr Vote last_of(Vote /*any*/) { return Vote::kRefused; }

// The answer to TxnPrepare: a vote for each of its transactions, in their order.
struct TxnPreparedFields {
  std::uint64_t clock = 0;
  std::vector<Vote> votes;
  std::string reason;  // for all kRefused among them
  static void fields(auto& io, auto& it) {
    io(it.clock, xdr::list(it.votes, kBatchCommandsMax), xdr::text(it.reason, kReasonSizeMax));
  }
};

// Participant to coordinator: the votes that had to wait, and a no for each abort that it has on
// disk.
struct LateVote {
  TxnId id;
  Vote vote = Vote::kYes;  // never kWaits
  static void fields(auto& io, auto& it) { io(it.id, it.vote); }
};
struct TxnVotesFields {
  std::uint64_t clock = 0;
  std::vector<LateVote> votes;  // at most kBatchCommandsMax
  std::string reason;           // for all kRefused among them
  static void fields(auto& io, auto& it) {
    io(it.clock, xdr::list(it.votes, kBatchCommandsMax), xdr::text(it.reason, kReasonSizeMax));
  }
};

// Coordinator to participant: the outcomes of these transactions, in the order of the decisions.
struct OutcomeOf {
  TxnId id;
  Decision decision = Decision::kAbort;
  static void fields(auto& io, auto& it) { io(it.id, it.decision); }
};
struct TxnDecideFields {
  std::uint64_t clock = 0;
  TxnMark finished_below;           // as in TxnPrepareFields
  std::vector<OutcomeOf> outcomes;  // at most kDecisionsMax
  static void fields(auto& io, auto& it) {
    io(it.clock, it.finished_below, xdr::list(it.outcomes, kDecisionsMax));
  }
};

// The answer to TxnDecide: the commits are durable at the participant, and it knows the aborts.
struct TxnDecidedFields {
  std::uint64_t clock = 0;
  std::string refused;  // why the outcomes must be resent; empty: they were taken
  static void fields(auto& io, auto& it) { io(it.clock, xdr::text(it.refused, kReasonSizeMax)); }
};

// A participant in doubt to the coordinator, or to another participant: what are the outcomes of
// these transactions?
struct TxnQueryFields {
  std::uint64_t clock = 0;
  std::vector<TxnId> ids;  // at most kQueriesMax
  static void fields(auto& io, auto& it) { io(it.clock, xdr::list(it.ids, kQueriesMax)); }
};

// The outcome of a transaction, as far as the replica that was asked knows it.
enum class KnownOutcome : std::uint32_t {
  kCommitted = 1,
  kAborted = 2,
  kUnknown = 3,  // not decided yet, in doubt here as well, or forgotten
};
constexpr KnownOutcome last_of(KnownOutcome /*any*/) { return KnownOutcome::kUnknown; }

// The answer to TxnQuery, in the order of its ids.
struct TxnOutcomeFields {
  std::uint64_t clock = 0;
  std::vector<KnownOutcome> outcomes;
  static void fields(auto& io, auto& it) { io(it.clock, xdr::list(it.outcomes, kQueriesMax)); }
};

// To the single coordinator of a cluster (Options::coordinator): coordinate this write of one of my
// clients.
struct Submission {
  protocol::ProposalId proposal = 0;
  OperationId operation;
  std::vector<std::string> keys;
  SharedBytes command;
  static void fields(auto& io, auto& it) {
    io(it.proposal, it.operation, xdr::list(it.keys, kTxnKeysMax, kKeySizeMax),
       xdr::bytes(it.command, kCommandSizeMax));
  }
};
struct TxnSubmitFields {
  std::uint64_t clock = 0;
  Incarnation incarnation = 0;          // of the sender
  std::vector<Submission> submissions;  // at most kBatchCommandsMax; a single one always fits
  // The number of this message, counted from 1 in each incarnation. It identifies a message that
  // comes twice.
  std::uint64_t number = 1;
  // The sender waits for no answer to a message with a lower number any more.
  std::uint64_t ended_below = 1;
  static void fields(auto& io, auto& it) {
    io(it.clock, it.incarnation, xdr::list(it.submissions, kBatchCommandsMax), it.number,
       it.ended_below);
  }
};

// The answer to TxnSubmit.
struct TxnSubmittedFields {
  std::uint64_t clock = 0;
  std::uint32_t taken = 0;  // this many of the first ones; the others will not be made
  std::string reason;       // why not all were taken
  static void fields(auto& io, auto& it) {
    io(it.clock, it.taken, xdr::text(it.reason, kReasonSizeMax));
  }
};

// The single coordinator to the replica that submitted: these writes have ended without a new
// commit. (If a write is committed, the replica learns that as a participant.)
struct SubmissionEnd {
  enum class What : std::uint32_t {
    kRepeated = 1,      // its operation id was committed before: the state has the result
    kNotAvailable = 2,  // nothing has happened, and nothing will
    kBusy = 3,          // as kNotAvailable, because there was no room
  };
  friend constexpr What last_of(What /*any*/) { return What::kBusy; }
  protocol::ProposalId proposal = 0;
  What what = What::kNotAvailable;
  std::string reason;  // empty for kRepeated
  static void fields(auto& io, auto& it) {
    io(it.proposal, it.what, xdr::text(it.reason, kReasonSizeMax));
  }
};
struct TxnEndedFields {
  std::uint64_t clock = 0;
  Incarnation incarnation = 0;      // of the replica that submitted
  std::vector<SubmissionEnd> ends;  // at most kBatchCommandsMax
  static void fields(auto& io, auto& it) {
    io(it.clock, it.incarnation, xdr::list(it.ends, kBatchCommandsMax));
  }
};

// The answer to TxnVotes and TxnEnded: the message has arrived.
struct TxnNotedFields {
  std::uint64_t clock = 0;
  static void fields(auto& io, auto& it) { io(it.clock); }
};

using TxnPrepare = MessageOf<kTxnPrepare, TxnPrepareFields>;
using TxnPrepared = MessageOf<kTxnPrepared, TxnPreparedFields>;
using TxnVotes = MessageOf<kTxnVotes, TxnVotesFields>;
using TxnDecide = MessageOf<kTxnDecide, TxnDecideFields>;
using TxnDecided = MessageOf<kTxnDecided, TxnDecidedFields>;
using TxnQuery = MessageOf<kTxnQuery, TxnQueryFields>;
using TxnOutcome = MessageOf<kTxnOutcome, TxnOutcomeFields>;
using TxnSubmit = MessageOf<kTxnSubmit, TxnSubmitFields>;
using TxnSubmitted = MessageOf<kTxnSubmitted, TxnSubmittedFields>;
using TxnEnded = MessageOf<kTxnEnded, TxnEndedFields>;
using TxnNoted = MessageOf<kTxnNoted, TxnNotedFields>;

using protocol::Exchange;
using Exchanges =
    protocol::Exchanges<Exchange<TxnPrepare, TxnPrepared>, Exchange<TxnVotes, TxnNoted>,
                        Exchange<TxnDecide, TxnDecided>, Exchange<TxnQuery, TxnOutcome>,
                        Exchange<TxnSubmit, TxnSubmitted>, Exchange<TxnEnded, TxnNoted>>;

// Whether a correct replica `sender` can have sent this request or answer: if not, kInvalid with a
// reason. Does not check commands.
Status check(const protocol::Message& message, ReplicaId sender);

}  // namespace rkv::twopc
