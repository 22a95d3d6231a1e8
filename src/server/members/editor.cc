#include "server/members/editor.h"

#include <algorithm>
#include <string>

#include "server/members/member_edits.h"

namespace rkv::members {
namespace {

// For a replica that was lost before its cluster was upgraded from the first 0.1.0.
DiskId unknown_disk() {
  DiskId disk;
  disk.bytes.fill(0xff);
  return disk;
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
    const auto disk = environment_.admission.disks().find(address.id);
    const bool is_known = disk != environment_.admission.disks().end();
    if (!is_known && environment_.peers.is_up(address.id)) {
      return Status::unavailable(name_of(address.id) + " has not shown its disk yet: try again");
    }
    Member member;
    member.address = address;
    member.disk = is_known ? disk->second : unknown_disk();
    member.votes = true;
    list.members.push_back(std::move(member));
    list.last_id = std::max(list.last_id, address.id);
  }
  std::ranges::sort(list.members,
                    [](const Member& a, const Member& b) { return a.address.id < b.address.id; });
  return list;
}

void Editor::change(const Edit& edit, Done done) {
  Status offered;
  if (edit.kind == Edit::Kind::kLead) offered = environment_.changes.check_has_leader();
  if (edit.is_of_lost()) offered = environment_.changes.check_takes_lost();
  if (!offered.ok()) return done(offered, {}, {});
  if (!needs_probe(edit)) return make(edit, std::move(done));
  ReplicaAddress address = edit.address.value();
  address.id = edit.id;
  const auto waiting = std::make_shared<Done>(std::move(done));
  environment_.peers.probe(
      address, [this, alive = std::weak_ptr<bool>(alive_), edit, waiting](bool answers) {
        if (alive.expired()) return;
        if (answers) return make(edit, std::move(*waiting));
        (*waiting)(Status::unavailable(name_of(edit.id) +
                                       " answers at its present address, and not at the new one: "
                                       "check its id, and stop it before the move"),
                   edit.id, {});
      });
}

// A member that goes on running at its old address could call the others, but none could call it.
bool Editor::needs_probe(const Edit& edit) const {
  const Cluster& cluster = environment_.cluster;
  const ReplicaAddress* const present = cluster.find(edit.id);
  if (edit.kind != Edit::Kind::kMove || !edit.address.ok() || present == nullptr) return false;
  ReplicaAddress wanted = edit.address.value();
  wanted.id = edit.id;
  const bool answers = edit.id == cluster.self || environment_.peers.is_up(edit.id);
  return answers && wanted != *present && cluster.for_clients().size() > 1;
}

// The first list shuts out every replica whose disk is not known. So it must be about one of them.
Status Editor::check_disks_known(ReplicaId leaving) const {
  if (slot() != 0) return {};
  const auto& disks = environment_.admission.disks();
  if (environment_.cluster.find(leaving) != nullptr && !disks.contains(leaving)) return {};
  for (const ReplicaAddress& address : environment_.cluster.replicas) {
    if (disks.contains(address.id)) continue;
    return Status::unavailable(name_of(address.id) +
                               " has not shown its disk yet: start it with this version. If it is "
                               "lost: rkv member remove " +
                               std::to_string(address.id.value) +
                               (environment_.changes.check_takes_lost().ok() ? " --lost" : ""));
  }
  return {};
}

void Editor::make(const Edit& edit, Done done) {
  Changes::Proposal proposal;
  if (edit.is_of_lost()) proposal.lost = edit.id;
  if (edit.kind == Edit::Kind::kMove) proposal.moved = edit.id;
  const bool leaves = edit.kind != Edit::Kind::kMove && edit.kind != Edit::Kind::kLead;
  const auto make_change = [&](MemberList& list, ReplicaId& id) {
    const Status known = check_disks_known(leaves ? edit.id : ReplicaId{});
    return known.ok() ? apply(edit, list, id) : known;
  };
  propose(make_change, std::move(proposal), std::move(done));
}

void Editor::join(ReplicaId id, const DiskId& disk, Done done) {
  propose([&](MemberList& list, ReplicaId& joined) { return join_member(id, disk, list, joined); },
          {}, std::move(done));
}

void Editor::join(const NamedJoin& join, const JoinEvidence& evidence, Done done) {
  if (join.cluster != environment_.cluster.id) {
    return done(Status::unavailable("the call is for another cluster"), {}, {});
  }
  const auto make_change = [&](MemberList& list, ReplicaId& id) {
    return join_by_name(join, evidence, environment_.peers.states(), list, id);
  };
  propose(make_change, {}, std::move(done));
}

void Editor::write_first_list(const ReplicaAddress& name, Done done) {
  const auto make_change = [&](MemberList& list, ReplicaId& id) -> Result<bool> {
    id = environment_.cluster.self;
    if (slot() != 0) return false;
    Status status = check_disks_known({});
    if (status.ok() && list.members.size() == 1) status = move_member(id, name, list).status();
    return status.ok() ? Result<bool>(true) : status;
  };
  propose(make_change, {}, std::move(done));
}

Result<ReplicaAddress> Editor::member_to_join(ReplicaId id, const DiskId& disk) const {
  Result<MemberList> list = present();
  if (!list.ok()) return list.status();
  ReplicaId joined;
  const Status status = join_member(id, disk, list.value(), joined).status();
  if (!status.ok()) return status;
  return list.value().find(joined)->address;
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
      return add_member(edit.address.value(), edit.id, environment_.peers.states(), list, id);
    case Edit::Kind::kMove:
      if (!edit.address.ok()) return edit.address.status();
      return move_member(edit.id, edit.address.value(), list);
    case Edit::Kind::kReplaceLost:
      if (!edit.address.ok()) return edit.address.status();
      return replace_lost(edit.id, edit.address.value(), environment_.peers.states(), list, id);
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

void Editor::propose(MakeChange make_change, Changes::Proposal proposal, Done done) {
  Result<MemberList> list = present();
  if (!list.ok()) return done(list.status(), {}, {});
  proposal.next = std::move(list).value();
  proposal.next.leader = {};
  ReplicaId id;
  const Result<bool> is_new = make_change(proposal.next, id);
  if (!is_new.ok()) return done(is_new.status(), id, {});
  if (!is_new.value()) return done({}, id, environment_.changes.ended_of(proposal.lost));
  const Status status = check(proposal.next);
  if (!status.ok()) return done(status, id, {});
  environment_.changes.propose(
      std::move(proposal),
      [id, done = std::move(done)](const Status& outcome, const EndedTransactions& ended) mutable {
        done(outcome, id, ended);
      });
}

}  // namespace rkv::members
