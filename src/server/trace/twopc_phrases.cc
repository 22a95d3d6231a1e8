// The vocabulary of two-phase commit.

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <optional>
#include <string>

#include "replication/twopc/twopc_messages.h"
#include "replication/twopc/twopc_records.h"
#include "server/trace/phrase.h"

namespace rkv::trace {
namespace {

using protocol::as;
using Voting = Phrase::Voting;

template <typename Items, typename Describe>
Phrases of_each(const Items& items, Describe describe) {
  Phrases phrases;
  std::ranges::transform(items, std::back_inserter(phrases), describe);
  return phrases;
}

Phrase of_transaction(std::string_view name, const twopc::Txn& transaction) {
  return {.name = name,
          .transaction = transaction.id,
          .command = transaction.command,
          .proposal = transaction.origin.proposal};
}

Phrases of_prepare(const twopc::TxnPrepare& prepare) {
  Phrases phrases;
  for (const twopc::TxnPtr& each : prepare.transactions) {
    phrases.emplace_back(of_transaction("prepare", *each)).voting = Voting::kBegins;
    const twopc::Timestamp& age = each->timestamp;
    phrases.push_back({.name = "age",
                       .topic = Phrase::Topic::kRoutine,
                       .note = fmt::format("{}.{}", age.clock, age.replica.value)});
  }
  return phrases;
}

Phrase of_vote(const twopc::TxnId& id, twopc::Vote vote, const std::string& reason) {
  Phrase phrase{.name = "vote", .transaction = id, .note = "yes"};
  if (vote == twopc::Vote::kYes) return phrase;
  if (vote == twopc::Vote::kWaits) return phrase.followed_by("wait", "another write has the lock");
  const bool is_conflict = vote == twopc::Vote::kConflict;
  // Only the vote that confirms an abort is a refusal without a reason.
  if (!is_conflict && reason.empty()) return phrase.failed("vote", "no, the abort is on disk");
  phrase = phrase.failed("vote", "no, " + (is_conflict ? "an older write has the lock" : reason));
  phrase.voting = Voting::kAborts;
  return phrase;
}

Phrase of_decision(const twopc::OutcomeOf& outcome) {
  const bool aborts = outcome.decision == twopc::Decision::kAbort;
  return {.name = aborts ? "abort" : "commit", .transaction = outcome.id, .is_failure = aborts};
}

Phrase of_end(const twopc::SubmissionEnd& end) {
  const bool is_repeated = end.what == twopc::SubmissionEnd::What::kRepeated;
  return {.name = "ended",
          .note = is_repeated ? kMadeBefore : end.reason,
          .is_failure = !is_repeated,
          .proposal = end.proposal,
          .voting = Voting::kAborts};
}

Phrases of_twopc_request(const protocol::Message& request) {
  switch (request.tag()) {
    case twopc::kTxnPrepare:
      return of_prepare(as<twopc::TxnPrepare>(request));
    case twopc::kTxnVotes: {
      const auto& late = as<twopc::TxnVotes>(request);
      return of_each(late.votes,
                     [&late](auto& it) { return of_vote(it.id, it.vote, late.reason); });
    }
    case twopc::kTxnDecide:
      return of_each(as<twopc::TxnDecide>(request).outcomes, of_decision);
    case twopc::kTxnQuery:
      return of_each(as<twopc::TxnQuery>(request).ids, [](const twopc::TxnId& id) {
        return Phrase{.name = "query", .transaction = id, .note = "in doubt"};
      });
    case twopc::kTxnSubmit:
      return of_each(as<twopc::TxnSubmit>(request).submissions, [](const twopc::Submission& it) {
        return Phrase{.name = "submit", .command = it.command, .proposal = it.proposal};
      });
    default:
      return of_each(as<twopc::TxnEnded>(request).ends, of_end);
  }
}

Phrases of_votes(const twopc::TxnPrepare& asked, const twopc::TxnPrepared& answer) {
  Phrases phrases;
  for (std::size_t i = 0; i < std::min(asked.transactions.size(), answer.votes.size()); ++i) {
    phrases.push_back(of_vote(asked.transactions[i]->id, answer.votes[i], answer.reason));
  }
  return phrases;
}

Phrases of_outcomes(const twopc::TxnQuery& asked, const twopc::TxnOutcome& answer) {
  constexpr std::array kOutcomes = {"committed", "aborted", "not known"};  // as in KnownOutcome
  Phrases phrases;
  for (std::size_t i = 0; i < std::min(asked.ids.size(), answer.outcomes.size()); ++i) {
    const char* const outcome = kOutcomes.at(static_cast<std::size_t>(answer.outcomes[i]) - 1);
    phrases.push_back({.name = "outcome", .transaction = asked.ids[i], .note = outcome});
  }
  return phrases;
}

Phrases of_twopc_answer(const protocol::Message& request, const protocol::Message& answer) {
  switch (answer.tag()) {
    case twopc::kTxnPrepared:
      return of_votes(as<twopc::TxnPrepare>(request), as<twopc::TxnPrepared>(answer));
    case twopc::kTxnOutcome:
      return of_outcomes(as<twopc::TxnQuery>(request), as<twopc::TxnOutcome>(answer));
    case twopc::kTxnDecided: {
      const std::string& refused = as<twopc::TxnDecided>(answer).refused;
      return acknowledge(of_twopc_request(request), refused.empty() ? SIZE_MAX : 0, refused);
    }
    case twopc::kTxnSubmitted: {
      const auto& submitted = as<twopc::TxnSubmitted>(answer);
      return acknowledge(of_twopc_request(request), submitted.taken, submitted.reason);
    }
    default:
      return {{"noted", Phrase::Topic::kRoutine}};
  }
}

Phrases of_twopc_batch(const LogBatch& batch) {
  // As in Record::Type.
  constexpr std::array kNames = {
      "prepared", "decision to commit", "committed", "aborted", "refused", "finished"};
  Phrases phrases;
  for (const LogRecord& encoded : batch.records) {
    const std::optional<twopc::Record> record = twopc::decode_record(encoded);
    if (!record) continue;
    Phrase phrase{.name = kNames.at(encoded.type - 1), .transaction = record->id};
    if (record->transaction != nullptr) phrase = of_transaction(phrase.name, *record->transaction);
    phrase.position = record->position;
    if (record->type == twopc::Record::Type::kDecided) phrase.voting = Voting::kCommits;
    phrases.push_back(std::move(phrase));
  }
  return phrases;
}

}  // namespace

const Vocabulary kTwoPcVocabulary = {of_twopc_request, of_twopc_answer, of_twopc_batch};

}  // namespace rkv::trace
