#include "replication/paxos/reads.h"

#include <algorithm>

namespace rkv::paxos {
namespace {

// A second request may be sent while the first one is on its way. Later reads wait for the next
// one.
constexpr std::size_t kRequestsMax = 2;

}  // namespace

void Reads::ask(ReplicaId leader) {
  if (fresh_.empty() || asked_.size() >= kRequestsMax || context_.now < ask_again_at_) return;
  const protocol::CallId call =
      context_.send(std::make_shared<ReadIndex>(ReadIndexFields{}, protocol::Urgency::kUrgent),
                    {kReadIndex, leader, {}, context_.now});
  asked_[call].assign(fresh_.begin(), fresh_.end());
  fresh_.clear();
}

void Reads::answered(const Outgoing& outgoing, const ReadIndexAnswerFields& answer) {
  if (!answer.granted) return ask_failed(outgoing);
  const auto request = asked_.extract(outgoing.call);
  if (request.empty()) return;
  for (const Waiting& read : request.mapped()) set_index(read, answer.slot);
}

void Reads::ask_failed(const Outgoing& outgoing) {
  const auto request = asked_.extract(outgoing.call);
  if (request.empty()) return;
  fresh_.insert(fresh_.begin(), request.mapped().begin(), request.mapped().end());
  ask_again_at_ = context_.now + context_.options.heartbeat;
}

void Reads::leader_has_changed() {
  for (auto each = asked_.rbegin(); each != asked_.rend(); ++each) {
    fresh_.insert(fresh_.begin(), each->second.begin(), each->second.end());
  }
  asked_.clear();
  ask_again_at_ = context_.now;
}

void Reads::allow(Slot applied) {
  while (!indexed_.empty() && indexed_.begin()->first <= applied) {
    context_.effects->emplace_back(protocol::AllowRead{indexed_.begin()->second.first});
    indexed_.erase(indexed_.begin());
  }
}

void Reads::refuse(const Waiting& read, const std::string& reason) {
  context_.effects->emplace_back(protocol::RefuseRead{read.first, Status::unavailable(reason)});
}

void Reads::refuse_fresh(const std::string& reason) {
  for (const Waiting& read : std::exchange(fresh_, {})) refuse(read, reason);
}

void Reads::expire(const std::string& reason) {
  const TimePoint oldest = TimePoint{context_.now.ns - context_.options.request_timeout.ns};
  const auto refuse_if_old = [this, oldest, &reason](const Waiting& read) {
    if (read.second > oldest) return false;
    refuse(read, reason);
    return true;
  };
  std::erase_if(fresh_, refuse_if_old);
  for (auto& [call, reads] : asked_) std::erase_if(reads, refuse_if_old);
  std::erase_if(indexed_, [&](const auto& entry) { return refuse_if_old(entry.second); });
}

TimePoint Reads::next_tick() const {
  TimePoint next = kNever;
  if (!fresh_.empty()) {
    next = fresh_.front().second + context_.options.request_timeout;
    if (ask_again_at_ > context_.now) next = std::min(next, ask_again_at_);
  }
  for (const auto& [call, reads] : asked_) {
    if (!reads.empty())
      next = std::min(next, reads.front().second + context_.options.request_timeout);
  }
  for (const auto& [slot, read] : indexed_) {
    next = std::min(next, read.second + context_.options.request_timeout);
    break;  // the oldest read comes first: reads get their index in order of arrival
  }
  return next;
}

}  // namespace rkv::paxos
