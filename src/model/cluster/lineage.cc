#include "model/cluster/lineage.h"

#include <algorithm>

#include "model/cluster/cluster.h"

namespace rkv {

bool FormerIds::contains(const ClusterId& id) const { return std::ranges::contains(ids, id); }

void FormerIds::add(const ClusterId& id) {
  if (ids.size() == kCountMax) ids.erase(ids.begin() + 1);
  ids.push_back(id);
}

bool FormerIds::merge(const FormerIds& other) {
  const std::size_t before = ids.size();
  for (const ClusterId& id : other.ids) {
    if (!contains(id) && ids.size() < kCountMax) ids.push_back(id);
  }
  return ids.size() > before;
}

Lineage::Disks Lineage::disks() const {
  Disks all;
  for (const Member& each : members.list.members) all[each.address.id] = each.disk;
  return all;
}

bool Lineage::contradicts(const Disks& others) const {
  return std::ranges::any_of(members.list.members, [&others](const Member& each) {
    const auto other = others.find(each.address.id);
    return each.has_joined() && other != others.end() && other->second != DiskId() &&
           other->second != each.disk;
  });
}

bool Lineage::succeeds(const ClusterId& id, const Disks& others) const {
  return former.contains(id) && !contradicts(others);
}

std::string why_left_behind(const Returner& replica, const Lineage& of_peer) {
  const MemberList& list = of_peer.members.list;
  const bool is_member = list.find(replica.id) != nullptr;
  const std::string name = name_of(replica.id);
  if (of_peer.succeeds(replica.cluster, replica.disks)) {
    if (!is_member) return name + " was removed from this cluster and has missed a restore";
    if (replica.holds) return {};
    return name + " needs 'rkv member replace " + std::to_string(replica.id.value) +
           " HOST', under 2pc and forward with --lost: it has data from before a restore";
  }
  const bool knows_more = of_peer.cluster == replica.cluster &&
                          !of_peer.contradicts(replica.disks) &&
                          of_peer.members.slot > replica.members_slot;
  const bool is_removed = knows_more && !is_member && replica.id <= list.last_id;
  return is_removed ? name + " was removed from this cluster" : "";
}

}  // namespace rkv
