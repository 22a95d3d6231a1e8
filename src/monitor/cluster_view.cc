#include "monitor/cluster_view.h"

#include <fmt/format.h>
#include <kv.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "base/json.h"
#include "base/latency_counts.h"
#include "client/procedures.h"
#include "client/security_notes.h"
#include "net/address.h"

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

Json replica_json(const Surveyed& each, const StatusRow& row, const Survey& survey,
                  Position chosen) {
  Json json{{"id", each.address.id.value}, {"address", row.address}};
  if (!row.status.ok()) {
    json["state"] = each.is_older_release ? "older" : "down";
    json["problem"] = each.is_older_release ? "" : row.status.status().reason();
    json["down_s"] = each.down_for.ms() / 1000;
    return json;
  }
  const client::ReplicaStatus& status = row.status.value();
  const char* const state = status.problem.empty() ? "up" : "problem";
  json["state"] = lags(row, survey) ? "lagging" : state;
  json["problem"] = status.problem;
  json["role"] = status.role;
  json["lag"] = status.paxos ? Json(chosen - std::min(chosen, status.applied)) : Json();
  json["keys"] = status.keys;
  json["version"] = status.software;
  json["uptime_ms"] = status.uptime.ms();
  json["disk_free_bytes"] = each.report.value().disk_free_bytes;
  json["reads"] = each.report.value().reads;
  json["writes"] = each.report.value().writes;
  return json;
}

// `knows_all`: each member has a row.
std::string advice_for_down(const Cluster& cluster, const std::vector<StatusRow>& rows,
                            bool knows_all) {
  std::vector<std::uint32_t> down;
  std::size_t voters = 0;
  for (const StatusRow& row : rows) {
    const Member* const member = cluster.members.find(row.replica.id);
    if (member != nullptr && !member->votes) continue;
    ++voters;
    if (!row.status.ok()) down.push_back(row.replica.id.value);
  }
  if (down.empty()) return {};
  const bool is_one = down.size() == 1;
  std::string text = fmt::format("Start replica{} {}, or check the network to {}.",
                                 is_one ? "" : "s", fmt::join(down, ", "), is_one ? "it" : "them");
  if (!knows_all) return text;
  if (cluster.replication != Replication::kPaxos) {
    return text + " A write needs all replicas. If one is lost for good, see docs/operating.txt.";
  }
  const std::size_t up = voters - down.size();
  const std::size_t majority = voters / 2 + 1;
  if (up < majority) {
    return text + fmt::format(
                      " The cluster needs {} of its {} replicas, and this one reaches {}. If "
                      "they are lost for good, see docs/recovery.txt.",
                      majority, voters, up);
  }
  if (up == majority) text += " If one more replica fails, the cluster stops.";
  return text + fmt::format(" If a disk is lost: rkv member replace {} HOST", down.front());
}

void add_advice_for(const Surveyed& each, const StatusRow& row, const Survey& survey,
                    Json& advice) {
  if (!row.status.ok()) return;
  const std::uint32_t id = row.replica.id.value;
  const std::string& problem = row.status.value().problem;
  if (!problem.empty())
    advice.push_back(fmt::format("Read the log of replica {}: {}.", id, problem));
  if (lags(row, survey)) {
    advice.push_back(
        fmt::format("Replica {} lags. If it does not catch up, check its disk and network.", id));
  }
  const std::uint64_t free = each.report.value().disk_free_bytes;
  if (free != 0 && free < kDiskWarningBytes) {
    advice.push_back(
        fmt::format("Make room on the disk of replica {}: {} MiB are free.", id, free >> 20U));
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

}  // namespace

ClusterView view_of(const Cluster& cluster, const Survey& survey) {
  std::vector<StatusRow> rows;
  std::vector<StatusRow>
      judged;  // a replica of an older release is neither down, nor does it report
  Position chosen = 0;
  Json leader;
  for (const Surveyed& each : survey.replicas) {
    const StatusRow& row = rows.emplace_back(row_of(each));
    if (!each.is_older_release) judged.push_back(row);
    if (!row.status.ok()) continue;
    const client::ReplicaStatus& status = row.status.value();
    if (status.paxos) chosen = std::max(chosen, status.paxos->chosen);
    if (status.replica == cluster.self && status.leader != ReplicaId{})
      leader = status.leader.value;
  }
  Json replicas = Json::array();
  Json advice = Json::array();
  const std::string down = advice_for_down(cluster, judged, judged.size() == rows.size());
  if (!down.empty()) advice.push_back(down);
  for (std::size_t i = 0; i < rows.size(); ++i) {
    replicas.push_back(replica_json(survey.replicas[i], rows[i], survey, chosen));
    add_advice_for(survey.replicas[i], rows[i], survey, advice);
  }
  add_security_advice(judged, advice);
  const std::optional<client::SizeReport> size = client::size_report_of(judged);
  const std::string warning = size ? size->warning() : "";
  if (!warning.empty()) advice.push_back("Make room: " + warning + ".");
  const client::Verdict verdict =
      client::judge_cluster(judged, survey.read, cluster.members.learners());
  const Json json{
      {"cluster", cluster.id.to_string()},
      {"replication", cluster.replication_name},
      {"self", cluster.self.value},
      {"reads", survey.read.ok() ? "work" : "fail"},
      {"writes", name_of_writes(verdict.writes)},
      {"summary",
       survey.read.ok() ? verdict.words : "this replica answers no reads: " + survey.read.reason()},
      {"leader", leader},
      {"size", size ? Json{{"bytes", size->bytes},
                           {"limit_bytes", size->limit_bytes},
                           {"is_near_limit", !warning.empty()}}
                    : Json()},
      {"advice", std::move(advice)},
      {"first_bucket_us", LatencyCounts::kFirstBound.ns / 1000},
      {"replicas", std::move(replicas)}};
  return {to_line(json), chosen};
}

}  // namespace rkv::monitor
