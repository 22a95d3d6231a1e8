// The vocabulary of paxos.

#include <fmt/format.h>

#include <optional>
#include <string>

#include "replication/paxos/paxos_messages.h"
#include "replication/paxos/paxos_records.h"
#include "server/trace/phrase.h"

namespace rkv::trace {
namespace {

using protocol::as;
using Topic = Phrase::Topic;

Phrase of_value(std::string_view name, const paxos::Ballot& ballot, paxos::Slot slot,
                const paxos::Value& value) {
  return {name, Topic::kWrite, ballot, slot, {}, value.command, value.is_no_op() ? "no-op" : ""};
}

Phrases of_values(std::string_view name, const paxos::Ballot& ballot, paxos::Slot first,
                  const std::vector<paxos::Value>& values) {
  Phrases phrases;
  for (const paxos::Value& value : values)
    phrases.push_back(of_value(name, ballot, first++, value));
  return phrases;
}

Phrases with_learned(Phrases phrases, paxos::Slot slot) {
  if (slot != 0) phrases.push_back({"learned", Topic::kRoutine, {}, slot});
  return phrases;
}

Phrases of_accept(const paxos::Accept& accept) {
  Phrases phrases = of_values("accept", accept.ballot, accept.first, accept.values);
  if (phrases.empty()) phrases.push_back({"heartbeat", Topic::kRoutine, accept.ballot});
  if (accept.chosen != 0) {
    phrases.push_back({"chosen", Topic::kProgress, accept.ballot, accept.chosen});
  }
  return phrases;
}

Phrases of_paxos_request(const protocol::Message& request) {
  switch (request.tag()) {
    case paxos::kPreVote:
      return {{"pre-vote", Topic::kElection, as<paxos::PreVote>(request).ballot}};
    case paxos::kPrepare:
      return {{"prepare", Topic::kElection, as<paxos::Prepare>(request).ballot}};
    case paxos::kAccept:
      return of_accept(as<paxos::Accept>(request));
    case paxos::kFetch: {
      const paxos::Slot first = as<paxos::Fetch>(request).first;
      if (first == paxos::kSlotMax) return {{"census", Topic::kRoutine}};
      return {{.name = "fetch", .slot = first}};
    }
    case paxos::kSubmit: {
      if (as<paxos::Submit>(request).values.empty()) return {{"inquiry", Topic::kRoutine}};
      Phrases phrases;
      for (const paxos::Value& value : as<paxos::Submit>(request).values) {
        phrases.push_back(of_value("submit", {}, 0, value));
      }
      return phrases;
    }
    default:
      return {{.name = "read-index", .topic = Topic::kRead, .note = "which slot must a read see?"}};
  }
}

// The answer carries no reason, so this names the possible ones.
Phrase of_refused_ballot(const Phrase& asked, const paxos::Ballot& promised) {
  if (promised >= asked.ballot)
    return asked.failed("reject", "it has promised " + name_of(promised));
  if (promised.round == 0) return asked.failed("reject", "its acceptor is stopped, or not ready");
  return asked.failed("reject", "it still supports " + name_of(promised) + ", or cannot vote");
}

Phrases of_pre_vote_answer(const Phrase& asked, const paxos::PreVoteAnswer& answer) {
  return with_learned({answer.granted ? asked.followed_by("agree", "it would promise")
                                      : of_refused_ballot(asked, answer.promised)},
                      answer.chosen);
}

Phrases of_promise(const Phrase& asked, const paxos::Promise& promise) {
  Phrases phrases = {promise.granted ? asked.followed_by("promise")
                                     : of_refused_ballot(asked, promise.promised)};
  for (const auto& [slot, ballot, value] : promise.accepted) {
    phrases.push_back(of_value("old-vote", ballot, slot, value));
  }
  return with_learned(std::move(phrases), promise.chosen);
}

Phrases of_accepted(const Phrases& asked, const paxos::Accepted& answer) {
  Phrases phrases;
  for (const Phrase& each : asked) {
    if (each.topic == Topic::kProgress) continue;
    if (answer.promised > each.ballot) {
      phrases.push_back(of_refused_ballot(each, answer.promised));
      if (phrases.size() == 1) phrases.back().topic = Topic::kElection;  // it ends a leadership
    } else if (answer.promised < each.ballot) {
      phrases.push_back(each.failed("reject", "its acceptor is stopped, or cut off"));
    } else if (each.topic == Topic::kRoutine) {
      phrases.push_back(each.followed_by("ack"));
    } else {
      phrases.push_back(phrases.size() < answer.taken
                            ? each.followed_by("accepted")
                            : each.failed("reject", "it lags, or its disk is full"));
    }
  }
  return with_learned(std::move(phrases), answer.chosen);
}

Phrases of_fetched(const Phrase& asked, const paxos::Fetched& answer) {
  Phrases phrases = of_values("fetched", {}, answer.first, answer.values);
  if (phrases.empty()) phrases.push_back(asked.followed_by("fetched", "no values"));
  return with_learned(std::move(phrases), answer.chosen);
}

Phrase of_read_index(const Phrase& asked, const paxos::ReadIndexAnswer& answer) {
  if (!answer.granted) return asked.failed("reject", "it does not serve as the leader");
  return {"read-at", Topic::kRead, {}, answer.slot};
}

Phrases of_paxos_answer(const protocol::Message& request, const protocol::Message& answer) {
  const Phrases asked = of_paxos_request(request);
  switch (answer.tag()) {
    case paxos::kPreVoteAnswer:
      return of_pre_vote_answer(asked.front(), as<paxos::PreVoteAnswer>(answer));
    case paxos::kPromise:
      return of_promise(asked.front(), as<paxos::Promise>(answer));
    case paxos::kAccepted:
      return of_accepted(asked, as<paxos::Accepted>(answer));
    case paxos::kFetched:
      return of_fetched(asked.front(), as<paxos::Fetched>(answer));
    case paxos::kSubmitted: {
      const auto& submitted = as<paxos::Submitted>(answer);
      if (as<paxos::Submit>(request).values.empty()) {
        return {{submitted.ballot.round == 0 ? "no-ballot" : "holds", Topic::kRoutine,
                 submitted.ballot}};
      }
      return acknowledge(asked, submitted.taken, submitted.reason);
    }
    default:
      return {of_read_index(asked.front(), as<paxos::ReadIndexAnswer>(answer))};
  }
}

Phrases of_paxos_batch(const LogBatch& batch) {
  const auto hard_state = paxos::decode_hard_state(batch.hard_state).value_or(paxos::HardState());
  Phrases phrases;
  if (hard_state.promised.round != 0) {
    phrases.push_back({"promise", Topic::kPromise, hard_state.promised});
  }
  for (const LogRecord& encoded : batch.records) {
    const std::optional<paxos::SlotRecord> record = paxos::decode_record(encoded);
    if (!record) continue;
    const bool is_vote = record->type == paxos::SlotRecord::Type::kAccepted;
    phrases.push_back(
        of_value(is_vote ? "vote" : "chosen value", record->ballot, record->slot, record->value));
  }
  return with_learned(std::move(phrases), hard_state.chosen);
}

}  // namespace

const Vocabulary kPaxosVocabulary = {of_paxos_request, of_paxos_answer, of_paxos_batch};

}  // namespace rkv::trace
