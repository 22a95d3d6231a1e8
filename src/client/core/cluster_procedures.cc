// The procedures that ask about the cluster, or change its members.

#include <fmt/format.h>
#include <kv.h>

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <ctime>
#include <string>
#include <utility>

#include "base/check.h"
#include "client/core/description.h"
#include "model/cluster/reasons.h"

namespace rkv::client {
namespace {

PaxosStatus paxos_of(const kv_paxos_status& wire) {
  PaxosStatus paxos;
  paxos.ballot = {wire.ballot.round, ReplicaId{wire.ballot.replica}};
  paxos.promised = {wire.promised.round, ReplicaId{wire.promised.replica}};
  paxos.chosen = wire.chosen;
  paxos.synced = wire.synced;
  paxos.cut = wire.cut;
  paxos.lease = duration_of_ms(wire.lease_ms);
  paxos.elections = wire.elections;
  paxos.election_age = duration_of_ms(wire.election_age_ms);
  paxos.log_bytes = wire.log_bytes;
  return paxos;
}

TwoPcStatus twopc_of(const kv_twopc_status& wire) {
  TwoPcStatus twopc;
  twopc.coordinator = ReplicaId{wire.coordinator};
  twopc.waiting = wire.waiting;
  twopc.voting = wire.voting;
  twopc.unfinished = wire.unfinished;
  twopc.prepared = wire.prepared;
  twopc.in_doubt_count = wire.in_doubt_count;
  for (const kv_txn_in_doubt& each : items_of(wire.in_doubt)) {
    twopc.in_doubt.push_back({ReplicaId{each.id.coordinator}, each.id.incarnation, each.id.number,
                              bytes_of(each.key), duration_of_ms(each.since_ms)});
  }
  twopc.conflicts = wire.conflicts;
  twopc.aborted = wire.aborted;
  twopc.log_bytes = wire.log_bytes;
  return twopc;
}

StateHash state_hash_of(const kv_state_hash& wire) {
  StateHash hash;
  static_assert(sizeof wire.hash == sizeof hash.hash);
  std::memcpy(hash.hash.data(), wire.hash, sizeof wire.hash);
  hash.position = wire.position;
  hash.keys = wire.keys;
  return hash;
}

kv_member_change_kind kind_on_wire(const MemberChange& change) {
  switch (change.kind) {
    case MemberChange::Kind::kAdd:
      return change.is_lost ? KV_MEMBER_REPLACE_LOST : KV_MEMBER_ADD;
    case MemberChange::Kind::kRemove:
      return change.is_lost ? KV_MEMBER_REMOVE_LOST : KV_MEMBER_REMOVE;
    case MemberChange::Kind::kMove:
      return KV_MEMBER_MOVE;
    case MemberChange::Kind::kLead:
      return KV_MEMBER_LEAD;
  }
  RKV_CHECK(false, "kind of change out of range");
}

// kv_members_ok
struct MembersOk {
  Members members;

  static void fields(auto& io, auto& it) {
    io(it.members.slot, it.members.finished, it.members.list, it.members.leader, xdr::Extension());
  }
  static bool_t xdr(XDR* stream, MembersOk* ok) { return rpc::xdr_fields(stream, ok); }
};

// kv_lineage_ok
struct LineageOk {
  Lineage lineage;
  static void fields(auto& io, auto& it) { io(it.lineage, xdr::Extension()); }
  static bool_t xdr(XDR* stream, LineageOk* ok) { return rpc::xdr_fields(stream, ok); }
};

// The bound keeps sums of such times from overflowing.
Duration time_in_trace(std::uint64_t us) {
  return microseconds(static_cast<std::int64_t>(std::min<std::uint64_t>(us, UINT32_MAX)));
}

TraceStep trace_step_of(const kv_trace_step& it) {
  constexpr auto kLastCategory = static_cast<u_int>(TraceStep::Category::kEvent);
  return {time_in_trace(it.time_us),
          static_cast<TraceStep::Kind>(it.kind <= KV_TRACE_APPLY ? it.kind : KV_TRACE_LOCAL),
          static_cast<TraceStep::Category>(std::min(it.category, kLastCategory)),
          ReplicaId{it.peer},
          it.link,
          one_line(it.name),
          one_line(it.text),
          one_line(it.ballot),
          it.slot,
          one_line(it.transaction)};
}

}  // namespace

template <>
struct Description<AskReplicas> {
  static constexpr auto kProcedure =
      procedure(REPLICAS, xdr_kv_replicas_args, xdr_kv_replicas_result);
  static kv_replicas_args args(const AskReplicas& /*request*/, const Copy& /*copy*/) { return {}; }
  static Result<ReplicaList> read(const kv_replicas_ok& ok, const std::string& server) {
    ReplicaList list{ReplicaId{ok.self}, {}, server};
    for (const kv_replica& replica : items_of(ok.replicas)) {
      if (replica.client_port > UINT16_MAX || replica.peer_port > UINT16_MAX) {
        return Status::internal(
            fmt::format("replica {} is said to have a port over 65535 ({})", replica.id, server));
      }
      list.replicas.push_back({ReplicaId{replica.id}, one_line(replica.host),
                               static_cast<std::uint16_t>(replica.client_port),
                               static_cast<std::uint16_t>(replica.peer_port)});
    }
    return list;
  }
};
template struct Call<AskReplicas>;

template <>
struct Description<AskStatus> {
  static constexpr auto kProcedure = procedure(STATUS, xdr_kv_status_args, xdr_kv_status_result);
  static Traits traits(const AskStatus& request, const CallOptions& /*options*/) {
    return {.is_slow = request.state_hash};
  }
  static kv_status_args args(const AskStatus& request, const Copy& /*copy*/) {
    return {request.state_hash ? TRUE : FALSE, {}};
  }
  static ReplicaStatus read(const kv_status_ok& ok, const std::string& server) {
    ReplicaStatus status;
    status.server = server;
    status.answered_s = static_cast<std::uint64_t>(std::time(nullptr));
    std::memcpy(status.cluster.bytes.data(), ok.cluster, status.cluster.bytes.size());
    status.replica = ReplicaId{ok.replica};
    status.incarnation = ok.incarnation;
    status.replication = one_line(ok.replication);
    status.role = one_line(ok.role);
    status.leader = ReplicaId{ok.leader};
    status.applied = ok.applied;
    status.durable = ok.durable;
    const auto& [replication, of_protocol] = ok.protocol;
    if (number_of(replication) == KV_REPLICATION_PAXOS) status.paxos = paxos_of(of_protocol.paxos);
    if (number_of(replication) == KV_REPLICATION_2PC) status.twopc = twopc_of(of_protocol.twopc);
    status.problem = one_line(ok.trouble);
    status.problem_cause = cause_of_problem(status.problem);
    status.keys = ok.keys;
    status.software = one_line(ok.software);
    status.uptime = duration_of_ms(ok.uptime_ms);
    for (const kv_peer& peer : items_of(ok.peers)) {
      status.peers.push_back(
          {ReplicaId{peer.id}, peer.up != 0, one_line(peer.reason), duration_of_ms(peer.since_ms)});
    }
    for (const kv_counter& counter : items_of(ok.counters)) {
      status.counters.emplace_back(one_line(counter.name), counter.value);
    }
    if (ok.state_hash.present != 0) {
      status.state_hash = state_hash_of(ok.state_hash.kv_state_hash_if_asked_u.state_hash);
    }
    return status;
  }
};
template struct Call<AskStatus>;

template <>
struct Description<AskLineage> {
  static constexpr auto kProcedure =
      procedure(LINEAGE, xdr_kv_lineage_args, OwnResult<LineageOk>::xdr);
  static kv_lineage_args args(const AskLineage& /*request*/, const Copy& /*copy*/) { return {}; }
  static Lineage read(LineageOk& ok, const std::string& /*server*/) {
    return std::move(ok.lineage);
  }
};
template struct Call<AskLineage>;

// A server answers LINEAGE at once, so that answer comes first.
void ask_status_and_lineage(rpc::CallChannel& channel, const AskStatus& request, TimePoint until,
                            Call<AskStatus>::Ended ended) {
  const auto lineage = std::make_shared<std::optional<Lineage>>();
  Call<AskLineage>::send(channel, {}, {}, until,
                         [lineage](const rpc::CallOutcome& /*outcome*/, Result<Lineage> answer) {
                           if (answer.ok() && !answer.value().members.list.members.empty())
                             *lineage = std::move(answer).value();
                         });
  Call<AskStatus>::send(channel, request, {}, until,
                        [lineage, ended = std::move(ended)](const rpc::CallOutcome& outcome,
                                                            Result<ReplicaStatus> status) {
                          if (status.ok()) status.value().lineage = std::move(*lineage);
                          ended(outcome, std::move(status));
                        });
}

template <>
struct Description<TryHealth> {
  static constexpr auto kProcedure = procedure(HEALTH, xdr_kv_health_args, xdr_kv_health_result);
  static kv_health_args args(const TryHealth& request, const Copy& /*copy*/) {
    return {request.writes ? TRUE : FALSE, {}};
  }
  static HealthTrial read(const kv_health_ok& ok, const std::string& server) {
    return {ok.only_removes != FALSE, server};
  }
};
template struct Call<TryHealth>;

template <>
struct Description<Whoami> {
  static constexpr auto kProcedure = procedure(WHOAMI, xdr_kv_whoami_args, xdr_kv_whoami_result);
  static kv_whoami_args args(const Whoami& /*request*/, const Copy& /*copy*/) { return {}; }
  static Identity read(const kv_whoami_ok& ok, const std::string& server) {
    Identity identity{.server = server,
                      .address = one_line(ok.address),
                      .uses_tls = ok.uses_tls != FALSE,
                      .has_certificate = ok.has_certificate != FALSE,
                      .is_replica = ok.is_replica != FALSE,
                      .has_rules = ok.has_rules != FALSE,
                      .is_admin = ok.is_admin != FALSE,
                      .has_more_grants = ok.more != FALSE};
    for (const char* const name : items_of(ok.names)) identity.names.push_back(one_line(name));
    for (const auto& [prefix, may_read, may_write] : items_of(ok.grants)) {
      identity.grants.push_back({bytes_of(prefix), may_read != FALSE, may_write != FALSE});
    }
    return identity;
  }
};
template struct Call<Whoami>;

template <>
struct Description<AskRecent> {
  static constexpr auto kProcedure = procedure(RECENT, xdr_kv_recent_args, xdr_kv_recent_result);
  static kv_recent_args args(const AskRecent& request, const Copy& /*copy*/) {
    return {const_cast<char*>(request.gateway_host.c_str()), request.gateway_port, {}};
  }
  static Recent read(const kv_recent_ok& ok, const std::string& /*server*/) {
    const kv_recent& it = ok.recent;
    Recent recent{{},       {},         it.memory_bytes, it.failed_calls,
                  it.syncs, it.sync_us, it.http_port,    it.uses_https != FALSE};
    for (const auto& [address, age_ms] : items_of(it.gateways)) {
      recent.gateways.push_back({one_line(address), age_ms});
    }
    for (const auto& [age_ms, is_trouble, text] : items_of(it.happenings)) {
      recent.happenings.push_back({age_ms, is_trouble != FALSE, one_line(text)});
    }
    return recent;
  }
};
template struct Call<AskRecent>;

template <>
struct Description<ShareNotes> {
  static constexpr auto kProcedure = procedure(NOTES, xdr_kv_notes_args, xdr_kv_notes_result);
  static kv_notes_args args(const ShareNotes& request, const Copy& /*copy*/) {
    const auto& [host, port] = request.gateway;
    return {static_cast<kv_news>(request.news), const_cast<char*>(host.c_str()), port, {}};
  }
  static Notes read(const kv_notes_ok& ok, const std::string& /*server*/) {
    const kv_notes& it = ok.notes;
    Notes notes{it.has_backup != FALSE,
                it.backup_age_s,
                {it.restored_at_s, one_line(it.restored_from), one_line(it.restore_warning)}};
    for (const auto& [address, age_ms] : items_of(it.failing_gateways)) {
      notes.failing_gateways.push_back({one_line(address), age_ms});
    }
    return notes;
  }
};
template struct Call<ShareNotes>;

template <>
struct Description<Trace> {
  static constexpr auto kProcedure = procedure(TRACE, xdr_kv_trace_args, xdr_kv_trace_result);
  static Traits traits(const Trace& request, const CallOptions& /*options*/) {
    return {.is_of_first_server = true, .first_server = request.reader_at};
  }
  static kv_trace_args args(const Trace& request, const Copy& /*copy*/) {
    return {static_cast<u_int>(request.duration.ms()),
            request.client,
            request.with_heartbeats ? TRUE : FALSE,
            request.reader_at.empty() ? FALSE : TRUE,
            {}};
  }
  static TracePage read(const kv_trace_ok& ok, const std::string& /*server*/) {
    TracePage page{ok.is_first != FALSE,     ok.is_last != FALSE, ok.is_busy != FALSE,
                   time_in_trace(ok.now_us), ok.dropped,          {}};
    for (const kv_trace_step& it : items_of(ok.steps)) page.steps.push_back(trace_step_of(it));
    return page;
  }
};
template struct Call<Trace>;

template <>
struct Description<AskMembers> {
  static constexpr auto kProcedure =
      procedure(MEMBERS, xdr_kv_members_args, OwnResult<MembersOk>::xdr);
  static kv_members_args args(const AskMembers& /*request*/, const Copy& /*copy*/) { return {}; }
  static Members read(MembersOk& ok, const std::string& /*server*/) {
    for (Member& each : ok.members.list.members) each.address.host = one_line(each.address.host);
    return std::move(ok.members);
  }
};
template struct Call<AskMembers>;

template <>
struct Description<ChangeMembers> {
  static constexpr auto kProcedure =
      procedure(CHANGE_MEMBERS, xdr_kv_change_members_args, xdr_kv_change_members_result);
  static Traits traits(const ChangeMembers& /*request*/, const CallOptions& /*options*/) {
    return {.is_repeatable_change = true};
  }
  static kv_change_members_args args(const ChangeMembers& request, const Copy& /*copy*/) {
    const auto& [id, host, client_port, peer_port] = request.change.address;
    // XDR's strings are not const, but encoding does not write to them.
    return {kind_on_wire(request.change),
            request.change.id.value,
            {const_cast<char*>(host.c_str()), client_port, peer_port},
            {}};
  }
  static ChangedMembers read(const kv_change_members_ok& ok, const std::string& /*server*/) {
    ChangedMembers changed{ReplicaId{ok.id}, ok.slot, 0, {}};
    if (ok.extension.revision != 1) return changed;
    const kv_ended_transactions& ended = ok.extension.kv_change_members_ok_extension_u.ended;
    changed.in_doubt = ended.count;
    for (const kv_ended_transaction& each : items_of(ended.ended)) {
      changed.ended.push_back({bytes_of(each.key), each.committed != FALSE});
    }
    return changed;
  }
};
template struct Call<ChangeMembers>;

template <>
struct Description<OpenSession> {
  static constexpr auto kProcedure = procedure(SESSION, xdr_kv_session_args, xdr_kv_session_result);
  static kv_session_args args(const OpenSession& /*request*/, const Copy& /*copy*/) { return {}; }
  static Session read(const kv_session_ok& ok, const std::string& /*server*/) {
    const int replication = number_of(ok.replication);
    const bool is_redis = replication == KV_REPLICATION_REDIS;
    return {ok.first_sequence, replication != KV_REPLICATION_FORWARD,
            replication == KV_REPLICATION_PAXOS || is_redis, is_redis};
  }
};
template struct Call<OpenSession>;

}  // namespace rkv::client
