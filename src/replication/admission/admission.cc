#include "replication/admission/admission.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "model/cluster/cluster.h"

namespace rkv::admission {
namespace {

// A start that sends nothing for this long is gone: a running one sends twice a second.
constexpr Duration kPresence = milliseconds(1200);
constexpr Duration kBatchesSavedEvery = seconds(1);

// The advice for a replica that is refused for good.
std::string way_out(ReplicaId id) {
  return ". The others go on without it. 'rkv member replace " + std::to_string(id.value) +
         " HOST' gives its place to a new replica; under 2pc and forward, add --lost";
}

std::string removal(const std::string& reason) {
  return reason + ", and serves no clients any more";
}

}  // namespace

std::string new_disk_refusal(ReplicaId id) {
  return name_of(id) + " has a new disk, but the cluster knows it by another one" + way_out(id);
}

Admission::Admission(const Options& options, Record record, TimePoint now)
    : options_(options),
      began_(now),
      patience_(std::max(kPatience, record.lease)),
      record_(std::move(record)),
      durable_(record_),
      saved_at_(now) {
  RKV_CHECK(!record_.starts.empty(), "a start is written down before it speaks");
  for (const ReplicaId id : options_.replicas) {
    if (id != options_.self) peers_[id];
  }
  settle(now);
}

// The fields that are the same for every recipient.
Meeting Admission::meeting_for_all(std::uint64_t batch) const {
  Meeting meeting;
  meeting.disk = record_.disk;
  meeting.is_upgraded = record_.is_upgraded;
  meeting.self = {record_.starts.back().id, batch};
  meeting.is_ready = is_ready_;
  meeting.replicas = options_.replicas;
  meeting.disks = durable_.disks;
  meeting.is_founded = durable_.is_founded;
  meeting.problem = problem_;
  meeting.members = members_;
  return meeting;
}

Progress Admission::remembered(ReplicaId peer) const {
  const auto found = durable_.peers.find(peer);
  return found == durable_.peers.end() ? Progress() : found->second;
}

Meeting Admission::meeting_for(ReplicaId peer, StartId present, std::uint64_t batch) const {
  const Peer& known = peers_.at(peer);
  Meeting meeting = meeting_for_all(batch);
  meeting.known = remembered(peer);
  meeting.has_other_start = known.is_met && present != 0 && present != known.meeting.self.start;
  meeting.accepts = !meeting.has_other_start && accepts(peer, known);
  meeting.refusal = known.refusal;
  return meeting;
}

void Admission::met(ReplicaId id, const Meeting& meeting, TimePoint now) {
  Peer& peer = peers_.at(id);
  const bool is_same = peer.is_met && peer.meeting.self.start == meeting.self.start;
  const bool is_present = peer.is_met && !peer.is_lost && now < peer.heard_at + kPresence;
  if (is_present && !is_same) return;
  if (!is_same) peer.has_confirmed = peer.has_our_record = false;
  peer.is_met = true;
  peer.is_lost = false;
  peer.has_answered = true;
  peer.heard_at = now;
  peer.meeting = meeting;
  if (meeting.members.slot > newest_members_.slot) newest_members_ = meeting.members;
  // A record of another disk does not apply to this one.
  const auto own = meeting.disks.find(options_.self);
  const bool is_meant = own == meeting.disks.end() || own->second == record_.disk;
  if (is_meant && record_.refused.empty() && !record_.has_been_at(meeting.known)) {
    record_.refused = "this data directory is an old copy: " + name(id) + " knows " +
                      name(options_.self) +
                      " from a later time, so others may rely on data missing here. It never "
                      "serves again" +
                      way_out(options_.self);
    is_urgent_ = true;
  }
  settle(now);
}

void Admission::answered(ReplicaId id, const Meeting& meeting, TimePoint now) {
  met(id, meeting, now);
  Peer& peer = peers_.at(id);
  if (peer.has_our_record || peer.meeting.self.start != meeting.self.start) return;
  peer.has_our_record = true;
  settle(now);
}

void Admission::lost(ReplicaId id, const std::string& reason, TimePoint now) {
  peers_.at(id).is_lost = true;
  peers_.at(id).why_lost = reason;
  settle(now);
}

void Admission::removed(const std::string& reason, TimePoint now) {
  why_told_removed_ = removal(reason);
  settle(now);
}

void Admission::set_members(const MembersAt& newest, const Disks& accepted,
                            const std::optional<Disks>& on_disk, TimePoint now) {
  members_ = newest;
  if (newest.slot > newest_members_.slot) newest_members_ = newest;
  accepted_ = accepted;
  for (const auto& [id, disk] : accepted) {
    if (id != options_.self) peers_[id];
  }
  const auto is_gone = [this](const auto& each) { return !accepted_.contains(each.first); };
  std::erase_if(peers_, is_gone);
  std::erase_if(record_.peers, is_gone);
  if (on_disk) record_.disks = *on_disk;
  record_.is_founded = true;
  is_urgent_ = true;
  const bool is_member = newest.list.find(options_.self) != nullptr;
  why_removed_ = is_member ? "" : removal(name(options_.self) + " was removed from this cluster");
  settle(now);
}

const Meeting* Admission::meeting_of(ReplicaId peer) const {
  const auto found = peers_.find(peer);
  return found == peers_.end() || !found->second.is_met ? nullptr : &found->second.meeting;
}

void Admission::hold(const std::string& reason, TimePoint now) {
  why_held_ = reason;
  settle(now);
}

void Admission::has_asked_for(Duration time, const std::set<ReplicaId>& connected, TimePoint now) {
  const bool may_get_answer = std::ranges::any_of(peers_, [&](const auto& each) {
    return !each.second.has_answered && connected.contains(each.first);
  });
  if (time < patience_ || (may_get_answer && time < kConnectedPatience)) return;
  is_asking_ = false;
  settle(now);
}

void Admission::tick(TimePoint now) { settle(now); }

TimePoint Admission::next_tick() const {
  TimePoint next = kNever;
  if (record_.lease != options_.lease) next = std::min(next, began_ + record_.lease);
  if (!saving_ && record_ != durable_) next = std::min(next, saved_at_ + kBatchesSavedEvery);
  return next;
}

std::optional<Record> Admission::take_record(TimePoint now) {
  if (saving_ || record_ == durable_) return std::nullopt;
  if (!is_urgent_ && now < saved_at_ + kBatchesSavedEvery) return std::nullopt;
  is_urgent_ = false;
  saving_ = record_;
  return saving_;
}

void Admission::saved(TimePoint now) {
  RKV_CHECK(saving_.has_value(), "only a taken record is saved");
  durable_ = std::move(*saving_);
  saving_.reset();
  saved_at_ = now;
  settle(now);
}

// ---- decisions ----------------------------------------------------------------------------------

void Admission::settle(TimePoint now) {
  is_asking_ = is_asking_ && std::ranges::any_of(peers_, [](const auto& each) {
                 return !each.second.has_answered;
               });
  if (now >= began_ + record_.lease) record_.lease = options_.lease;
  for (auto& [id, peer] : peers_) peer.refusal = judge(id, peer);
  found();
  remember();
  is_ready_ = is_ready();
  problem_ = why_held_.empty() ? find_problem() : why_held_;
  for (auto& [id, peer] : peers_) peer.is_accepted = accepts(id, peer);
  Summary summary{meeting_for_all(0), {}};
  summary.peers.reserve(peers_.size());
  for (const auto& [id, peer] : peers_) {
    summary.peers.push_back({remembered(id).start, peer.is_accepted, peer.refusal, why_down(id)});
  }
  if (summary == summary_) return;
  summary_ = std::move(summary);
  ++news_;
}

std::string Admission::judge(ReplicaId id, const Peer& peer) const {
  if (!peer.is_met) return {};
  const Disks& disks = accepted_.empty() ? record_.disks : accepted_;
  const auto known = disks.find(id);
  const bool is_known = known != disks.end();
  if (is_known ? known->second == peer.meeting.disk
               : !record_.is_upgraded || peer.meeting.is_upgraded) {
    return {};
  }
  if (!record_.is_founded) {
    const bool nobody_serves = std::ranges::all_of(peers_, [](const auto& each) {
      return each.second.is_met && !each.second.meeting.is_founded;
    });
    if (nobody_serves) {
      return name(id) +
             " lost its disk before the cluster ever served: remove the data "
             "directories of all its replicas, and create them again";
    }
  }
  return new_disk_refusal(id);
}

// The list of disks does not count as soon as this replica has written it: a disk may be lost and
// replaced before another replica has written the list.
void Admission::found() {
  if (record_.is_founded || !record_.refused.empty()) return;
  if (record_.disks.empty()) {
    std::map<ReplicaId, DiskId> disks = {{options_.self, record_.disk}};
    for (const auto& [id, peer] : peers_) {
      const Meeting& meeting = peer.meeting;
      if (!peer.is_met || meeting.is_upgraded || !meeting.refusal.empty() ||
          meeting.replicas != options_.replicas) {
        return;
      }
      disks[id] = meeting.disk;
    }
    record_.disks = std::move(disks);
    record_.is_founded = peers_.empty();
    is_urgent_ = true;
    return;
  }
  if (durable_.disks != record_.disks) return;
  bool all_have_it = true;
  bool is_founded_elsewhere = false;
  for (auto& [id, peer] : peers_) {
    const bool has_it = peer.is_met && peer.meeting.disks == record_.disks;
    peer.has_confirmed |= has_it;
    all_have_it &= peer.has_confirmed;
    is_founded_elsewhere |= has_it && peer.meeting.is_founded;
  }
  if (!all_have_it && !is_founded_elsewhere) return;
  record_.is_founded = true;
  is_urgent_ = true;
}

// Only these records of other starts can stop an old copy. So a record is replaced only by a start
// that was told it and that no replica objects to.
void Admission::remember() {
  for (const auto& [id, peer] : peers_) {
    if (!peer.has_our_record || !peer.refusal.empty() || !peer.meeting.is_ready) continue;
    const Progress& progress = peer.meeting.self;
    Progress& known = record_.peers[id];
    if (known.start != progress.start) {
      known = progress;
      is_urgent_ = true;
    }
    known.batch = std::max(known.batch, progress.batch);
    // A list that is complete for a replicas file with missing lines would end the comparison of
    // files.
    const bool has_same_file = members_.slot == 0 && peer.meeting.replicas == options_.replicas;
    if (record_.is_upgraded && has_same_file &&
        record_.disks.try_emplace(id, peer.meeting.disk).second) {
      is_urgent_ = true;
    }
  }
}

bool Admission::is_ready() const {
  if (is_asking_ || !record_.refused.empty()) return false;
  return std::ranges::none_of(peers_, [](const auto& each) {
    const Peer& peer = each.second;
    return peer.is_met && !peer.is_lost &&
           (peer.meeting.has_other_start || !peer.meeting.refusal.empty());
  });
}

std::string Admission::find_problem() const {
  if (!record_.refused.empty()) return record_.refused;
  for (const auto& [id, peer] : peers_) {
    // A restored cluster has another id, so it says this in its refusal to meet.
    if (!record_.is_founded && peer.is_lost &&
        peer.why_lost.ends_with(new_disk_refusal(options_.self))) {
      return new_disk_refusal(options_.self);
    }
    if (!peer.is_met || peer.is_lost) continue;
    if (!peer.meeting.refusal.empty()) return peer.meeting.refusal;
    if (peer.meeting.has_other_start) {
      return "another process runs as " + name(options_.self) + ", and " + name(id) +
             " is connected with it: stop one of the two";
    }
    const bool may_differ = !is_complete() || knows_others(peer.meeting);
    if (members_.slot == 0 && may_differ && peer.meeting.replicas != options_.replicas) {
      return "the replicas files differ: that of this replica has replicas " +
             list_of(options_.replicas) + ", that of " + name(id) + " has replicas " +
             list_of(peer.meeting.replicas);
    }
  }
  return why_waiting();
}

std::string Admission::why_waiting() const {
  if (!durable_.is_founded) return why_not_founded();
  return is_ready_ ? std::string() : "it is asking the other replicas what they remember of it";
}

// An upgraded replica learns the disks one by one. With a replicas file that lacks the other
// replicas, its list seems to be complete.
bool Admission::knows_others(const Meeting& meeting) const {
  const std::vector<ReplicaId>& own = options_.replicas;
  return std::ranges::any_of(
      meeting.disks, [&own](const auto& each) { return !std::ranges::contains(own, each.first); });
}

std::string Admission::why_not_founded() const {
  std::string missing;
  for (const auto& [id, peer] : peers_) {
    if (peer.is_met) continue;
    missing += (missing.empty() ? "" : ", ") + name(id);
    if (!peer.why_lost.empty()) missing += " (" + peer.why_lost + ")";
  }
  return "the cluster is new: it serves when all its replicas have met once" +
         (missing.empty() ? std::string() : "; not reached yet: " + missing);
}

bool Admission::accepts(ReplicaId id, const Peer& peer) const {
  if (!problem_.empty()) return false;
  if (!peer.is_met || !peer.refusal.empty() || !peer.meeting.is_ready) return false;
  const auto known = durable_.peers.find(id);
  return known != durable_.peers.end() && known->second.start == peer.meeting.self.start;
}

std::string Admission::why_down(ReplicaId id) const {
  if (!problem_.empty()) return "this replica does not serve: " + problem_;
  const Peer& peer = peers_.at(id);
  if (!peer.is_met) return "it has not reported its disk yet";
  if (!peer.refusal.empty()) return peer.refusal;
  if (!peer.meeting.problem.empty()) return "it does not serve: " + peer.meeting.problem;
  if (!accepts(id, peer) || !peer.meeting.accepts) return "it has just started";
  return {};
}

bool Admission::takes(ReplicaId id, StartId start) const {
  const auto found = peers_.find(id);
  if (found == peers_.end()) return false;
  const Peer& peer = found->second;
  return peer.is_accepted && peer.meeting.self.start == start;
}

}  // namespace rkv::admission
