#include "server/monitor/cluster_view.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <kv.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "base/json.h"
#include "base/latency_counts.h"
#include "client/core/procedures.h"
#include "client/status/clock_notes.h"
#include "client/status/notes_view.h"
#include "client/status/recent_view.h"
#include "client/status/security_notes.h"
#include "os/net/address.h"

namespace rkv::monitor {
namespace {

static_assert(LatencyCounts::kBuckets == KV_BUCKETS);

using client::StatusRow;
using Writes = client::Verdict::Writes;

// A disk with less gets a warning. At kDiskReserve it takes no more puts.
constexpr std::uint64_t kDiskWarningBytes = std::uint64_t{1} << 30;

StatusRow row_of(const Surveyed& each) {
  const std::string name = net::join_host_port(each.address.host, each.address.client_port);
  if (!each.report.ok()) return {each.address, name, each.report.status()};
  return {each.address, name,
          client::Call<client::AskStatus>::decode(each.report.value().status, name)
              .value_or(Status::unavailable("its report cannot be read"))};
}

bool lags(const StatusRow& row, const Survey& survey) {
  return row.status.ok() && row.status.value().paxos &&
         row.status.value().applied < survey.chosen_earlier;
}

std::string name_with_host(const ReplicaAddress& replica) {
  return fmt::format("{} ({})", replica.id.value, replica.host);
}

bool votes(const Cluster& cluster, ReplicaId id) {
  const Member* const member = cluster.members.find(id);
  return member == nullptr || member->votes;
}

std::optional<std::uint64_t> lag_of(const client::ReplicaStatus& status, Position chosen) {
  return status.paxos ? std::optional(chosen - std::min(chosen, status.applied)) : std::nullopt;
}

Tally tally_of(const Surveyed& each, const client::ReplicaStatus& status, Position chosen) {
  const Recent recent = each.recent.value_or(Recent());
  return {status.uptime,
          {each.report.value().reads},
          {each.report.value().writes},
          recent.failed_calls,
          recent.syncs,
          recent.sync_us,
          lag_of(status, chosen)};
}

void add_figures(const Surveyed& each, const client::ReplicaStatus& status, const Past& past,
                 Json& json) {
  const auto or_null = [](const auto& number) { return number ? Json(*number) : Json(); };
  for (const char* const name : {"connections", "watches", "leases"}) {
    json[name] = or_null(client::counter_of(status, name));
  }
  json["sync_ms"] = or_null(past.sync_ms(each.address.id));
  json["memory_bytes"] = each.recent ? Json(each.recent->memory_bytes) : Json();
  json["page"] = nullptr;
  if (!each.recent || each.recent->http_port == 0) return;
  const auto port = static_cast<std::uint16_t>(each.recent->http_port);
  json["page"] = fmt::format("http{}://{}/", each.recent->uses_https ? "s" : "",
                             net::join_host_port(each.address.host, port));
}

Json replica_json(const Cluster& cluster, const Surveyed& each, const StatusRow& row,
                  const Survey& survey, const Past& past, Position chosen) {
  Json json{{"id", each.address.id.value},
            {"address", row.address},
            {"votes", votes(cluster, each.address.id)}};
  if (!row.status.ok()) {
    json["state"] = "down";
    json["problem"] = row.status.status().reason();
    json["down_s"] = each.down_for.ms() / 1000;
    return json;
  }
  const client::ReplicaStatus& status = row.status.value();
  const char* const state = status.problem.empty() ? "up" : "problem";
  json["state"] = lags(row, survey) ? "lagging" : state;
  json["problem"] = status.problem;
  json["role"] = status.role;
  json["stopped_roles"] = stopped_roles_of(status);
  json["lag"] = status.paxos ? Json(*lag_of(status, chosen)) : Json();
  json["keys"] = status.keys;
  json["version"] = status.software;
  json["uptime_ms"] = status.uptime.ms();
  json["disk_free_bytes"] = each.report.value().disk_free_bytes;
  json["reads"] = each.report.value().reads;
  json["writes"] = each.report.value().writes;
  add_figures(each, status, past, json);
  return json;
}

// The members with a vote that were asked.
struct Voters {
  std::vector<ReplicaAddress> down = {};
  std::size_t count = 0;
  std::size_t impaired = 0;  // up, but with a stopped role

  std::size_t up() const { return count - down.size(); }
  std::size_t needed(const Cluster& cluster) const {
    return cluster.replication == Replication::kPaxos ? count / 2 + 1 : count;
  }
  // How many more may fail. A replica with a stopped role counts as failed.
  std::size_t spare(const Cluster& cluster) const {
    return up() - std::min(up(), needed(cluster) + impaired);
  }
};

Voters voters_in(const Cluster& cluster, const std::vector<StatusRow>& rows) {
  Voters voters;
  for (const StatusRow& row : rows) {
    if (!votes(cluster, row.replica.id)) continue;
    ++voters.count;
    if (!row.status.ok()) voters.down.push_back(row.replica);
    if (row.status.ok() && !stopped_roles_of(row.status.value()).empty()) ++voters.impaired;
  }
  return voters;
}

bool is_being_replaced(const Cluster& cluster, ReplicaId id) {
  return std::ranges::contains(cluster.members.members, id, &Member::replaces);
}

std::string advice_for_down(const Cluster& cluster, const Voters& voters) {
  const bool has_enough = voters.up() >= voters.needed(cluster);
  std::vector<ReplicaAddress> down = voters.down;
  if (has_enough) {
    std::erase_if(down, [&cluster](const auto& it) { return is_being_replaced(cluster, it.id); });
  }
  if (down.empty()) return {};
  std::vector<std::string> names;
  std::ranges::transform(down, std::back_inserter(names), name_with_host);
  const bool is_one = down.size() == 1;
  std::string text = fmt::format("Start replica{} {}, or check the network to {}.",
                                 is_one ? "" : "s", fmt::join(names, ", "), is_one ? "it" : "them");
  if (cluster.replication != Replication::kPaxos) {
    return text + " A write needs all replicas. If one is lost for good, see docs/recovery.txt.";
  }
  if (!has_enough) {
    return text + fmt::format(
                      " The cluster needs {} of its {} replicas, and this one reaches {}. If "
                      "they are lost for good, see docs/recovery.txt.",
                      voters.needed(cluster), voters.count, voters.up());
  }
  if (voters.up() == voters.needed(cluster))
    text += " If one more replica fails, the cluster stops.";
  return text +
         fmt::format(" If a disk is lost: rkv member replace {} HOST", down.front().id.value);
}

void add_advice_for_newcomers(const Cluster& cluster, Json& advice) {
  for (const Member& each : cluster.members.members) {
    if (each.votes) continue;
    const Member* const old = cluster.members.find(each.replaces);
    advice.push_back(fmt::format(
        "Replica {} is {}. {}", name_with_host(each.address),
        old == nullptr ? "being added" : "replacing replica " + name_with_host(old->address),
        each.has_joined() ? "It receives the state, and then gets its vote."
                          : "It has not joined yet: run rkvd-join, or rkvd --join, on that host."));
  }
}

// The row of the replica has its problem. While too few are up, that is the problem of all.
void add_advice_for(const Surveyed& each, const StatusRow& row, const Survey& survey,
                    bool has_enough_up, Json& advice) {
  if (!row.status.ok()) return;
  const std::string name = name_with_host(row.replica);
  if (has_enough_up && !row.status.value().problem.empty()) {
    advice.push_back(fmt::format("Read the log of replica {}: it reports a problem.", name));
  }
  if (const std::string stopped = describe_stopped_roles(row.status.value()); !stopped.empty()) {
    advice.push_back(
        fmt::format("The option {}. To end this test, restart it without that option.", stopped));
  } else if (lags(row, survey)) {
    advice.push_back(
        fmt::format("Replica {} lags. If it does not catch up, check its disk and network.", name));
  }
  const std::uint64_t free = each.report.value().disk_free_bytes;
  if (free != 0 && free < kDiskWarningBytes) {
    advice.push_back(
        fmt::format("Make room on the disk of replica {}: {} MiB are free.", name, free >> 20U));
  }
}

void add_security_advice(const std::vector<StatusRow>& rows, Json& advice) {
  const std::string lines = client::describe_security(rows, nullptr);
  for (std::size_t at = 0; at < lines.size(); at = lines.find('\n', at) + 1) {
    advice.push_back("See docs/security.txt: " + lines.substr(at, lines.find('\n', at) - at) + ".");
  }
}

const char* name_of_writes(Writes writes) {
  if (writes == Writes::kWork) return "work";
  if (writes == Writes::kWorkAtSome) return "partly";
  return writes == Writes::kFail ? "fail" : "unseen";
}

// A survey, decoded.
struct Rows {
  std::vector<StatusRow> all;
  Position chosen = 0;
  ReplicaId leader;  // that this replica follows
  std::map<ReplicaId, Recent> recents;
  std::map<ReplicaId, Notes> notes;
  Tallies tallies;
};

Rows rows_of(const Cluster& cluster, const Survey& survey) {
  Rows rows;
  for (const Surveyed& each : survey.replicas) {
    const StatusRow& row = rows.all.emplace_back(row_of(each));
    if (each.recent) rows.recents[each.address.id] = *each.recent;
    rows.notes[each.address.id] = each.notes;
    if (!row.status.ok()) continue;
    const client::ReplicaStatus& status = row.status.value();
    if (status.paxos) rows.chosen = std::max(rows.chosen, status.paxos->chosen);
    if (status.replica == cluster.self) rows.leader = status.leader;
  }
  for (std::size_t i = 0; i < rows.all.size(); ++i) {
    const StatusRow& row = rows.all[i];
    if (!row.status.ok()) continue;
    rows.tallies[row.replica.id] = tally_of(survey.replicas[i], row.status.value(), rows.chosen);
  }
  return rows;
}

Json advice_of(const Cluster& cluster, const Survey& survey, const Rows& rows, const Voters& voters,
               const std::string& about_gateways, const std::string& about_size) {
  Json advice = Json::array();
  if (const std::string down = advice_for_down(cluster, voters); !down.empty()) {
    advice.push_back(down);
  }
  if (!about_gateways.empty()) advice.push_back("Gateways: " + about_gateways + ".");
  add_advice_for_newcomers(cluster, advice);
  const bool has_enough_up = voters.up() >= voters.needed(cluster);
  for (std::size_t i = 0; i < rows.all.size(); ++i) {
    add_advice_for(survey.replicas[i], rows.all[i], survey, has_enough_up, advice);
  }
  add_security_advice(rows.all, advice);
  if (!about_size.empty()) advice.push_back("Make room: " + about_size + ".");
  return advice;
}

}  // namespace

ClusterView view_of(const Cluster& cluster, const Survey& survey, Past& past, TimePoint now) {
  const Rows rows = rows_of(cluster, survey);
  past.add(rows.tallies, now);
  Json replicas = Json::array();
  for (std::size_t i = 0; i < rows.all.size(); ++i) {
    replicas.push_back(
        replica_json(cluster, survey.replicas[i], rows.all[i], survey, past, rows.chosen));
  }
  const Voters voters = voters_in(cluster, rows.all);
  const client::RecentView recent = client::RecentView::of(rows.recents);
  const std::optional<client::SizeReport> size = client::size_report_of(rows.all);
  const std::string warning = size ? size->warning() : "";
  const client::Verdict verdict =
      client::judge_cluster(rows.all, survey.read, cluster.members.learners());
  const bool counts_failures =
      voters.up() >= voters.needed(cluster) && cluster.replication == Replication::kPaxos;
  Json json{
      {"cluster", cluster.id.to_string()},
      {"replication", cluster.replication_name},
      {"self", cluster.self.value},
      {"reads", survey.read.ok() ? "work" : "fail"},
      {"writes", name_of_writes(verdict.writes)},
      {"summary",
       survey.read.ok() ? verdict.words : "this replica answers no reads: " + survey.read.reason()},
      {"leader", rows.leader == ReplicaId() ? Json() : Json(rows.leader.value)},
      {"may_fail", counts_failures ? Json(voters.spare(cluster)) : Json()},
      {"size", size ? Json{{"bytes", size->bytes},
                           {"limit_bytes", size->limit_bytes},
                           {"is_near_limit", !warning.empty()}}
                    : Json()},
      {"advice", advice_of(cluster, survey, rows, voters, recent.gateway_warning(), warning)},
      {"first_bucket_us", LatencyCounts::kFirstBound.ns / 1000},
      {"replicas", std::move(replicas)},
      {"gateways", recent.gateways_json()},
      {"events", recent.events_json()},
      {"past", past.json(now)}};
  client::NotesView notes = client::NotesView::of(rows.notes);
  client::add_clock_warning(rows.all, notes.warnings);
  json.update(notes.json());
  for (const std::string& each : notes.warnings) json["advice"].push_back("Warning: " + each + ".");
  return {to_line(json), rows.chosen};
}

}  // namespace rkv::monitor
