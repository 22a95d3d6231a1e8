#include "service/member_service.h"

#include <algorithm>
#include <cstring>
#include <memory>
#include <utility>
#include <vector>

#include "kv/command.h"
#include "members/member_edits.h"
#include "protocol/list_change.h"
#include "wire/wire.h"

namespace rkv::service {
namespace {

// A new member gets its vote when it lacks fewer chosen values than this. It needs them to vote, so
// writes would have to wait for more.
constexpr Position kNearlyUpToDate = 1000;
constexpr const char* kTryAgain = "; try again in a moment";

// A list in the types of kv.x. Refers to the list that it was made of.
class WireList {
 public:
  explicit WireList(const MemberList& list) {
    for (const Member& member : list.members) {
      kv_member each{};
      each.id = member.address.id.value;
      each.host = wire::string_to_wire(member.address.host);
      each.client_port = member.address.client_port;
      each.peer_port = member.address.peer_port;
      std::memcpy(each.disk, member.disk.bytes.data(), sizeof each.disk);
      each.votes = member.votes ? TRUE : FALSE;
      each.replaces = member.replaces.value;
      members_.push_back(each);
    }
    list_.after = list.after;
    list_.last_id = list.last_id.value;
    list_.leader = list.leader.value;
    list_.members.members_len = static_cast<u_int>(members_.size());
    list_.members.members_val = members_.data();
  }
  WireList(const WireList&) = delete;
  WireList& operator=(const WireList&) = delete;

  const kv_member_list& list() const { return list_; }

 private:
  std::vector<kv_member> members_;
  kv_member_list list_{};
};

Result<ReplicaAddress> address_from_wire(const kv_member_address& wire) {
  constexpr u_int kPortMax = 65535;
  if (wire.host == nullptr || *wire.host == '\0') return Status::invalid("the address has no host");
  const auto is_port = [](u_int port) { return port > 0 && port <= kPortMax; };
  if (!is_port(wire.client_port) || !is_port(wire.peer_port) ||
      wire.client_port == wire.peer_port) {
    return Status::invalid("the address needs two different ports, for clients and for replicas");
  }
  return ReplicaAddress{{},
                        wire.host,
                        static_cast<std::uint16_t>(wire.client_port),
                        static_cast<std::uint16_t>(wire.peer_port)};
}

bool is_lost(const kv_change_members_args& args) {
  const int kind = rpc::number_of(args.kind);
  return kind == KV_MEMBER_REMOVE_LOST || kind == KV_MEMBER_REPLACE_LOST;
}

// A lost member leaves at once, and not when the new one gets its vote: until then the others could
// not write.
Result<bool> replace_lost(ReplicaId lost, const ReplicaAddress& address, MemberList& list,
                          ReplicaId& id) {
  const Result<bool> is_removed = members::remove_member(lost, list);
  if (!is_removed.ok()) return is_removed;
  const Result<bool> is_added = members::add_member(address, {}, list, id);
  if (!is_added.ok()) return is_added;
  return is_removed.value() || is_added.value();
}

Result<bool> make_change(const kv_change_members_args& args, MemberList& list, ReplicaId& id) {
  id = {args.id};
  const int kind = rpc::number_of(args.kind);
  if (kind == KV_MEMBER_REMOVE || kind == KV_MEMBER_REMOVE_LOST)
    return members::remove_member(id, list);
  if (kind != KV_MEMBER_ADD && kind != KV_MEMBER_MOVE && kind != KV_MEMBER_REPLACE_LOST) {
    return Status::invalid("there is no such change of members");
  }
  const Result<ReplicaAddress> address = address_from_wire(args.address);
  if (!address.ok()) return address.status();
  if (kind == KV_MEMBER_MOVE) return members::move_member(id, address.value(), list);
  if (kind == KV_MEMBER_REPLACE_LOST) return replace_lost({args.id}, address.value(), list, id);
  return members::add_member(address.value(), {args.id}, list, id);
}

void fill_ended(const members::ListDriver::Ended& ended, std::vector<kv_ended_transaction>& first,
                kv_change_members_ok& ok) {
  for (const auto& [key, is_committed] : ended.first) {
    first.push_back({wire::key_to_wire(key), is_committed ? TRUE : FALSE});
  }
  ok.extension.revision = 1;
  kv_ended_transactions& wire = ok.extension.kv_change_members_ok_extension_u.ended;
  wire.count = static_cast<u_int>(ended.count);
  wire.ended.ended_len = static_cast<u_int>(first.size());
  wire.ended.ended_val = first.data();
}

}  // namespace

MemberService::MemberService(const ClientContext& context, const kv::Store& store,
                             const peers::Peers& peers, const peers::Meetings& meetings)
    : context_(context), store_(store), peers_(peers), meetings_(meetings) {}

Result<MemberList> MemberService::present() const {
  const MembersAt& members = in_force();
  MemberList list = members.list;
  list.after = members.slot;
  if (members.slot != 0) return list;
  if (!context_.cluster.members.members.empty()) {
    return Status::unavailable("this replica has not received the present members yet");
  }
  for (const ReplicaAddress& address : context_.cluster.replicas) {
    const auto disk = meetings_.admission().disks().find(address.id);
    if (disk == meetings_.admission().disks().end()) {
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

// An entry above the list is chosen: a majority of the new members has voted for it, or knows it.
bool MemberService::is_finished() const {
  if (keeper_ != nullptr) return keeper_->is_finished();
  return store_.applied() > store_.members().slot;
}

const MembersAt& MemberService::in_force() const {
  return keeper_ != nullptr ? keeper_->members() : store_.members();
}

Status MemberService::check_majority(const MemberList& list) const {
  const std::vector<ReplicaId> voters = list.voters();
  std::size_t up = std::count(voters.begin(), voters.end(), context_.cluster.self) == 0 ? 0 : 1;
  std::string down;
  for (const peers::PeerState& peer : peers_.states()) {
    if (std::find(voters.begin(), voters.end(), peer.id) == voters.end()) continue;
    if (peer.up) {
      ++up;
    } else {
      down += (down.empty() ? "" : ", ") + name_of(peer.id);
    }
  }
  if (up >= voters.size() / 2 + 1) return {};
  return Status::unavailable("afterwards no majority would be left, because this is down: " + down);
}

Status MemberService::check_may_change() const {
  if (is_finished()) return {};
  return Status::unavailable("the change of members before this one is not finished yet" +
                             std::string(kTryAgain));
}

void MemberService::propose(MemberList list, Done done) {
  kv::Command command;
  command.kind = kv::Command::Kind::kMembers;
  command.members = std::make_shared<const MemberList>(std::move(list));
  context_.manager.write(command,
                         [done = std::move(done)](const replica::WriteResult& write) mutable {
                           if (!write.status.ok()) return done(write.status);
                           if (write.applied.outcome == kv::Applied::Outcome::kApplied) {
                             return done(Status());
                           }
                           done(Status::unavailable(*write.applied.result + kTryAgain));
                         });
}

void MemberService::members(rpc::Reply<kv_members_result> reply) const {
  const Result<MemberList> list = present();
  if (!list.ok()) {
    return send_failure(reply, &kv_members_result::kv_members_result_u, list.status(),
                        context_.cluster.self);
  }
  const WireList wire(list.value());
  kv_members_result result{};
  result.status = KV_OK;
  kv_members_ok& ok = result.kv_members_result_u.ok;
  ok.slot = in_force().slot;
  ok.finished = is_finished() || ok.slot == 0 ? TRUE : FALSE;
  ok.list = wire.list();
  ok.leader = context_.manager.role().leader.value;
  reply.send(result);
}

void MemberService::change_list(MakeChange make, const Concerned& concerned, Changed done) {
  Result<MemberList> list = present();
  if (!list.ok()) return done(list.status(), {}, {});
  list.value().leader = {};
  ReplicaId id;
  const Result<bool> is_new = make(list.value(), id);
  Status status = is_new.status();
  if (!status.ok() || !is_new.value()) return done(status, id, {});
  status = check_may_change();
  if (status.ok() && driver_ == nullptr) status = check_majority(list.value());
  if (status.ok() && driver_ != nullptr) status = check_own_part(list.value());
  const Member* const self = list.value().find(context_.cluster.self);
  if (status.ok() && check_own_address_ && self != nullptr) {
    status = check_own_address_(self->address);
  }
  if (!status.ok()) return done(status, id, {});
  if (driver_ != nullptr) {
    const bool is_absent = concerned.moved != ReplicaId{} && !peers_.is_up(concerned.moved);
    return driver_->begin(
        {std::move(list).value(), concerned.lost, is_absent ? concerned.moved : ReplicaId{}},
        [id, done = std::move(done)](const Status& ended,
                                     const members::ListDriver::Ended& transactions) mutable {
          done(ended, id, transactions);
        });
  }
  propose(std::move(list).value(),
          [id, done = std::move(done)](const Status& ended) mutable { done(ended, id, {}); });
}

// Under 2pc and forward.
Status MemberService::check_own_part(const MemberList& list) const {
  const ReplicaId coordinator = context_.cluster.coordinator;
  if (coordinator != ReplicaId{} && list.find(coordinator) == nullptr) {
    return Status::invalid("all writes go through " + name_of(coordinator) +
                           ": first start all replicas with another --coordinator, or none");
  }
  if (list.find(context_.cluster.self) != nullptr) return {};
  return Status::unavailable(name_of(context_.cluster.self) +
                             " cannot confirm its own removal: ask another member");
}

void MemberService::change(const kv_change_members_args& args,
                           rpc::Reply<kv_change_members_result> reply) {
  const auto refuse = [&](const Status& status) {
    send_failure(reply, &kv_change_members_result::kv_change_members_result_u, status,
                 context_.cluster.self);
  };
  const bool is_of_leader = rpc::number_of(args.kind) == KV_MEMBER_LEAD;
  if (is_of_leader && driver_ != nullptr) {
    return refuse(needs("paxos", "a leader", "every replica takes writes", context_.cluster));
  }
  if (is_lost(args) && driver_ == nullptr) {
    return refuse(Status::invalid(
        "under replication paxos a lost replica is removed and replaced like any other: leave out "
        "--lost"));
  }
  const auto make = [&](MemberList& list, ReplicaId& id) {
    if (!is_of_leader) return make_change(args, list, id);
    id = {args.id};
    return members::let_lead(context_.manager.role().leader, peers_.states(), list, id);
  };
  Concerned concerned;
  if (is_lost(args)) concerned.lost = {args.id};
  if (rpc::number_of(args.kind) == KV_MEMBER_MOVE) concerned.moved = {args.id};
  change_list(
      make, concerned,
      [this, is_lost = is_lost(args), reply = std::move(reply)](
          const Status& status, ReplicaId id, const members::ListDriver::Ended& ended) mutable {
        if (!status.ok()) {
          return send_failure(reply, &kv_change_members_result::kv_change_members_result_u, status,
                              context_.cluster.self);
        }
        kv_change_members_result result{};
        result.status = KV_OK;
        kv_change_members_ok& ok = result.kv_change_members_result_u.ok;
        ok.id = id.value;
        ok.slot = in_force().slot;
        std::vector<kv_ended_transaction> first;
        if (is_lost) fill_ended(ended, first, ok);
        reply.send(result);
      });
}

void MemberService::join(const kv_join_args& args, rpc::Reply<kv_join_result> reply) {
  const auto make = [&](MemberList& list, ReplicaId& id) {
    DiskId disk;
    std::memcpy(disk.bytes.data(), args.disk, disk.bytes.size());
    return members::join_member({args.id}, disk, list, id);
  };
  change_list(make, {},
              [this, reply = std::move(reply)](const Status& status, ReplicaId id,
                                               const members::ListDriver::Ended&) mutable {
                if (!status.ok()) {
                  return send_failure(reply, &kv_join_result::kv_join_result_u, status,
                                      context_.cluster.self);
                }
                const MemberList list = present().value();
                const WireList wire(list);
                kv_join_result result{};
                result.status = KV_OK;
                kv_join_ok& ok = result.kv_join_result_u.ok;
                std::memcpy(ok.cluster, context_.cluster.id.bytes.data(), sizeof ok.cluster);
                ok.id = id.value;
                ok.replication = static_cast<kv_replication>(context_.cluster.replication);
                ok.lease_ms = context_.cluster.lease_ms;
                ok.slot = in_force().slot;
                ok.list = wire.list();
                reply.send(result);
              });
}

void MemberService::promote() {
  const MembersAt& members = store_.members();
  if (members.slot == 0 || paxos_ == nullptr || is_promoting_ || !is_finished()) return;
  for (const ReplicaId id : members.list.learners()) {
    const std::optional<Position> learned = paxos_->learned_by(id);
    // It must know the present list, or the next one might wait for a replica that never came.
    if (!learned || *learned < members.slot) continue;
    if (*learned + kNearlyUpToDate < store_.applied()) continue;
    MemberList list = members::with_vote(members.list, id);
    list.after = members.slot;
    is_promoting_ = true;
    context_.logger.info("{} is up to date and gets its vote", name_of(id));
    propose(std::move(list), [this](const Status& /*ended*/) { is_promoting_ = false; });
    return;
  }
}

}  // namespace rkv::service
