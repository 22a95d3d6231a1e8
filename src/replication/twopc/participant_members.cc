// The part of a participant in a change of members.

#include <algorithm>
#include <limits>
#include <set>
#include <utility>

#include "replication/twopc/participant.h"

namespace rkv::twopc {
namespace {

constexpr std::uint64_t kHighest = std::numeric_limits<std::uint64_t>::max();
constexpr TxnMark kEnd{kHighest, kHighest};  // behind every transaction

}  // namespace

void Participant::end_without_coordinator(std::vector<protocol::TransactionNumber> committed) {
  committed_of_left_ = std::move(committed);
  end_those_of_left();
}

void Participant::end_those_of_left() {
  if (!committed_of_left_) return;
  std::set<ReplicaId> gone;
  std::vector<TxnId> open;
  for (auto& [from, entries] : entries_) {
    const auto& [coordinator, incarnation] = from;
    if (coordinator == context_.options.self || context_.is_member(coordinator)) continue;
    gone.insert(coordinator);
    entries.for_each([&, id = TxnId{coordinator, incarnation}](std::uint64_t number,
                                                               const Entry& entry) mutable {
      id.number = number;
      const bool is_open =
          entry.state == Entry::State::kWaiting || entry.state == Entry::State::kPrepared;
      if (is_open) open.push_back(id);
    });
  }
  for (const TxnId& id : open) {
    const protocol::TransactionNumber number{id.incarnation, id.number};
    const bool is_committed = find(id)->state == Entry::State::kPrepared &&
                              std::ranges::binary_search(*committed_of_left_, number);
    decided(id, is_committed ? Decision::kCommit : Decision::kAbort);
  }
  // Every member has their outcomes, so no replica will ask for these.
  for (const ReplicaId id : gone) saw_mark(id, kEnd);
}

// A transaction without a vote does not count. If its coordinator still waits for the vote, that
// replica is not quiet. Otherwise it is aborted, and may wait for a lock that only the change
// frees.
bool Participant::is_quiet(ReplicaId lost) const {
  bool is_quiet = is_running_;
  for (const auto& [from, entries] : entries_) {
    entries.for_each(
        [&, of_lost = from.first == lost](std::uint64_t /*number*/, const Entry& entry) {
          is_quiet &= entry.state != Entry::State::kEnding;
          is_quiet &= of_lost || entry.state != Entry::State::kPrepared;
        });
  }
  return is_quiet;
}

std::vector<protocol::InDoubt> Participant::in_doubt_of(ReplicaId coordinator) const {
  std::vector<protocol::InDoubt> found;
  for (auto from = entries_.lower_bound({coordinator, 0});
       from != entries_.end() && from->first.first == coordinator; ++from) {
    from->second.for_each([&, incarnation = from->first.second](std::uint64_t number,
                                                                const Entry& entry) {
      if (entry.state != Entry::State::kPrepared) return;
      found.push_back(
          {{incarnation, number}, entry.transaction->keys.front(), entry.transaction->operation});
    });
  }
  return found;
}

bool Participant::has_committed(const TxnId& id) const {
  const auto entries = entries_.find({id.coordinator, id.incarnation});
  const Entry* const entry = entries == entries_.end() ? nullptr : entries->second.find(id.number);
  return entry != nullptr &&
         (entry->state == Entry::State::kEnding || entry->state == Entry::State::kCommitted);
}

}  // namespace rkv::twopc
