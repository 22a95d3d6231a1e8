#include "sim/gate.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "model/cluster/cluster.h"
#include "sim/draw.h"

namespace rkv::sim {

Gate::Gate(const admission::Admission::Options& options, const admission::Record& record,
           Environment environment)
    : environment_(std::move(environment)),
      admission_(options, record, environment_.now()),
      self_(options.self) {
  for (const ReplicaId id : options.replicas) {
    if (id != options.self) peers_[id];
  }
  settle();
  check();
}

void Gate::check() {
  const TimePoint now = environment_.now();
  detector_.check(now);
  if (admission_.is_asking()) {
    admission_.has_asked_for(detector_.running_time(now), connected_, now);
    settle();
  }
  after(peers::FailureDetector::kCheckInterval, [this] { check(); });
}

std::uint64_t Gate::bytes_from(ReplicaId id) { return environment_.bytes_from(id); }

void Gate::send_probe(ReplicaId id) {
  if (std::exchange(peers_.at(id).is_probing, true)) return;
  call(id, std::make_shared<ProbeMessage>(ProbeFields(), protocol::Urgency::kUrgent),
       [this, id](const protocol::MessagePtr& /*answer*/) { peers_.at(id).is_probing = false; });
}

void Gate::suspect(ReplicaId id, bool is_suspected) {
  if (is_suspected) ++environment_.counters.suspicions;
  if (peers_.at(id).is_up) environment_.told_suspicion(id, is_suspected);
}

void Gate::time_out(ReplicaId id, Duration /*timeout*/) {
  ++environment_.counters.peer_timeouts;
  peers_.at(id).is_timed_out = true;
  admission_.lost(id, "it is silent", environment_.now());
  settle();
}

Duration Gate::longest_timeout() const {
  Duration longest;
  for (const auto& [id, peer] : peers_) longest = std::max(longest, detector_.timeout(id));
  return longest;
}

void Gate::call(ReplicaId id, protocol::MessagePtr message,
                const std::function<void(const protocol::MessagePtr& answer)>& ended) {
  const auto end =
      [this, id, ended, alive = std::weak_ptr(alive_),
       sent_at = detector_.running_time(environment_.now())](const protocol::MessagePtr& answer) {
        if (alive.expired() || !peers_.contains(id)) return;
        if (answer != nullptr) detector_.answered(id, sent_at, environment_.now());
        ended(answer);
      };
  environment_.transport.send(id, std::move(message),
                              {end, [end](env::SendFailure, const std::string&) { end(nullptr); }});
}

void Gate::after(Duration delay, std::function<void()> task) {
  environment_.tasks.after(delay, [alive = std::weak_ptr(alive_), task = std::move(task)] {
    if (!alive.expired()) task();
  });
}

std::vector<env::PeerState> Gate::states() const {
  std::vector<env::PeerState> states;
  states.reserve(peers_.size());
  for (const auto& [id, peer] : peers_) states.push_back({id, peer.is_up, "", {}});
  return states;
}

void Gate::set_members(const MembersAt& newest, const admission::Admission::Disks& accepted,
                       const std::optional<admission::Admission::Disks>& on_disk) {
  std::erase_if(peers_, [&](const auto& each) {
    if (accepted.contains(each.first)) return false;
    if (each.second.is_up) environment_.told(each.first, "it is not a member any more");
    detector_.forget(each.first);
    return true;
  });
  for (const auto& [id, disk] : accepted) {
    if (id != self_ && peers_.try_emplace(id).second && connected_.contains(id))
      detector_.connected(id);
  }
  admission_.set_members(newest, accepted, on_disk, environment_.now());
  settle();
}

void Gate::removed(const std::string& reason) {
  admission_.removed(reason, environment_.now());
  settle();
}

void Gate::connected(ReplicaId id) {
  connected_.insert(id);
  if (!peers_.contains(id)) return;
  detector_.connected(id);
  // A known peer is connected again at once, also after a wrong hint.
  settle();
  meet(id);
}

void Gate::disconnected(ReplicaId id, const std::string& reason) {
  connected_.erase(id);
  const auto found = peers_.find(id);
  if (found == peers_.end()) return;
  detector_.disconnected(id);
  found->second.is_meeting = false;
  admission_.lost(id, reason, environment_.now());
  settle();
}

protocol::MessagePtr Gate::answer(ReplicaId id, const admission::Meeting& meeting) {
  if (environment_.was_removed(id))
    return std::make_shared<MeetingMessage>(MeetingFields{{}, true});
  if (!peers_.contains(id)) return nullptr;
  is_remembered_ |= meeting.known.start != 0;
  admission_.met(id, meeting, environment_.now());
  auto answer =
      std::make_shared<MeetingMessage>(MeetingFields{meeting_for(id, meeting.self.start)});
  settle();
  return answer;
}

admission::Meeting Gate::meeting_for(ReplicaId peer, Start present) const {
  admission::Meeting meeting = admission_.meeting_for(peer, present, environment_.batches());
  meeting.has_room = environment_.has_room();
  return meeting;
}

// Meets twice a second while the peer is connected, and at once when there is something new. One
// meeting is under way at a time: of two, the older one could come last and look like news.
void Gate::meet(ReplicaId id) {
  Peer& peer = peers_.at(id);
  if (!connected_.contains(id)) return;
  if (peer.is_meeting) {
    peer.has_news = true;
    return;
  }
  peer.is_meeting = true;
  peer.has_news = false;
  const std::uint64_t number = peer.meetings = ++meetings_;
  call(id,
       std::make_shared<MeetingMessage>(MeetingFields{meeting_for(id, 0)},
                                        protocol::Urgency::kUrgent),
       [this, id, number](const protocol::MessagePtr& answer) {
         if (answer != nullptr) answered(id, protocol::as<MeetingMessage>(*answer));
         ended(id, number);
       });
}

void Gate::answered(ReplicaId id, const MeetingFields& answer) {
  peers_.at(id).is_timed_out = false;
  if (answer.is_removed) {
    const std::string reason = name_of(self_) + " was removed from this cluster";
    environment_.save_removal(reason);
    admission_.lost(id, reason, environment_.now());
    return removed(reason);
  }
  const admission::Meeting& meeting = answer.meeting;
  is_remembered_ |= meeting.known.start != 0;
  admission_.answered(id, meeting, environment_.now());
  Peer& peer = peers_.at(id);
  if (std::exchange(peer.has_room, meeting.has_room) != meeting.has_room) {
    environment_.told_room(id, meeting.has_room);
  }
  settle();
}

void Gate::ended(ReplicaId id, std::uint64_t number) {
  if (!peers_.contains(id)) return;
  Peer& peer = peers_.at(id);
  if (peer.meetings != number || !std::exchange(peer.is_meeting, false)) return;
  after(peer.has_news ? Duration{} : peers::kMeetingInterval, [this, id, number] {
    if (peers_.contains(id) && peers_.at(id).meetings == number) meet(id);
  });
}

void Gate::settle() {
  save();
  set_timer();
  for (auto& [id, peer] : peers_) {
    const std::string why_down = connected_.contains(id) && !peer.is_timed_out
                                     ? admission_.why_down(id)
                                     : "it is not connected";
    if (peer.is_up == why_down.empty()) continue;
    peer.is_up = why_down.empty();
    environment_.told(id, why_down);
  }
  if (std::exchange(news_sent_, admission_.news()) == admission_.news()) return;
  after(Duration{}, [this] {
    for (const auto& [id, peer] : peers_) meet(id);
  });
}

void Gate::save() {
  const std::optional<admission::Record> record = admission_.take_record(environment_.now());
  if (!record) return;
  constexpr Duration kWriteMean = milliseconds(2);
  after(draw_exponential(environment_.random, kWriteMean), [this, record] {
    environment_.save(*record);
    admission_.saved(environment_.now());
    settle();
  });
}

void Gate::set_timer() {
  const TimePoint next = admission_.next_tick();
  if (next == kNever || tick_at_ <= next) return;
  tick_at_ = next;
  after(std::max(next - environment_.now(), microseconds(1)), [this, next] {
    if (tick_at_ == next) tick_at_ = kNever;
    admission_.tick(environment_.now());
    settle();
  });
}

}  // namespace rkv::sim
