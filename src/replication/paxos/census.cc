#include "replication/paxos/census.h"

#include <algorithm>
#include <memory>

namespace rkv::paxos {

bool Census::is_needed() const {
  return context_.learner.kept_bytes() > context_.options.always_kept_bytes;
}

void Census::flush() {
  if (!is_needed()) return;
  if (unanswered_ == 0 && context_.now >= round_ends_at_) {
    learned_by_all_ = lowest_;
    begin_round();
  }
  if (members_slot_ != context_.members.slot) learned_by_all_ = lowest_ = 0;
  context_.learner.drop(learned_by_all_);
}

void Census::begin_round() {
  if (members_slot_ != context_.members.slot) learned_by_all_ = 0;
  members_slot_ = context_.members.slot;
  lowest_ = context_.learner.learned();
  round_ends_at_ = context_.now + context_.options.census_interval;
  context_.for_each_follower([this](ReplicaId member) {
    ++unanswered_;
    context_.send(std::make_shared<Fetch>(FetchFields{kSlotMax}),
                  {kFetch, member, {}, context_.now, kSlotMax});
  });
}

TimePoint Census::next_tick() const {
  if (context_.learner.may_drop(learned_by_all_)) return context_.now;
  return is_needed() && unanswered_ == 0 ? round_ends_at_ : kNever;
}

void Census::answered(const FetchedFields& answer) {
  --unanswered_;
  lowest_ = std::min(lowest_, answer.chosen);
  round_ends_at_ = context_.now + context_.options.census_interval;
}

void Census::failed() {
  --unanswered_;
  lowest_ = 0;
}

}  // namespace rkv::paxos
