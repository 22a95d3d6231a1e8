#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/log_record.h"
#include "model/cluster/trace_step.h"
#include "replication/paxos/ballot.h"
#include "replication/protocol/message.h"
#include "replication/twopc/twopc_transaction.h"

namespace rkv::trace {

// The messages and log records of the protocols in the textbook's words. Traces, the log at level
// trace, and the transcripts of tests/sim/scenario all use them. Everything here is pure.

// One statement of a message or of a log batch. A batch of writes has one for each write.
struct Phrase {
  // Decides which traces show it (filter.h).
  enum class Topic {
    kWrite,     // one write, known by its command, slot, transaction or proposal
    kRead,      // the reads of a replica
    kProgress,  // paxos: all is chosen up to `slot`. Every accept repeats it
    kPromise,   // paxos: the promise on disk. Every log batch repeats it
    kElection,
    kEvent,    // a role or a peer stops or starts
    kRoutine,  // heartbeats, and details that only the transcripts need
  };
  // 2pc: what it means for the vote on a transaction.
  enum class Voting { kNone, kBegins, kCommits, kAborts };

  std::string_view name;  // a literal
  Topic topic = Topic::kWrite;
  paxos::Ballot ballot = {};
  paxos::Slot slot = 0;
  twopc::TxnId transaction = {};
  SharedBytes command = nullptr;
  std::string note = {};
  bool is_failure = false;
  protocol::ProposalId proposal = 0;  // 2pc: at the replica that the client asked
  Position position = 0;              // 2pc and forward: where this replica applies the write
  Voting voting = Voting::kNone;

  // Another statement about the same ballot and slot, or transaction. It has the position, or else
  // the command, only if nothing else names the write.
  Phrase followed_by(std::string_view next_name, std::string next_note = {}) const;
  // The same for a refusal or another failure.
  Phrase failed(std::string_view next_name, std::string reason) const;
  TraceStep::Category category() const;
};
using Phrases = std::vector<Phrase>;

// 2pc: why a retry is aborted although its client gets a result.
constexpr const char* kMadeBefore = "an earlier attempt has made this write";

// An "ack" for the first `taken` statements of a request, and a "reject" for each other one.
Phrases acknowledge(const Phrases& asked, std::size_t taken = SIZE_MAX,
                    const std::string& reason = {});

// The words of one protocol. The messages must have passed its check().
struct Vocabulary {
  Phrases (*of_request)(const protocol::Message& request);
  Phrases (*of_answer)(const protocol::Message& request, const protocol::Message& answer);
  Phrases (*of_batch)(const LogBatch& batch);  // null: the protocol has no log
};
extern const Vocabulary kPaxosVocabulary;
extern const Vocabulary kTwoPcVocabulary;
extern const Vocabulary kForwardVocabulary;

// "7.2": round and replica. Empty for no ballot.
std::string name_of(const paxos::Ballot& ballot);
// "2.1.17": coordinator, incarnation and number. Empty for no transaction.
std::string name_of(const twopc::TxnId& id);

// All but the name: "ballot 1.1, slot 7: put color (4 bytes)". `command`: the words for its
// command.
std::string text_of(const Phrase& phrase, std::string_view command);

}  // namespace rkv::trace
