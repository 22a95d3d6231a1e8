#include "server/members/member_edits.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "base/limits.h"
#include "base/plain_text.h"
#include "model/cluster/cluster.h"
#include "os/net/address.h"

namespace rkv::members {
namespace {

std::string advice_to_replace(ReplicaId lost) {
  return "rkv member replace " + std::to_string(lost.value) +
         " HOST. Under 2pc and forward, add --lost";
}

// Whether two replicas could not both listen at these addresses.
bool share_a_port(const ReplicaAddress& a, const ReplicaAddress& b) {
  const auto plain = [](std::string_view given) {
    const std::string host = in_lower_case(given);
    return host == "localhost" ? "127.0.0.1" : host;
  };
  const auto has = [&b](std::uint16_t port) {
    return port == b.client_port || port == b.peer_port;
  };
  return plain(a.host) == plain(b.host) && (has(a.client_port) || has(a.peer_port));
}

// The member that is to take the place of this one; null if there is none.
const Member* successor_of(ReplicaId id, const MemberList& list) {
  const auto found =
      std::ranges::find_if(list.members, [id](const Member& it) { return it.replaces == id; });
  return id == ReplicaId{} || found == list.members.end() ? nullptr : &*found;
}

// The member that has this address, other than `leaving`; null if there is none. A new replica may
// have the address of the one that it replaces: then the address is the new one's.
const Member* owner_of(const ReplicaAddress& address, ReplicaId leaving, const MemberList& list) {
  for (const Member& member : list.members) {
    if (member.address.id == leaving || !share_a_port(member.address, address)) continue;
    const Member* const successor = successor_of(member.address.id, list);
    if (successor == nullptr || !share_a_port(successor->address, address)) return &member;
  }
  return nullptr;
}

// Whether an earlier run of this command has added the member.
bool is_added_by(const Member& member, ReplicaAddress address, ReplicaId replaces,
                 const std::vector<env::PeerState>& peers, const MemberList& list) {
  address.id = member.address.id;
  if (member.address != address) return false;
  if (list.find(replaces) != nullptr) return member.replaces == replaces;
  const bool is_newest = list.after != 0 && address.id == list.last_id;
  return !member.votes || (is_newest && (replaces != ReplicaId{} || !is_down(address.id, peers)));
}

Status refuse_address(const Member& owner, const std::vector<env::PeerState>& peers,
                      const MemberList& list) {
  const ReplicaId id = owner.address.id;
  const std::string reason = name_of(id) + " has this address";
  if (!is_down(id, peers)) return Status::invalid(reason);
  // The newest member may only restart, and the command is then a repetition.
  return {id == list.last_id ? StatusCode::kUnavailable : StatusCode::kInvalid,
          reason + ", and is down. If its disk is lost: " + advice_to_replace(id)};
}

// Whether only programs on this host can reach the address.
bool is_local(const std::string& host) {
  const Result<net::Address> address = net::Address::parse(host, 0);
  return host == "localhost" || (address.ok() && net::is_loopback(address.value()));
}

}  // namespace

bool is_down(ReplicaId id, const std::vector<env::PeerState>& peers) {
  return std::ranges::any_of(peers,
                             [id](const env::PeerState& it) { return it.id == id && !it.up; });
}

Result<bool> add_member(const ReplicaAddress& address, ReplicaId replaces,
                        const std::vector<env::PeerState>& peers, MemberList& list, ReplicaId& id) {
  if (replaces > list.last_id) return Status::invalid(name_of(replaces) + " is not a member");
  if (const Member* const owner = owner_of(address, replaces, list)) {
    id = owner->address.id;
    if (is_added_by(*owner, address, replaces, peers, list)) return false;
    return refuse_address(*owner, peers, list);
  }
  const Member* const leaving = list.find(replaces);
  if (replaces != ReplicaId{} && leaving == nullptr)
    return Status::invalid(name_of(replaces) + " is not a member");
  if (const Member* const other = successor_of(replaces, list)) {
    return Status::invalid(name_of(other->address.id) + " is to replace " + name_of(replaces) +
                           " already. To take another host: rkv member replace " +
                           std::to_string(other->address.id.value) + " HOST");
  }
  if (leaving != nullptr && !leaving->votes) {
    const ReplicaId inherited =
        list.find(leaving->replaces) == nullptr ? ReplicaId{} : leaving->replaces;
    std::erase_if(list.members, [replaces](const Member& it) { return it.address.id == replaces; });
    replaces = inherited;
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

Result<bool> replace_lost(ReplicaId lost, const ReplicaAddress& address,
                          const std::vector<env::PeerState>& peers, MemberList& list,
                          ReplicaId& id) {
  const Member* const member = list.find(lost);
  if (member != nullptr && !member->votes) return add_member(address, lost, peers, list, id);
  // The new one comes first, so that an earlier successor of the lost member is noticed.
  const Result<bool> is_added =
      add_member(address, member == nullptr ? ReplicaId{} : lost, peers, list, id);
  if (!is_added.ok()) return is_added;
  const Result<bool> is_removed = remove_member(lost, list);
  if (!is_removed.ok()) return is_removed;
  return is_removed.value() || is_added.value();
}

Result<bool> remove_member(ReplicaId id, MemberList& list) {
  if (id == ReplicaId{} || id > list.last_id) {
    return Status::invalid("there never was a " + name_of(id));
  }
  if (std::erase_if(list.members, [id](const Member& it) { return it.address.id == id; }) == 0) {
    return false;
  }
  for (Member& member : list.members) {
    if (member.replaces == id) member.replaces = {};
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
    const bool is_other = &other != member && other.address.id != member->replaces;
    if (is_other && share_a_port(other.address, address))
      return Status::invalid(name_of(other.address.id) + " is at this address");
  }
  ReplicaAddress wanted = address;
  wanted.id = id;
  return std::exchange(member->address, wanted) != wanted;
}

Result<bool> let_lead(ReplicaId present, const std::vector<env::PeerState>& peers, MemberList& list,
                      ReplicaId& id) {
  const auto may = [&](ReplicaId each) {
    return list.find(each) != nullptr && list.find(each)->votes;
  };
  for (const env::PeerState& peer : peers) {
    if (id == ReplicaId{} && peer.up && peer.id != present && may(peer.id)) id = peer.id;
  }
  if (id == ReplicaId{}) return Status::unavailable("no other replica could lead");
  if (!may(id)) return Status::invalid(name_of(id) + " has no vote");
  if (is_down(id, peers)) return Status::unavailable(name_of(id) + " is down, and cannot lead");
  list.leader = id;
  return id != present;
}

Result<bool> join_member(ReplicaId id, const DiskId& disk, MemberList& list, ReplicaId& joined) {
  const auto is_meant = [&](const Member& member) {
    if (id != ReplicaId{}) return member.address.id == id;
    return !member.has_joined() || member.disk == disk;
  };
  const auto count = std::ranges::count_if(list.members, is_meant);
  if (count != 1) {
    return Status(StatusCode::kDenied,
                  count == 0 ? "no replica is to join: name its host first, with 'rkv member add'"
                             : "several replicas are to join: say which this is, with --id");
  }
  Member& member = *std::ranges::find_if(list.members, is_meant);
  joined = member.address.id;
  if (disk == DiskId() || member.disk == disk) return false;
  if (member.has_joined()) {
    return Status(StatusCode::kDenied, name_of(joined) +
                                           " has joined already, with another disk. If that is "
                                           "lost: " +
                                           advice_to_replace(joined));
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
