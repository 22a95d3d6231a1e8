#include "model/cluster/member_list.h"

#include <algorithm>

namespace rkv {

const Member* MemberList::find(ReplicaId id) const {
  const auto found =
      std::ranges::find_if(members, [id](const Member& each) { return each.address.id == id; });
  return found == members.end() ? nullptr : &*found;
}

Member* MemberList::find(ReplicaId id) {
  return const_cast<Member*>(static_cast<const MemberList&>(*this).find(id));
}

std::vector<ReplicaId> MemberList::voters() const {
  std::vector<ReplicaId> ids;
  for (const Member& member : members) {
    if (member.votes) ids.push_back(member.address.id);
  }
  return ids;
}

std::vector<ReplicaId> MemberList::learners() const {
  std::vector<ReplicaId> ids;
  for (const Member& member : members) {
    if (!member.votes && member.has_joined()) ids.push_back(member.address.id);
  }
  return ids;
}

std::vector<ReplicaAddress> MemberList::addresses() const {
  std::vector<ReplicaAddress> addresses;
  for (const Member& member : members) {
    if (member.has_joined()) addresses.push_back(member.address);
  }
  return addresses;
}

Status MemberList::validate() const {
  ReplicaId before;
  for (const Member& member : members) {
    if (member.address.id <= before) return Status::invalid("its members are not in order");
    if (member.votes && !member.has_joined()) return Status::invalid("a voter has no disk");
    if (member.address.host.empty()) return Status::invalid("a member has no host");
    before = member.address.id;
  }
  if (before > last_id) return Status::invalid("its last id is too low");
  return voters().empty() ? Status::invalid("it has no voter") : Status();
}

}  // namespace rkv
