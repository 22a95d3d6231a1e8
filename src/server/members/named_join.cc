#include "server/members/named_join.h"

#include <string>
#include <utility>

#include "model/cluster/cluster.h"
#include "os/net/member_address.h"
#include "server/members/member_edits.h"

namespace rkv::members {
namespace {

Status check_caller(const NamedJoin& join, const JoinEvidence& evidence) {
  using enum JoinEvidence::Certificate;
  const std::string& host = join.name.host;
  if (evidence.certificate == kOfOtherName) {
    return {StatusCode::kDenied, "the caller's peer certificate does not have the name " + host};
  }
  if (evidence.certificate == kNone && evidence.needs_certificate) {
    return {StatusCode::kDenied,
            "the caller has shown no peer certificate (--peer-cert, with --tls)"};
  }
  if (evidence.name_leads_to_caller) return {};
  if (evidence.certificate == kOfName && evidence.takes_any_address) return {};
  return {StatusCode::kDenied, "the name " + host + " does not lead to the caller's address here"};
}

// A member and its successor may have the same name.
Member* newest_row_of(const ReplicaAddress& name, MemberList& list) {
  Member* row = nullptr;
  for (Member& each : list.members) {
    if (net::have_same_name(each.address, name)) row = &each;
  }
  return row;
}

Result<bool> take_row(const NamedJoin& join, Member& row) {
  if (row.address.peer_port != join.name.peer_port) {
    return Status::invalid(name_of(row.address.id) + " was added with the peer port " +
                           std::to_string(row.address.peer_port) + ": give that in --name");
  }
  return std::exchange(row.disk, join.disk) != join.disk;
}

}  // namespace

Status refuse_unlisted() {
  return {StatusCode::kDenied,
          "a member takes a host by itself only if it runs with --name, and its own --join leads "
          "to that host. Else 'rkv member add' must name the host"};
}

Result<bool> join_by_name(const NamedJoin& join, const JoinEvidence& evidence,
                          const std::vector<env::PeerState>& peers, MemberList& list,
                          ReplicaId& id) {
  if (join.disk == DiskId()) return Status::invalid("a JOIN with a name needs a disk");
  if (const Status proved = check_caller(join, evidence); !proved.ok()) return proved;
  Member* const row = newest_row_of(join.name, list);
  if (row != nullptr && (!row->has_joined() || row->disk == join.disk)) {
    id = row->address.id;
    return take_row(join, *row);
  }
  if (!evidence.is_listed) return refuse_unlisted();
  if (list.after == 0) return Status::unavailable("the first member list is not written yet");
  if (row == nullptr && evidence.alias != ReplicaId{}) {
    return Status::unavailable(name_of(evidence.alias) +
                               " has this address under another name: give that name in --name");
  }
  if (row != nullptr && !is_down(row->address.id, peers)) {
    return Status::unavailable(name_of(row->address.id) + " has this name, and is up");
  }
  // The call may be a late one of an earlier start, and the row that of the present start.
  if (list.after > join.slot) return Status::unavailable("the members have just changed");
  const ReplicaId replaces = row == nullptr ? ReplicaId{} : row->address.id;
  const Result<bool> is_added = add_member(join.name, replaces, peers, list, id);
  if (!is_added.ok()) return is_added;
  if (!is_added.value()) return Status::unavailable(name_of(id) + " has this address");
  list.find(id)->disk = join.disk;
  return true;
}

}  // namespace rkv::members
