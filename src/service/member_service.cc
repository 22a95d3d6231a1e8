#include "service/member_service.h"

#include <cstring>
#include <utility>
#include <vector>

#include "base/features.h"
#include "service/client_call.h"
#include "wire/wire.h"

namespace rkv::service {
namespace {

using EditKind = members::Edit::Kind;
static_assert(static_cast<int>(EditKind::kAdd) == KV_MEMBER_ADD);
static_assert(static_cast<int>(EditKind::kRemove) == KV_MEMBER_REMOVE);
static_assert(static_cast<int>(EditKind::kMove) == KV_MEMBER_MOVE);
static_assert(static_cast<int>(EditKind::kLead) == KV_MEMBER_LEAD);
static_assert(static_cast<int>(EditKind::kRemoveLost) == KV_MEMBER_REMOVE_LOST);
static_assert(static_cast<int>(EditKind::kReplaceLost) == KV_MEMBER_REPLACE_LOST);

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

void fill_ended(const members::EndedTransactions& ended, std::vector<kv_ended_transaction>& first,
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

void MemberService::members(const kv_members_args& /*args*/, rpc::Reply<kv_members_result> reply) {
  const Result<MemberList> list = editor_.present();
  if (!list.ok()) {
    return send_failure(reply, &kv_members_result::kv_members_result_u, list.status(),
                        cluster_.self);
  }
  const WireList wire(list.value());
  kv_members_result result{};
  result.status = KV_OK;
  kv_members_ok& ok = result.kv_members_result_u.ok;
  ok.slot = editor_.slot();
  ok.finished = editor_.is_finished() ? TRUE : FALSE;
  ok.list = wire.list();
  ok.leader = requests_.backend().role().leader.value;
  reply.send(result);
}

void MemberService::change(const kv_change_members_args& args,
                           rpc::Reply<kv_change_members_result> reply) {
  const members::Edit edit{
      static_cast<EditKind>(rpc::number_of(args.kind)), {args.id}, address_from_wire(args.address)};
  editor_.change(edit, [this, is_lost = edit.is_of_lost(), reply = std::move(reply)](
                           const Status& status, ReplicaId id,
                           const members::EndedTransactions& ended) mutable {
    if (!status.ok()) {
      return send_failure(reply, &kv_change_members_result::kv_change_members_result_u, status,
                          cluster_.self);
    }
    kv_change_members_result result{};
    result.status = KV_OK;
    kv_change_members_ok& ok = result.kv_change_members_result_u.ok;
    ok.id = id.value;
    ok.slot = editor_.slot();
    std::vector<kv_ended_transaction> first;
    if (is_lost) fill_ended(ended, first, ok);
    reply.send(result);
  });
}

void MemberService::join(const kv_join_args& args, rpc::Reply<kv_join_result> reply) {
  const bool names_features = args.extension.revision == 1;
  const Features lacking =
      requests_.level() & ~(names_features ? args.extension.kv_join_extension_u.features : 0);
  if (lacking != 0) {
    const Status too_old(StatusCode::kDenied, "the cluster uses what this version of rkvd lacks (" +
                                                  names_of_features(lacking) +
                                                  "): upgrade it first");
    return send_failure(reply, &kv_join_result::kv_join_result_u, too_old, cluster_.self);
  }
  DiskId disk;
  std::memcpy(disk.bytes.data(), args.disk, disk.bytes.size());
  editor_.join({args.id}, disk,
               [this, names_features, reply = std::move(reply)](
                   const Status& status, ReplicaId id, const members::EndedTransactions&) mutable {
                 if (!status.ok()) {
                   return send_failure(reply, &kv_join_result::kv_join_result_u, status,
                                       cluster_.self);
                 }
                 const MemberList list = editor_.present().value();
                 const WireList wire(list);
                 kv_join_result result{};
                 result.status = KV_OK;
                 kv_join_ok& ok = result.kv_join_result_u.ok;
                 std::memcpy(ok.cluster, cluster_.id.bytes.data(), sizeof ok.cluster);
                 ok.id = id.value;
                 ok.replication = static_cast<kv_replication>(cluster_.replication);
                 ok.lease_ms = cluster_.lease_ms;
                 ok.slot = editor_.slot();
                 ok.list = wire.list();
                 if (names_features) ok.extension = {1, {requests_.level()}};
                 reply.send(result);
               });
}

}  // namespace rkv::service
