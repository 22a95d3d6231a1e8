#include "server/trace/filter.h"

#include <algorithm>

#include "base/bytes.h"

namespace rkv::trace {
namespace {

template <typename Id>
void remember(std::set<Id>& followed, const Id& id) {
  if (id != Id()) followed.insert(id);
  if (followed.size() > Filter::kFollowedMax) followed.erase(followed.begin());
}

// An encoded command begins with the client of its operation id.
std::uint64_t client_in(std::string_view command) { return XdrReader(command).read_uint64(); }

}  // namespace

bool Filter::shows_write(const Phrase& phrase) {
  if (shows_all()) return true;
  const SharedBytes& command = phrase.command;
  if (command != nullptr && (shows_writes_of(client_in(*command)) || is_followed_read(command))) {
    remember(slots_, phrase.slot);
    remember(transactions_, phrase.transaction);
    remember(proposals_, phrase.proposal);
    return true;
  }
  return slots_.contains(phrase.slot) || transactions_.contains(phrase.transaction) ||
         proposals_.contains(phrase.proposal);
}

// Whether this report is the first one between the two replicas that covers a slot of the trace.
bool Filter::is_news(paxos::Slot chosen, ReplicaId peer) {
  paxos::Slot& reported = reported_.try_emplace(peer, chosen_before_).first->second;
  if (chosen <= reported) return false;
  const auto next = slots_.upper_bound(std::exchange(reported, chosen));
  return shows_all() || (next != slots_.end() && *next <= chosen);
}

bool Filter::shows(const Phrase& phrase, ReplicaId peer, bool has_call) {
  switch (phrase.topic) {
    case Phrase::Topic::kWrite:
      return shows_write(phrase);
    case Phrase::Topic::kRead:
      // Idle watches ask for read indexes too.
      return has_call || (shows_all() && selection_.has_heartbeats);
    case Phrase::Topic::kProgress:
      return is_news(phrase.slot, peer);
    case Phrase::Topic::kPromise:
      return std::exchange(promised_, std::max(promised_, phrase.ballot)) < phrase.ballot;
    case Phrase::Topic::kElection:
    case Phrase::Topic::kEvent:
      return true;
    case Phrase::Topic::kRoutine:
      break;
  }
  return false;
}

Phrases Filter::select(const Phrases& phrases, ReplicaId peer, bool has_call) {
  Phrases shown;
  for (const Phrase& each : phrases) {
    if (shows(each, peer, has_call)) shown.push_back(each);
  }
  const bool is_idle =
      shown.empty() && !phrases.empty() && phrases.front().topic == Phrase::Topic::kRoutine;
  if (is_idle && selection_.has_heartbeats) shown.push_back(phrases.front());
  return shown;
}

}  // namespace rkv::trace
