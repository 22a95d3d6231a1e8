#include "server/trace/phrase.h"

#include <fmt/format.h>

#include <utility>

namespace rkv::trace {
namespace {

void append_part(std::string& text, std::string_view separator, std::string_view part) {
  if (!text.empty() && !part.empty()) text += separator;
  text += part;
}

// The numbers of a replica begin at a random one with up to 19 digits. The last digits tell them
// apart.
std::string short_name_of(const twopc::TxnId& id) {
  constexpr std::uint64_t kShownModulus = 100'000;
  if (id.number < kShownModulus) return name_of(id);
  return fmt::format("{}.{}...{:05}", id.coordinator.value, id.incarnation,
                     id.number % kShownModulus);
}

}  // namespace

Phrase Phrase::followed_by(std::string_view next_name, std::string next_note) const {
  Phrase next{next_name, topic, ballot, slot, transaction, nullptr, std::move(next_note)};
  next.proposal = proposal;
  if (slot != 0 || transaction != twopc::TxnId()) return next;
  next.position = position;
  if (position == 0) next.command = command;
  return next;
}

Phrase Phrase::failed(std::string_view next_name, std::string reason) const {
  Phrase next = followed_by(next_name, std::move(reason));
  next.is_failure = true;
  return next;
}

TraceStep::Category Phrase::category() const {
  if (topic == Topic::kElection || topic == Topic::kPromise) return TraceStep::Category::kElection;
  if (topic == Topic::kRoutine) return TraceStep::Category::kIdle;
  if (topic == Topic::kEvent) return TraceStep::Category::kEvent;
  return is_failure ? TraceStep::Category::kFailure : TraceStep::Category::kOrdinary;
}

Phrases acknowledge(const Phrases& asked, std::size_t taken, const std::string& reason) {
  Phrases phrases;
  for (const Phrase& each : asked) {
    const bool is_taken = phrases.size() < taken;
    phrases.push_back(is_taken ? each.followed_by("ack") : each.failed("reject", reason));
  }
  return phrases;
}

std::string name_of(const paxos::Ballot& ballot) {
  return ballot.round == 0 ? "" : fmt::format("{}.{}", ballot.round, ballot.replica.value);
}

std::string name_of(const twopc::TxnId& id) {
  if (id == twopc::TxnId()) return {};
  return fmt::format("{}.{}.{}", id.coordinator.value, id.incarnation, id.number);
}

std::string text_of(const Phrase& phrase, std::string_view command) {
  std::string text;
  if (phrase.ballot.round != 0) text = "ballot " + name_of(phrase.ballot);
  if (phrase.transaction != twopc::TxnId())
    text = "transaction " + short_name_of(phrase.transaction);
  if (phrase.slot != 0) {
    const char* const extent = phrase.topic == Phrase::Topic::kProgress ? "up to " : "";
    append_part(text, ", ", fmt::format("{}slot {}", extent, phrase.slot));
  }
  if (phrase.position != 0) append_part(text, ", ", fmt::format("position {}", phrase.position));
  append_part(text, ": ", command);
  append_part(text, command.empty() ? ": " : ", ", phrase.note);
  return text;
}

}  // namespace rkv::trace
