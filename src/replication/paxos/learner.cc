#include "replication/paxos/learner.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace rkv::paxos {
namespace {

// While the disk is nearly full, this part of Options::kept_bytes is kept. Replicas that lag
// further behind fetch the whole state.
constexpr std::size_t kPartKeptOnFullDisk = 8;
// The log is truncated in steps of about this part of the limits, where values were dropped.
constexpr std::size_t kPartInRun = 64;

}  // namespace

void Learner::recover(Slot learned, std::deque<Value> kept) {
  is_running_ = true;
  learned_ = learned;
  known_chosen_ = learned;
  taken_ = learned;
  kept_ = std::move(kept);
  kept_bytes_ = 0;
  dropped_runs_.clear();
  dropped_ = {};
  for (const Value& value : kept_) kept_bytes_ += value.size();
  RKV_CHECK(kept_.size() <= learned_, "there is a slot for every value that is kept");
}

void Learner::stop() {
  RKV_CHECK(is_running_ && taken_ == learned_, "learned values are taken in the same turn");
  truncated_at_stop_ = truncated();
  is_running_ = false;
  known_chosen_ = learned_;
  kept_.clear();
  kept_bytes_ = 0;
}

Slot Learner::learn_up_to(Slot chosen, const Ballot& ballot, const Acceptor& acceptor) {
  if (!is_running_) return learned_;
  known_chosen_ = std::max(known_chosen_, chosen);
  while (learned_ < chosen) {
    const Acceptor::Vote* vote = acceptor.vote(learned_ + 1);
    if (vote == nullptr || vote->ballot != ballot) break;
    learn(vote->value);
  }
  return learned_;
}

void Learner::learn(Value value) {
  RKV_CHECK(is_running_, "a stopped learner learns nothing");
  kept_bytes_ += value.size();
  kept_.push_back(std::move(value));
  ++learned_;
  known_chosen_ = std::max(known_chosen_, learned_);
}

const Value& Learner::value(Slot slot) const {
  RKV_CHECK(is_running_ && slot > truncated() && slot <= learned_,
            "the value of this slot is kept");
  return kept_[slot - truncated() - 1];
}

bool Learner::may_be_chosen(Slot slot, const Value& candidate) const {
  if (slot > learned_ || slot <= truncated()) return true;
  return is_running_ && value(slot) == candidate;
}

bool Learner::truncate(bool disk_has_room) {
  if (!is_running_) return false;
  const Slot before = log_truncated();
  const Slot allowed = std::min(saved_, taken_);
  const std::uint64_t slots_max = options_.kept_slots;
  const std::size_t bytes_max =
      disk_has_room ? options_.kept_bytes : options_.kept_bytes / kPartKeptOnFullDisk;
  while (!dropped_runs_.empty() &&
         (kept_.size() + dropped_.slots > slots_max || kept_bytes_ + dropped_.bytes > bytes_max)) {
    dropped_.slots -= dropped_runs_.front().slots;
    dropped_.bytes -= dropped_runs_.front().bytes;
    dropped_runs_.pop_front();
  }
  while (truncated() < allowed && (kept_.size() > slots_max || kept_bytes_ > bytes_max)) {
    kept_bytes_ -= kept_.front().size();
    kept_.pop_front();
  }
  return log_truncated() > before;
}

bool Learner::may_drop(Slot up_to) const {
  return kept_bytes_ > options_.always_kept_bytes &&
         truncated() < std::min({up_to, saved_, taken_});
}

void Learner::drop(Slot up_to) {
  for (std::size_t count = 0; count < kDropsMax && may_drop(up_to); ++count) {
    if (dropped_runs_.empty() || dropped_runs_.back().slots > options_.kept_slots / kPartInRun ||
        dropped_runs_.back().bytes > options_.kept_bytes / kPartInRun) {
      dropped_runs_.emplace_back();
    }
    const std::size_t size = kept_.front().size();
    for (Dropped* const sum : {&dropped_runs_.back(), &dropped_}) {
      ++sum->slots;
      sum->bytes += size;
    }
    kept_bytes_ -= size;
    kept_.pop_front();
  }
}

}  // namespace rkv::paxos
