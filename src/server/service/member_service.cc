#include "server/service/member_service.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/host_name.h"
#include "base/replicas_config.h"
#include "model/cluster/release.h"
#include "server/service/client_call.h"
#include "server/service/waiting_service.h"
#include "server/wire/wire.h"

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
  if (const Status form = check_host(wire.host); !form.ok()) {
    return Status::invalid(printable(wire.host) + " " + form.reason());
  }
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

// For the log: "remove replica 3".
std::string describe_edit(const members::Edit& edit) {
  const std::string member = name_of(edit.id);
  const std::string address =
      edit.address.ok()
          ? net::join_host_port(edit.address.value().host, edit.address.value().client_port)
          : "an invalid address";
  const bool names_member = edit.id != ReplicaId{};
  switch (edit.kind) {
    case EditKind::kAdd:
      return names_member ? fmt::format("replace {} by {}", member, address) : "add " + address;
    case EditKind::kRemove:
      return "remove " + member;
    case EditKind::kMove:
      return fmt::format("move {} to {}", member, address);
    case EditKind::kLead:
      return "make " + (names_member ? member : "another replica") + " the leader";
    case EditKind::kRemoveLost:
      return "remove the lost " + member;
    case EditKind::kReplaceLost:
      return fmt::format("replace the lost {} by {}", member, address);
  }
  return "make an unknown change of members";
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
  // The change may restart or stop this replica before it has a result.
  const std::string request = fmt::format(
      "{} asks to {}", requests_.authorizer().describe(caller_of(reply)), describe_edit(edit));
  requests_.audit().log_members(request);
  editor_.change(edit, [this, request, is_lost = edit.is_of_lost(), reply = std::move(reply)](
                           const Status& status, ReplicaId id,
                           const members::EndedTransactions& ended) mutable {
    requests_.audit().log_members(request + ": " + (status.ok() ? "accepted" : status.to_string()));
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

void MemberService::greet(const kv_greet_args& /*args*/, rpc::Reply<kv_greet_result> reply) {
  HostStanding standing;
  standing.kind = HostStanding::Kind::kReplica;
  standing.cluster = cluster_.id;
  standing.slot = editor_.slot();
  send_standing(reply, standing);
}

void MemberService::join(const kv_join_args& args, rpc::Reply<kv_join_result> reply) {
  const auto& arms = args.extension.kv_join_extension_u;
  const u_int revision = args.extension.revision;
  // Without rules, a trusted address does not replace a certificate that the peers require.
  const api::Authorizer& authorizer = requests_.authorizer();
  const bool is_exempt = authorizer.is_admin(caller_of(reply)) &&
                         (authorizer.has_rules() || proof_ == JoinProof::kNone);
  auto joining = std::make_unique<Joining>(Joining{{{args.id}, {}}, {}, 0, std::move(reply)});
  std::memcpy(joining->disk.bytes.data(), args.disk, joining->disk.bytes.size());
  if (revision == 2) return join_by_name(arms.named, std::move(joining));
  if (revision == 1) joining->release = arms.features;
  joining->needs_proof = !is_exempt;
  const bool is_guess = args.id == 0 && editor_.member_to_join({}, joining->disk).ok();
  if (!joining->needs_proof && !is_guess) return let_join(*joining);
  prove_host(std::move(joining));
}

// A reason here tells a caller without proof nothing but what is wrong with itself.
void MemberService::join_by_name(const kv_named_join& named, JoiningPtr joining) {
  joining->release = named.features;
  const Result<ReplicaAddress> name = address_from_wire(named.name);
  Status status = name.ok() ? check_release(*joining) : name.status();
  if (cluster_.replication != Replication::kPaxos) {
    status = needs("paxos", "--name", "use rkv member add", cluster_);
  } else if (named.lease_ms != cluster_.lease_ms) {
    status = Status::invalid(fmt::format(
        "the cluster runs with --election-ms {}: start this host with it too", cluster_.lease_ms));
  } else if (joining->reply.transport() != net::Transport::kTcp) {
    status = Status::invalid("a JOIN with a name needs TCP");
  }
  if (!status.ok()) return answer_to(*joining)(status, {}, {});
  members::NamedJoin join{name.value(), joining->disk, {}, named.slot};
  std::memcpy(join.cluster.bytes.data(), named.cluster, sizeof named.cluster);
  const api::Caller caller = caller_of(joining->reply);
  auto done = [this, join, from = caller.address, who = requests_.authorizer().describe(caller),
               answer = answer_to(*joining)](const Status& outcome, ReplicaId id,
                                             const members::EndedTransactions& ended) mutable {
    if (outcome.code() != StatusCode::kDenied) return answer(outcome, id, ended);
    const std::string refused = fmt::format("JOIN as {} is refused to {}: ", join.name.host, who);
    answer(requests_.audit().denied(from, {outcome.code(), refused + outcome.reason()}), id, ended);
  };
  witness_.examine(
      join.name, caller,
      [this, join, done = std::move(done)](const Result<members::JoinEvidence>& evidence) mutable {
        if (!evidence.ok()) return done(evidence.status(), {}, {});
        editor_.join(join, evidence.value(), std::move(done));
      });
}

void MemberService::prove_host(JoiningPtr joining) {
  Result<ReplicaAddress> member = editor_.member_to_join(joining->member.id, joining->disk);
  if (!member.ok()) return deny_join(*joining, member.status());
  joining->member = std::move(member).value();
  const std::string host = joining->member.host;
  const api::Caller caller = caller_of(joining->reply);
  if (caller.is_replica() && caller.tls->is_named(host)) return let_join(*joining);
  if (caller.is_replica() && joining->needs_proof) {
    return refuse_join(*joining, "its certificate has the wrong name: it names " +
                                     net::list_of_names(caller.tls->names));
  }
  if (proof_ == JoinProof::kCertificate && joining->needs_proof) {
    return refuse_join(*joining, "it has shown no peer certificate (--peer-cert, with --tls)");
  }
  looked_up_[++look_ups_] = std::move(joining);
  resolver_.resolve(host, 0,
                    [this, alive = std::weak_ptr<bool>(alive_),
                     number = look_ups_](const Result<std::vector<net::Address>>& addresses) {
                      if (!alive.expired()) prove_address(number, addresses);
                    });
}

void MemberService::prove_address(std::uint64_t number,
                                  const Result<std::vector<net::Address>>& addresses) {
  const JoiningPtr joining = std::move(looked_up_.extract(number).mapped());
  const net::Address from = joining->reply.sender();
  const auto is_caller = [&from](const net::Address& each) { return may_call_from(each, from); };
  const bool is_there = addresses.ok() && std::ranges::any_of(addresses.value(), is_caller);
  if (!joining->needs_proof) {
    return is_there ? let_join(*joining) : doubt_guess(*joining, addresses.status());
  }
  if (!addresses.ok()) return refuse_join(*joining, addresses.status().reason());
  if (is_there && joining->reply.transport() == net::Transport::kTcp) return let_join(*joining);
  refuse_join(*joining, "it does not call from an address of that host over TCP");
}

// The caller has named no id, and the only new member has not its address. A name that is unknown
// now may be that of a host which has not started yet, so the caller may ask again.
void MemberService::doubt_guess(Joining& joining, const Status& look_up) {
  const net::Address from = joining.reply.sender();
  const auto& [id, host, client_port, peer_port] = joining.member;
  // A caller on this machine may have any of its addresses.
  const ReplicaAddress* const own = cluster_.find(cluster_.self);
  if (from.raw_size() > 0 && net::is_loopback(from) && own != nullptr && host == own->host) {
    return let_join(joining);
  }
  const std::string why =
      look_up.ok() ? "which has another address than the caller" : "and " + look_up.reason();
  deny_join(joining, {look_up.ok() ? StatusCode::kDenied : StatusCode::kUnavailable,
                      fmt::format("{} is to join from {}, {}. If the caller is that replica, give "
                                  "it --id {}",
                                  name_of(id), host, why, id.value)});
}

void MemberService::refuse_join(Joining& joining, const std::string& why) {
  deny_join(joining, {StatusCode::kDenied,
                      fmt::format("JOIN as {} is only for its host in the member list: {}",
                                  name_of(joining.member.id), why)});
}

// The cause tells which members there are. So only the log has it, unless the caller may list them.
void MemberService::deny_join(Joining& joining, const Status& cause) {
  const api::Caller caller = caller_of(joining.reply);
  const bool is_final = cause.code() == StatusCode::kDenied;
  const std::string refused =
      "JOIN is refused to " + requests_.authorizer().describe(caller) + ": ";
  Status status = cause;
  if (is_final)
    status = requests_.audit().denied(caller.address, {cause.code(), refused + cause.reason()});
  if (!requests_.authorizer().is_known(caller)) {
    const char* const reason =
        is_final ? "it is only for a host that 'rkv member add' has named, and that proves itself "
                   "by its peer certificate (--peer-cert, with --tls) or its address. The log of "
                   "the replica that was asked has the cause"
                 : "this replica cannot change the members now";
    status = {cause.code(), refused + reason};
  }
  send_failure(joining.reply, &kv_join_result::kv_join_result_u, status, cluster_.self);
}

Status MemberService::check_release(const Joining& joining) const {
  if (joining.release >= std::max(kRelease050, level_())) return {};
  return {StatusCode::kDenied, "this release of rkvd is too old for the cluster: upgrade it first"};
}

void MemberService::let_join(Joining& joining) {
  const Status status = check_release(joining);
  if (!status.ok()) return answer_to(joining)(status, {}, {});
  editor_.join(joining.member.id, joining.disk, answer_to(joining));
}

// The result takes the reply over.
members::Editor::Done MemberService::answer_to(Joining& joining) {
  const std::string caller = requests_.authorizer().describe(caller_of(joining.reply));
  return [this, caller, reply = std::move(joining.reply)](
             const Status& status, ReplicaId id, const members::EndedTransactions&) mutable {
    if (!status.ok()) {
      return send_failure(reply, &kv_join_result::kv_join_result_u, status, cluster_.self);
    }
    requests_.audit().log_members(fmt::format("{} joins as {}", caller, name_of(id)));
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
    ok.extension = {1, {level_()}};
    reply.send(result);
  };
}

}  // namespace rkv::service
