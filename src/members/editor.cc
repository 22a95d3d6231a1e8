#include "members/editor.h"

#include <algorithm>

#include "members/member_edits.h"

namespace rkv::members {
namespace {

// A lost member leaves at once, and not when the new one gets its vote: until then the others could
// not write.
Result<bool> replace_lost(ReplicaId lost, const ReplicaAddress& address, MemberList& list,
                          ReplicaId& id) {
  const Result<bool> is_removed = remove_member(lost, list);
  if (!is_removed.ok()) return is_removed;
  const Result<bool> is_added = add_member(address, {}, list, id);
  if (!is_added.ok()) return is_added;
  return is_removed.value() || is_added.value();
}

}  // namespace

Result<MemberList> Editor::present() const {
  const MembersAt& members = environment_.changes.in_force();
  MemberList list = members.list;
  list.after = members.slot;
  if (members.slot != 0) return list;
  if (!environment_.cluster.members.members.empty()) {
    return Status::unavailable("this replica has not received the present members yet");
  }
  for (const ReplicaAddress& address : environment_.cluster.replicas) {
    const auto disk = environment_.meetings.admission().disks().find(address.id);
    if (disk == environment_.meetings.admission().disks().end()) {
      return Status::unavailable(name_of(address.id) +
                                 " has not shown its disk yet, or runs an older version: all "
                                 "replicas must have met once");
    }
    Member member;
    member.address = address;
    member.disk = disk->second;
    member.votes = true;
    list.members.push_back(std::move(member));
    list.last_id = std::max(list.last_id, address.id);
  }
  std::sort(list.members.begin(), list.members.end(),
            [](const Member& a, const Member& b) { return a.address.id < b.address.id; });
  return list;
}

void Editor::change(const Edit& edit, Done done) {
  Status offered;
  if (edit.kind == Edit::Kind::kLead) offered = environment_.changes.check_has_leader();
  if (edit.is_of_lost()) offered = environment_.changes.check_takes_lost();
  if (!offered.ok()) return done(offered, {}, {});
  Changes::Proposal proposal;
  if (edit.is_of_lost()) proposal.lost = edit.id;
  if (edit.kind == Edit::Kind::kMove) proposal.moved = edit.id;
  propose([&](MemberList& list, ReplicaId& id) { return apply(edit, list, id); },
          std::move(proposal), std::move(done));
}

void Editor::join(ReplicaId id, const DiskId& disk, Done done) {
  propose([&](MemberList& list, ReplicaId& joined) { return join_member(id, disk, list, joined); },
          {}, std::move(done));
}

Result<bool> Editor::apply(const Edit& edit, MemberList& list, ReplicaId& id) const {
  id = edit.id;
  switch (edit.kind) {
    case Edit::Kind::kLead:
      return let_lead(environment_.manager.role().leader, environment_.peers.states(), list, id);
    case Edit::Kind::kRemove:
    case Edit::Kind::kRemoveLost:
      return remove_member(edit.id, list);
    case Edit::Kind::kAdd:
      if (!edit.address.ok()) return edit.address.status();
      return add_member(edit.address.value(), edit.id, list, id);
    case Edit::Kind::kMove:
      if (!edit.address.ok()) return edit.address.status();
      return move_member(edit.id, edit.address.value(), list);
    case Edit::Kind::kReplaceLost:
      if (!edit.address.ok()) return edit.address.status();
      return replace_lost(edit.id, edit.address.value(), list, id);
  }
  return Status::invalid("there is no such change of members");
}

Status Editor::check(const MemberList& next) const {
  if (!environment_.changes.is_finished()) {
    return Status::unavailable(
        "the change of members before this one is not finished yet; try again in a moment");
  }
  const Status status = environment_.changes.check(next);
  const Member* const self = next.find(environment_.cluster.self);
  return status.ok() && self != nullptr ? environment_.check_own_address(self->address) : status;
}

void Editor::propose(MakeChange make, Changes::Proposal proposal, Done done) {
  Result<MemberList> list = present();
  if (!list.ok()) return done(list.status(), {}, {});
  proposal.next = std::move(list).value();
  proposal.next.leader = {};
  ReplicaId id;
  const Result<bool> is_new = make(proposal.next, id);
  if (!is_new.ok() || !is_new.value()) return done(is_new.status(), id, {});
  const Status status = check(proposal.next);
  if (!status.ok()) return done(status, id, {});
  environment_.changes.propose(
      std::move(proposal),
      [id, done = std::move(done)](const Status& outcome, const EndedTransactions& ended) mutable {
        done(outcome, id, ended);
      });
}

}  // namespace rkv::members
