#include "members/membership.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

namespace rkv::members {
namespace {

constexpr Duration kFarewell = seconds(3);

std::vector<Member> joined_members(const MemberList& list) {
  std::vector<Member> joined;
  for (const Member& member : list.members) {
    if (member.has_joined()) joined.push_back(member);
  }
  return joined;
}

admission::Admission::Disks disks_of(const std::vector<Member>& members) {
  admission::Admission::Disks disks;
  for (const Member& member : members) disks[member.address.id] = member.disk;
  return disks;
}

std::string describe(const MemberList& list) {
  std::string text;
  for (const Member& member : list.members) {
    text += (text.empty() ? "" : ", ") + std::to_string(member.address.id.value);
    if (!member.votes) text += member.has_joined() ? " (no vote yet)" : " (to join)";
  }
  return text;
}

}  // namespace

std::vector<Member> replicas_to_meet(const MemberList& newest, const std::vector<Member>& others) {
  std::vector<Member> members = joined_members(newest);
  for (const Member& member : others) {
    const auto is_same = [&](const Member& it) { return it.address.id == member.address.id; };
    if (members.size() == kReplicasMax || member.address.host.empty()) continue;
    if (std::none_of(members.begin(), members.end(), is_same)) members.push_back(member);
  }
  return members;
}

std::vector<ReplicaAddress> addresses_of(const std::vector<Member>& members) {
  std::vector<ReplicaAddress> addresses;
  addresses.reserve(members.size());
  for (const Member& member : members) addresses.push_back(member.address);
  return addresses;
}

Membership::Membership(const Environment& environment)
    : environment_(environment),
      in_force_(environment.in_force),
      newest_(environment.data.members.newest()) {
  if (newest_.slot != 0) tell_meetings();
}

void Membership::follow() {
  const bool has_log = environment_.data.files.has_common_log();
  const MembersAt& own = environment_.data.members.present();
  // Without a common log, a list that others tell is written down first: members/list_keeper.h.
  const MembersAt& known = has_log ? environment_.meetings.admission().newest_members() : own;
  const bool is_on_disk = !has_log || environment_.data.files.store().durable() >= own.slot;
  const Position on_disk = is_on_disk ? own.slot : on_disk_;
  const bool may_forget = forget_at_ != kNever && net::EventLoop::read_clock() >= forget_at_;
  if (own.slot == own_ && on_disk == on_disk_ && known.slot <= newest_.slot && !may_forget) return;
  if (may_forget) {
    leaving_.clear();
    forget_at_ = kNever;
  }
  if (own.slot != own_) {
    for (Member& member : in_force_) leaving_.push_back(with_disk(std::move(member)));
    forget_at_ = net::EventLoop::read_clock() + kFarewell;
    in_force_ = joined_members(own.list);
  }
  own_ = own.slot;
  on_disk_ = on_disk;
  if (own.slot > newest_.slot) newest_ = own;
  if (known.slot > newest_.slot) newest_ = known;
  // A restart, and a start without a replicas file, need the list on disk.
  if (on_disk_ == own_ && own_ != 0) environment_.data.members.note_list_on_disk();
  if (environment_.addresses != nullptr) {
    change();
  } else if (on_disk_ == own_) {
    environment_.wants_restart();
  }
}

// The members of the replicas file have the disks that this replica has written down.
Member Membership::with_disk(Member member) const {
  const auto& disks = environment_.meetings.admission().disks();
  const auto known = disks.find(member.address.id);
  if (!member.has_joined() && known != disks.end()) member.disk = known->second;
  return member;
}

// The last to leave come first, as there may not be room for all.
std::vector<Member> Membership::to_meet() const {
  std::vector<Member> others;
  for (const Member& member : in_force_) others.push_back(with_disk(member));
  others.insert(others.end(), leaving_.rbegin(), leaving_.rend());
  return replicas_to_meet(newest_.list, others);
}

void Membership::tell_meetings() {
  std::optional<admission::Admission::Disks> on_disk;
  if (on_disk_ == own_ && own_ != 0) on_disk = disks_of(in_force_);
  environment_.meetings.set_members(newest_, disks_of(to_meet()), on_disk);
}

void Membership::change() {
  Cluster& cluster = environment_.cluster;
  const bool is_new = cluster.members != newest_.list;
  environment_.data.members.keep_newest(newest_);
  for (const Member& member : to_meet()) {
    if (member.address.id == cluster.self) environment_.data.members.note_self(member);
  }
  cluster.members = newest_.list;
  cluster.replicas = addresses_of(to_meet());
  environment_.addresses->set_replicas(cluster.replicas);
  environment_.peers.keep_members();
  tell_meetings();
  environment_.peers.connect_new();
  const bool was_member = std::exchange(is_member_, newest_.list.find(cluster.self) != nullptr);
  if (was_member && !is_member_) environment_.has_left();
  if (is_new) {
    environment_.logger.info("the replicas of this cluster are now {}", describe(newest_.list));
  }
}

}  // namespace rkv::members
