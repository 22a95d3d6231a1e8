#include "replication/paxos/catch_up.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace rkv::paxos {
namespace {

constexpr Duration kRefusalPatience = seconds(1);  // enough to ask every replica that answers

}  // namespace

void CatchUp::leader_has_changed(ReplicaId old_leader, ReplicaId new_leader) {
  if (asked_ == old_leader && old_leader != new_leader) in_flight_ = 0;
  source_ = new_leader;
  asked_in_vain_.clear();
  has_asked_all_ = false;
}

bool CatchUp::has_room() const {
  return context_.log_has_room_to_catch_up && !context_.is_unwritten_full() &&
         !context_.is_unsaved_full();
}

// A replica that is down may hang, and keep a Fetch for long. It is asked only if all are down.
bool CatchUp::is_passed_over(ReplicaId replica) const {
  return !context_.is_up(replica) &&
         std::ranges::any_of(context_.quorum.members(),
                             [this](ReplicaId each) { return context_.is_up(each); });
}

void CatchUp::flush() {
  if (in_flight_ != 0 && is_passed_over(asked_)) in_flight_ = 0;
  const Learner& learner = context_.learner;
  // Nobody is asked during a pause, and a replica that is being asked may be reading its disk.
  // Neither shows that nobody has the values.
  const bool pauses = context_.has_backlog() || !context_.log_has_room_to_catch_up;
  if (pauses) refused_since_ = context_.now;
  if (in_flight_ == 0 && context_.now >= refused_since_ + kRefusalPatience)
    hopeless_slot_ = refused_slot_;
  if (in_flight_ != 0 || context_.now < ask_again_at_) return;
  if (learner.learned() >= learner.known_chosen() || has_no_source()) return;
  if (!has_room() || pauses) return;
  if (source_ == ReplicaId{} || source_ == context_.options.self || is_passed_over(source_))
    try_next();
  asked_ = source_;
  const Slot first = learner.learned() + 1;
  in_flight_ = context_.send(std::make_shared<Fetch>(FetchFields{first}),
                             {kFetch, source_, {}, context_.now, first});
}

void CatchUp::answered(const Outgoing& outgoing, const FetchedFields& answer) {
  if (outgoing.call != in_flight_) return;
  Learner& learner = context_.learner;
  if (!learner.is_running()) {
    failed(outgoing);
    return;
  }
  // After this the learner knows that more slots are chosen, so the next Fetch follows by itself.
  // No vote has the empty ballot, so nothing is learned from votes here.
  learner.learn_up_to(answer.chosen, Ballot{}, context_.acceptor);
  if (answer.truncated >= outgoing.first) {
    refused_.insert(outgoing.to);
    if (std::exchange(refused_slot_, outgoing.first) != outgoing.first) {
      refused_since_ = context_.now;
    }
  }
  if (answer.values.empty()) {
    failed(outgoing);
    return;
  }
  in_flight_ = 0;
  has_asked_all_ = false;
  asked_in_vain_ = {};
  refused_ = {};
  Slot slot = answer.first;
  for (const Value& value : answer.values) {
    // Skip values that were learned in another way meanwhile: they are the same.
    if (slot == learner.learned() + 1) context_.learn_and_record(value);
    ++slot;
  }
}

void CatchUp::failed(const Outgoing& outgoing) {
  if (outgoing.call != in_flight_) return;
  in_flight_ = 0;
  asked_in_vain_.insert(outgoing.to);
  if (source_ == outgoing.to) try_next();
  ask_again_at_ = context_.now + context_.options.heartbeat;
}

// The next replica that was not asked in vain. When all were, it begins again.
void CatchUp::try_next() {
  std::vector<ReplicaId> others = context_.quorum.members();
  std::erase_if(others, [this](ReplicaId each) {
    return each == context_.options.self || is_passed_over(each);
  });
  if (others.empty()) return;
  const auto is_vain = [this](ReplicaId each) { return asked_in_vain_.contains(each); };
  if (std::ranges::all_of(others, is_vain)) {
    asked_in_vain_.clear();
    has_asked_all_ = true;
  }
  do {
    const auto next = std::ranges::upper_bound(others, source_);
    source_ = next == others.end() ? others.front() : *next;
  } while (is_vain(source_));
}

TimePoint CatchUp::next_tick() const {
  const bool wants = context_.learner.learned() < context_.learner.known_chosen();
  return wants && in_flight_ == 0 && ask_again_at_ > context_.now ? ask_again_at_ : kNever;
}

FetchedFields CatchUp::values_from(Slot first) const {
  const Learner& learner = context_.learner;
  FetchedFields answer{first, {}, learner.learned(), learner.truncated()};
  // A stopped learner has no values now, but will have them again.
  if (first <= learner.truncated() || !learner.is_running()) return answer;
  std::size_t bytes = 0;
  for (Slot slot = first; slot <= learner.learned(); ++slot) {
    const Value& value = learner.value(slot);
    bytes += value.size();
    if (!answer.values.empty() && (answer.values.size() >= context_.options.fetched_values_max ||
                                   bytes > context_.options.message_bytes_max)) {
      break;
    }
    answer.values.push_back(value);
  }
  return answer;
}

}  // namespace rkv::paxos
