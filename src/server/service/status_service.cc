#include "server/service/status_service.h"

#include <algorithm>
#include <cstring>
#include <memory>
#include <utility>

#include "base/check.h"
#include "base/limits.h"
#include "base/version.h"
#include "server/wire/wire.h"

namespace rkv::service {

static_assert(twopc::kInDoubtShownMax == KV_IN_DOUBT_MAX);

namespace {

// 0 if `then` is past.
u_quad_t milliseconds_until(TimePoint then, TimePoint now) {
  return static_cast<u_quad_t>(std::max<std::int64_t>((then - now).ms(), 0));
}

}  // namespace

StatusService::StatusService(const api::Requests& requests, const Metrics& metrics,
                             net::EventLoop& loop)
    : requests_(requests),
      cluster_(requests.cluster()),
      backend_(requests.backend()),
      metrics_(metrics),
      loop_(loop),
      started_(loop.now()) {}

void StatusService::show_paxos(const paxos::Paxos& paxos, const env::LogDevice& log) {
  paxos_ = &paxos;
  log_ = &log;
}

void StatusService::show_twopc(const twopc::TwoPc& twopc, const env::LogDevice& log) {
  twopc_ = &twopc;
  log_ = &log;
}

void StatusService::replicas(const kv_replicas_args& /*args*/,
                             rpc::Reply<kv_replicas_result> reply) {
  std::vector<kv_replica> replicas;
  const std::vector<ReplicaAddress> addresses = cluster_.for_clients();
  replicas.reserve(addresses.size());
  for (const ReplicaAddress& address : addresses) {
    replicas.push_back({address.id.value, wire::string_to_wire(address.host), address.client_port,
                        address.peer_port});
  }
  kv_replicas_result result{};
  result.status = KV_OK;
  kv_replicas_ok& ok = result.kv_replicas_result_u.ok;
  ok.self = cluster_.self.value;
  ok.replicas.replicas_len = static_cast<u_int>(replicas.size());
  ok.replicas.replicas_val = replicas.data();
  reply.send(result);
}

void StatusService::status(const kv_status_args& args, rpc::Reply<kv_status_result> reply) {
  if (args.state_hash == FALSE) {
    send_status(std::move(reply), nullptr);
    return;
  }
  // The callback must be copyable, but a reply can only be moved.
  auto waiting = std::make_shared<rpc::Reply<kv_status_result>>(std::move(reply));
  const Status begun = backend_.hash(
      [this, waiting](const kv::StateHash& hash) { send_status(std::move(*waiting), &hash); },
      waiting->eager_probe());
  if (begun.ok()) return;
  send_failure(*waiting, &kv_status_result::kv_status_result_u, begun, cluster_.self);
}

void StatusService::lineage(const kv_lineage_args& args,
                            rpc::Reply<kv_lineage_result> reply) const {
  static_assert(FormerIds::kCountMax == KV_FORMER_IDS_MAX);
  rpc::Decoded<kv_lineage_result> result(xdr_kv_lineage_result);
  const std::string bytes = xdr::encode(std::uint32_t{KV_OK}, lineage_(), xdr::Extension());
  const bool is_decoded = rpc::decode_all(bytes, xdr_kv_lineage_result, result.get());
  RKV_CHECK(is_decoded, "kv.x describes a lineage");
  if (args.extension.revision == 1) {
    result->kv_lineage_result_u.ok.extension = {1, {is_shut_out_() ? TRUE : FALSE}};
  }
  reply.send(*result);
}

// The result refers to the names in the registry.
std::vector<kv_counter> StatusService::counters(net::Transport transport) const {
  std::vector<kv_counter> all;
  for (const Metric& metric : metrics_.all()) {
    if (metric.shown == Metric::Shown::kNowhere) continue;
    if (transport == net::Transport::kUdp && metric.shown == Metric::Shown::kOverTcp) continue;
    all.push_back({wire::string_to_wire(metric.name), metric.read()});
  }
  RKV_CHECK(all.size() <= KV_COUNTERS_MAX, "the counters fit STATUS");
  return all;
}

kv_paxos_status StatusService::paxos_status() const {
  const paxos::Paxos::View view = paxos_->view();
  const TimePoint now = loop_.now();
  kv_paxos_status paxos{};
  paxos.ballot = {view.ballot.round, view.ballot.replica.value};
  paxos.promised = {view.promised.round, view.promised.replica.value};
  paxos.chosen = view.chosen;
  paxos.synced = view.synced;
  paxos.cut = view.truncated;
  paxos.lease_ms = milliseconds_until(view.lease_until, now);
  paxos.elections = view.elections;
  if (view.elections > 0) paxos.election_age_ms = milliseconds_until(now, view.elected_at);
  paxos.log_bytes = log_->size();
  return paxos;
}

// The result refers to `view` and `parts`.
kv_twopc_status StatusService::twopc_status(const twopc::View& view, bool shows_keys,
                                            std::vector<kv_txn_in_doubt>* parts) const {
  RKV_CHECK(view.in_doubt.size() <= KV_IN_DOUBT_MAX, "the transactions in doubt fit STATUS");
  for (const twopc::View::InDoubt& each : view.in_doubt) {
    parts->push_back({{each.id.coordinator.value, each.id.incarnation, each.id.number},
                      shows_keys ? wire::key_to_wire(each.key) : kv_key{},
                      milliseconds_until(loop_.now(), each.since)});
  }
  kv_twopc_status twopc{};
  twopc.coordinator = view.coordinator.value;
  twopc.waiting = view.waiting;
  twopc.voting = view.voting;
  twopc.unfinished = view.unacknowledged;
  twopc.prepared = view.prepared;
  twopc.in_doubt_count = view.in_doubt_count;
  twopc.in_doubt.in_doubt_len = static_cast<u_int>(parts->size());
  twopc.in_doubt.in_doubt_val = parts->data();
  twopc.conflicts = view.conflicts;
  twopc.aborted = view.aborted;
  twopc.log_bytes = log_->size();
  return twopc;
}

std::vector<env::PeerState> StatusService::peer_states() const {
  if (peers_ == nullptr) return {};
  std::vector<env::PeerState> states = peers_->states();
  std::erase_if(states, [this](const env::PeerState& peer) {
    const MemberList& members = cluster_.members;
    return !members.members.empty() && members.find(peer.id) == nullptr;  // it has just left
  });
  return states;
}

void StatusService::send_status(rpc::Reply<kv_status_result> reply,
                                const kv::StateHash* hash) const {
  make_status(reply.transport(), requests_.authorizer().is_admin(caller_of(reply)), hash,
              [&reply](const kv_status_result& result) { reply.send(result); });
}

std::string StatusService::encoded_status() const {
  rpc::OutputBuffer output;
  make_status(net::Transport::kTcp, false, nullptr, [&output](const kv_status_result& result) {
    const auto encode = [&result](XDR* xdr) {
      return xdr_kv_status_result(xdr, const_cast<kv_status_result*>(&result)) != FALSE;
    };
    RKV_CHECK(rpc::append_record(output, 0, KV_REPORT_MAX, encode), "a status fits a report");
  });
  return std::string(output.content().substr(rpc::kRecordMarkSize));
}

void StatusService::make_status(net::Transport transport, bool shows_keys,
                                const kv::StateHash* hash,
                                absl::FunctionRef<void(const kv_status_result& result)> use) const {
  std::vector<kv_counter> wire_counters = counters(transport);
  std::vector<env::PeerState> states = peer_states();
  std::vector<kv_peer> wire_peers;
  wire_peers.reserve(states.size());
  for (env::PeerState& state : states) {
    if (state.reason.size() > kReasonSizeMax) state.reason.resize(kReasonSizeMax);
    wire_peers.push_back({state.id.value, state.up ? TRUE : FALSE,
                          wire::string_to_wire(state.reason),
                          milliseconds_until(loop_.now(), state.since)});
  }
  const protocol::Role own = backend_.role();
  const std::string role(own.name);
  const Metric::Shown shown =
      transport == net::Transport::kUdp ? Metric::Shown::kAlways : Metric::Shown::kOverTcp;
  const std::string problem = metrics_.problems(shown).substr(0, kReasonSizeMax);
  const std::string software = kSoftwareVersion;
  const twopc::View view = twopc_ == nullptr ? twopc::View() : twopc_->view();
  std::vector<kv_txn_in_doubt> in_doubt;
  kv_status_result result{};
  result.status = KV_OK;
  kv_status_ok& ok = result.kv_status_result_u.ok;
  std::memcpy(ok.cluster, cluster_.id.bytes.data(), sizeof ok.cluster);
  ok.replica = cluster_.self.value;
  ok.incarnation = cluster_.incarnation;
  ok.replication = wire::string_to_wire(cluster_.replication_name);
  ok.role = wire::string_to_wire(role);
  ok.leader = own.leader.value;
  ok.protocol.replication = static_cast<kv_replication>(cluster_.replication);
  auto& arms = ok.protocol.kv_protocol_status_u;
  if (paxos_ != nullptr) arms.paxos = paxos_status();
  if (twopc_ != nullptr) {
    arms.twopc = twopc_status(view, shows_keys, &in_doubt);
  }
  ok.trouble = wire::string_to_wire(problem);
  const api::Progress progress = backend_.progress();
  ok.applied = progress.applied;
  ok.durable = progress.durable;
  ok.keys = progress.keys;
  ok.software = wire::string_to_wire(software);
  ok.uptime_ms = static_cast<u_quad_t>((loop_.now() - started_).ms());
  ok.peers.peers_len = static_cast<u_int>(wire_peers.size());
  ok.peers.peers_val = wire_peers.data();
  ok.counters.counters_len = static_cast<u_int>(wire_counters.size());
  ok.counters.counters_val = wire_counters.data();
  if (hash != nullptr) {
    ok.state_hash.present = TRUE;
    kv_state_hash& wire_hash = ok.state_hash.kv_state_hash_if_asked_u.state_hash;
    std::memcpy(wire_hash.hash, hash->hash.data(), sizeof wire_hash.hash);
    wire_hash.position = hash->position;
    wire_hash.keys = hash->keys;
  }
  use(result);
}

}  // namespace rkv::service
