#include "server/members/change_sender.h"

#include <algorithm>

namespace rkv::members {

Position ChangeSender::begin(ReplicaId receiver) {
  if (!receivers_.contains(receiver)) {
    receivers_.emplace(
        receiver, Receiver{environment_.draw(), kv::ChangeNotes(environment_.store.applied()), {}});
    environment_.manager.watch_changes(
        [this](Position position, const auto& changes, const auto& replies) {
          note(position, changes, replies);
        });
  }
  return receivers_.at(receiver).notes.from();
}

std::uint64_t ChangeSender::notes_of(ReplicaId receiver) const {
  const auto found = receivers_.find(receiver);
  return found == receivers_.end() ? 0 : found->second.id;
}

void ChangeSender::note(Position position, const std::vector<kv::Change>& changes,
                        const std::vector<kv::ReplyChange>& replies) {
  std::size_t bytes = 0;
  for (auto& [id, receiver] : receivers_) {
    receiver.notes.note(position, changes, replies);
    bytes += receiver.notes.bytes();
  }
  if (bytes <= kNotesBytesMax) return;
  const auto largest = std::ranges::max_element(receivers_, [](const auto& a, const auto& b) {
    return a.second.notes.bytes() < b.second.notes.bytes();
  });
  environment_.logger.warning(
      "over {} MiB have changed since {} began to copy the state: it has to begin again. It can "
      "catch up only while less is written",
      kNotesBytesMax >> 20, name_of(largest->first));
  receivers_.erase(largest);
}

protocol::ChangesPart ChangeSender::part(ReplicaId receiver,
                                         const protocol::ChangesWanted& wanted) {
  const auto found = receivers_.find(receiver);
  if (found == receivers_.end()) return {};
  auto& [id, notes, answer] = found->second;
  const Position applied = environment_.store.applied();
  const bool is_same = wanted.notes == 0 || wanted.notes == id;
  if (!is_same || wanted.after < notes.from() || wanted.after > applied) return {};
  if (wanted.offset == 0) {
    notes.forget_up_to(wanted.after);
    kv::StateChanges changes = notes.next(applied, protocol::kChangesPartMax);
    changes.epoch = environment_.store.epoch();
    answer = changes.encode();
  }
  if (wanted.after != notes.from() || wanted.offset >= answer.size()) return {};
  return {id, applied, static_cast<std::uint32_t>(answer.size()),
          answer.substr(wanted.offset, protocol::kChangesPartMax)};
}

void ChangeSender::keep_for(const MemberList& list) {
  std::erase_if(receivers_, [&list](const auto& each) {
    const Member* const member = list.find(each.first);
    return member == nullptr || member->votes;
  });
}

}  // namespace rkv::members
