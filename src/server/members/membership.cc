#include "server/members/membership.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <ranges>
#include <string>
#include <utility>

#include "os/net/member_address.h"

namespace rkv::members {
namespace {

constexpr Duration kLeavingTime = seconds(3);  // for which a member that has left stays connected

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

// Who has joined or was replaced between the two lists. The first list has no news of its voters.
std::vector<std::string> news_of(const MemberList& before, const MemberList& after) {
  std::vector<std::string> news;
  for (const Member& member : after.members) {
    const Member* const old = before.find(member.address.id);
    const std::string host = net::member_address_text(member.address);
    const std::string name = name_of(member.address.id);
    const bool is_new = old != nullptr ? !old->has_joined() : !before.members.empty();
    if (is_new && member.has_joined())
      news.push_back(fmt::format("{} has joined as {}", host, name));
    if (old != nullptr && old->replaces != ReplicaId{} && member.votes) {
      news.push_back(fmt::format("{} at {} has replaced {}", name, host, name_of(old->replaces)));
    }
  }
  return news;
}

}  // namespace

std::vector<Member> replicas_to_meet(const MemberList& newest, const std::vector<Member>& others) {
  std::vector<Member> members = joined_members(newest);
  for (const Member& member : others) {
    const auto is_same = [&](const Member& it) { return it.address.id == member.address.id; };
    if (members.size() == kReplicasMax || member.address.host.empty()) continue;
    if (std::ranges::none_of(members, is_same)) members.push_back(member);
  }
  return members;
}

std::vector<ReplicaAddress> addresses_of(const std::vector<Member>& members) {
  return members | std::views::transform(&Member::address) | std::ranges::to<std::vector>();
}

Membership::Membership(const Environment& environment, std::vector<Member> in_force,
                       MembersAt newest)
    : environment_(environment), in_force_(std::move(in_force)), newest_(std::move(newest)) {}

void Membership::follow(TimePoint now) {
  const MembersAt& own = environment_.changes.in_force();
  const MembersAt& known = environment_.changes.newest_heard();
  const Position on_disk = environment_.changes.is_on_disk() ? own.slot : on_disk_;
  const bool may_forget = now >= forget_at_;
  if (own.slot == own_ && on_disk == on_disk_ && known.slot <= newest_.slot && !may_forget) return;
  if (may_forget) {
    leaving_.clear();
    forget_at_ = kNever;
  }
  if (own.slot != own_) {
    for (Member& member : in_force_) leaving_.push_back(with_disk(std::move(member)));
    forget_at_ = now + kLeavingTime;
    in_force_ = joined_members(own.list);
  }
  own_ = own.slot;
  on_disk_ = on_disk;
  if (own.slot > newest_.slot) newest_ = own;
  if (known.slot > newest_.slot) newest_ = known;
  publish();
}

// The members of the replicas file have the disks that this replica has written down.
Member Membership::with_disk(Member member) const {
  const auto& disks = environment_.admission.disks();
  const auto known = disks.find(member.address.id);
  if (!member.has_joined() && known != disks.end()) member.disk = known->second;
  return member;
}

Membership::View Membership::view() const {
  std::vector<Member> others;
  others.reserve(in_force_.size());
  for (const Member& member : in_force_) others.push_back(with_disk(member));
  // The last to leave come first, as there may not be room for all.
  others.insert(others.end(), leaving_.rbegin(), leaving_.rend());
  View view;
  view.newest = newest_;
  view.to_meet = replicas_to_meet(newest_.list, others);
  view.disks = disks_of(view.to_meet);
  if (on_disk_ == own_ && own_ != 0) view.on_disk = disks_of(in_force_);
  return view;
}

void Membership::publish() {
  Cluster& cluster = environment_.cluster;
  View now = view();
  const bool is_new = cluster.members != newest_.list;
  const std::vector<std::string> news = news_of(cluster.members, newest_.list);
  cluster.members = newest_.list;
  cluster.replicas = addresses_of(now.to_meet);
  const bool was_member = std::exchange(is_member_, newest_.list.find(cluster.self) != nullptr);
  now.has_just_left = was_member && !is_member_;
  for (const Listener& listener : listeners_) listener(now);
  for (const std::string& each : news) environment_.logger.announce(Logger::Tone::kPlain, each);
  if (is_new)
    environment_.logger.announce(Logger::Tone::kPlain,
                                 "the replicas of this cluster are now " + describe(newest_.list));
}

}  // namespace rkv::members
