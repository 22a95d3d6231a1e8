#include "members/member_edits.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/cluster.h"
#include "base/limits.h"
#include "net/address.h"

namespace rkv::members {
namespace {

bool is_at(const Member& member, const ReplicaAddress& address) {
  const ReplicaAddress& own = member.address;
  return own.host == address.host &&
         (own.client_port == address.client_port || own.peer_port == address.peer_port);
}

// Whether only programs on this host can reach the address.
bool is_local(const std::string& host) {
  const Result<net::Address> address = net::Address::parse(host, 0);
  return host == "localhost" || (address.ok() && net::is_loopback(address.value()));
}

}  // namespace

Result<bool> add_member(const ReplicaAddress& address, ReplicaId replaces, MemberList& list,
                        ReplicaId& id) {
  for (const Member& member : list.members) {
    // A new replica may take the place of a lost one on the same host.
    if (!is_at(member, address) || member.address.id == replaces) continue;
    id = member.address.id;
    return false;
  }
  if (replaces != ReplicaId{} && list.find(replaces) == nullptr) {
    return Status::invalid(name_of(replaces) + " is not a member");
  }
  if (list.members.size() >= kReplicasMax) {
    return Status(StatusCode::kOverLimit,
                  "a cluster has at most " + std::to_string(kReplicasMax) + " replicas");
  }
  for (const Member& member : list.members) {
    if (!is_local(member.address.host) || is_local(address.host)) continue;
    const std::string name = name_of(member.address.id);
    return Status::invalid(name + " has the address " + member.address.host +
                           ", which other hosts cannot reach. First give it another one: rkv "
                           "member move " +
                           std::to_string(member.address.id.value) + " HOST");
  }
  id = {++list.last_id.value};
  Member member;
  member.address = address;
  member.address.id = id;
  member.replaces = replaces;
  list.members.push_back(std::move(member));
  return true;
}

Result<bool> remove_member(ReplicaId id, MemberList& list) {
  if (id == ReplicaId{} || id > list.last_id) {
    return Status::invalid("there never was a " + name_of(id));
  }
  if (std::erase_if(list.members, [id](const Member& it) { return it.address.id == id; }) == 0) {
    return false;
  }
  if (list.voters().empty()) {
    return Status::invalid(name_of(id) + " is the only one that votes: it cannot be removed");
  }
  return true;
}

Result<bool> move_member(ReplicaId id, const ReplicaAddress& address, MemberList& list) {
  Member* const member = list.find(id);
  if (member == nullptr) return Status::invalid(name_of(id) + " is not a member");
  for (const Member& other : list.members) {
    if (&other != member && is_at(other, address)) {
      return Status::invalid(name_of(other.address.id) + " is at this address");
    }
  }
  ReplicaAddress wanted = address;
  wanted.id = id;
  return std::exchange(member->address, wanted) != wanted;
}

Result<bool> let_lead(ReplicaId present, const std::vector<peers::PeerState>& up, MemberList& list,
                      ReplicaId& id) {
  const auto may = [&](ReplicaId each) {
    return list.find(each) != nullptr && list.find(each)->votes;
  };
  for (const peers::PeerState& peer : up) {
    if (id == ReplicaId{} && peer.up && peer.id != present && may(peer.id)) id = peer.id;
  }
  if (id == ReplicaId{}) return Status::unavailable("no other replica could lead");
  if (!may(id)) return Status::invalid(name_of(id) + " has no vote");
  list.leader = id;
  return id != present;
}

Result<bool> join_member(ReplicaId id, const DiskId& disk, MemberList& list, ReplicaId& joined) {
  const auto is_meant = [&](const Member& member) {
    if (id != ReplicaId{}) return member.address.id == id;
    return !member.has_joined() || member.disk == disk;
  };
  const auto count = std::count_if(list.members.begin(), list.members.end(), is_meant);
  if (count != 1) {
    return Status(StatusCode::kDenied,
                  count == 0 ? "no replica is to join: name its host first, with 'rkv member add'"
                             : "several replicas are to join: say which this is, with --id");
  }
  Member& member = *std::find_if(list.members.begin(), list.members.end(), is_meant);
  joined = member.address.id;
  if (disk == DiskId() || member.disk == disk) return false;
  if (member.has_joined()) {
    return Status(StatusCode::kDenied, name_of(joined) +
                                           " has joined already, with another disk. If that is "
                                           "lost: rkv member replace " +
                                           std::to_string(joined.value) + " HOST");
  }
  member.disk = disk;
  return true;
}

MemberList with_vote(MemberList list, ReplicaId id) {
  list.leader = {};
  Member& member = *list.find(id);
  member.votes = true;
  const ReplicaId leaves = std::exchange(member.replaces, ReplicaId{});
  std::erase_if(list.members, [leaves](const Member& it) { return it.address.id == leaves; });
  return list;
}

}  // namespace rkv::members
