#include "rkv/admin/status_json.h"

#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "rkv/admin/paxos_progress.h"

namespace rkv::cli {
namespace {

double seconds_of(Duration duration) { return static_cast<double>(duration.ms()) / 1000; }

Json ballot_json(const client::PaxosBallot& ballot) {
  if (ballot.round == 0) return {};
  return {{"round", ballot.round}, {"replica", ballot.replica.value}};
}

void add_paxos(Json& object, const client::ReplicaStatus& status,
               const std::vector<client::StatusRow>& rows) {
  const client::PaxosStatus& paxos = *status.paxos;
  object["ballot"] = ballot_json(paxos.ballot);
  object["promised"] = ballot_json(paxos.promised);
  object["chosen"] = paxos.chosen;
  object["synced"] = paxos.synced;
  object["cut"] = paxos.cut;
  object["lag"] = lag_of(status, rows);
  object["lease_ms"] = leads(status) ? Json(paxos.lease.ms()) : Json();
  object["elections"] = paxos.elections;
  object["last_election_age_s"] =
      paxos.elections == 0 ? Json() : Json(seconds_of(paxos.election_age));
  object["log_bytes"] = paxos.log_bytes;
}

void add_twopc(Json& object, const client::TwoPcStatus& twopc) {
  object["coordinator"] = twopc.coordinator.value == 0 ? Json() : Json(twopc.coordinator.value);
  object["waiting"] = twopc.waiting;
  object["voting"] = twopc.voting;
  object["prepared"] = twopc.prepared;
  object["unfinished"] = twopc.unfinished;
  object["in_doubt_count"] = twopc.in_doubt_count;
  object["in_doubt"] = Json::array();
  for (const client::InDoubt& each : twopc.in_doubt) {
    Json one;
    one["coordinator"] = each.coordinator.value;
    one["incarnation"] = each.incarnation;
    one["number"] = each.number;
    add_bytes(one, "key", each.key);
    one["since_s"] = seconds_of(each.since);
    object["in_doubt"].push_back(std::move(one));
  }
  object["conflicts"] = twopc.conflicts;
  object["aborted"] = twopc.aborted;
  object["log_bytes"] = twopc.log_bytes;
}

void add_status(Json& object, const client::ReplicaStatus& status,
                const std::vector<client::StatusRow>& rows) {
  object["role"] = status.role;
  object["leader"] = status.leader.value == 0 ? Json() : Json(status.leader.value);
  object["applied"] = status.applied;
  object["flushed"] = status.durable;
  object["keys"] = status.keys;
  object["version"] = status.software;
  object["uptime_s"] = seconds_of(status.uptime);
  object["cluster"] = status.cluster.to_string();
  object["incarnation"] = status.incarnation;
  object["replication"] = status.replication;
  object["trouble"] = status.problem;
  object["stopped_roles"] = stopped_roles_of(status);
  if (status.paxos) add_paxos(object, status, rows);
  if (status.twopc) add_twopc(object, *status.twopc);
  object["peers"] = Json::array();
  for (const client::PeerStatus& peer : status.peers) {
    Json one;
    one["id"] = peer.id.value;
    one["up"] = peer.up;
    one["reason"] = peer.reason;
    one["since_s"] = seconds_of(peer.since);
    object["peers"].push_back(std::move(one));
  }
  object["counters"] = Json::object();
  for (const auto& [name, value] : status.counters) object["counters"][name] = value;
}

Json row_json(const client::StatusRow& row, const std::vector<client::StatusRow>& rows,
              bool with_hash) {
  Json object;
  object["id"] = row.replica.id.value;
  object["address"] = row.address;
  object["reachable"] = row.status.ok();
  if (!row.status.ok()) {
    object["reason"] = row.status.status().reason();
    // Fields that scripts read from every object exist here too, and are null.
    for (const char* name : {"role", "leader", "applied", "uptime_s", "version"}) {
      object[name] = nullptr;
    }
    if (with_hash) object["state_hash"] = nullptr;
    return object;
  }
  add_status(object, row.status.value(), rows);
  const std::optional<client::StateHash>& hash = row.status.value().state_hash;
  if (with_hash) object["state_hash"] = hash ? Json(hash->to_string()) : Json();
  if (with_hash && hash) {
    object["state_hash_position"] = hash->position;
    object["state_hash_keys"] = hash->keys;
  }
  return object;
}

}  // namespace

Json status_json(const std::vector<client::StatusRow>& rows, bool with_hash) {
  Json list = Json::array();
  for (const client::StatusRow& row : rows) list.push_back(row_json(row, rows, with_hash));
  return list;
}

}  // namespace rkv::cli
