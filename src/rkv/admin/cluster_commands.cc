#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>
#include <thread>
#include <utility>

#include "base/json.h"
#include "client/core/client.h"
#include "client/core/witness.h"
#include "client/recipes/health.h"
#include "client/status/security_notes.h"
#include "client/status/status_query.h"
#include "model/cluster/counter_names.h"
#include "model/kv/transaction.h"
#include "rkv/admin/recent_report.h"
#include "rkv/admin/replica_survey.h"
#include "rkv/admin/status_json.h"
#include "rkv/admin/status_report.h"
#include "rkv/handlers.h"
#include "rkv/io/output.h"

namespace rkv::cli {
namespace {

Result<std::vector<ReplicaAddress>> replicas_of_file(Session& session) {
  const Result<const Cluster*> cluster = session.cluster();
  if (!cluster.ok()) return cluster.status();
  if (!cluster.value()->replicas.empty()) return cluster.value()->replicas;
  return Status::invalid("--offline needs a replicas file: give it with -f");
}

Result<std::vector<ReplicaAddress>> all_replicas(const Options& options, Session& session) {
  const Result<const Cluster*> cluster = session.cluster();
  if (!cluster.ok()) return cluster.status();
  if (!cluster.value()->replicas.empty()) return cluster.value()->replicas;
  return replicas_of_servers(options, session);
}

// A table with wrong ids would lead an operator to remove or replace the wrong replica. If no
// server answers, nothing speaks against the file.
Status check_ids_of_file(Options options, Session& session) {
  const Cluster& cluster = *session.cluster().value();
  if (!cluster.is_file_bare) return {};
  options.timeout = std::min(options.timeout, kTrialTime);
  const Result<std::vector<ReplicaAddress>> known = replicas_of_servers(options, session);
  if (!known.ok()) return {};
  return check_bare_ids(cluster.replicas, known.value(), options.replicas_file.value_or(""));
}

Json replicas_json(const std::vector<ReplicaAddress>& replicas) {
  Json json = Json::array();
  for (const ReplicaAddress& replica : replicas) {
    Json one;
    one["id"] = replica.id.value;
    one["host"] = replica.host;
    one["client_port"] = replica.client_port;
    one["peer_port"] = replica.peer_port;
    json.push_back(std::move(one));
  }
  return json;
}

std::string replicas_table(const std::vector<ReplicaAddress>& replicas, OutputFormat format) {
  std::vector<std::vector<std::string>> table = {{"id", "host", "client-port", "peer-port"}};
  // With "#" the line is a comment, so that the output is a valid replicas file.
  if (format == OutputFormat::kSimple) table[0][0] = "#id";
  for (const ReplicaAddress& replica : replicas) {
    table.push_back({std::to_string(replica.id.value), replica.host,
                     std::to_string(replica.client_port), std::to_string(replica.peer_port)});
  }
  return render_table(table, format);
}

// Without the replicas that did not answer here, but are connected with one that did.
std::vector<StatusRow> without_hidden(const std::vector<StatusRow>& rows) {
  std::vector<StatusRow> rest = rows;
  for (const StatusRow& row : rows) {
    if (!row.status.ok()) continue;
    for (const client::PeerStatus& peer : row.status.value().peers) {
      std::erase_if(rest, [&peer](const StatusRow& each) {
        return peer.up && !each.status.ok() && each.replica.id == peer.id;
      });
    }
  }
  return rest;
}

// Why a table would say nothing: a gateway to Redis refuses --state-hash, or no replica lets this
// client in.
Status refusal_in(const std::vector<StatusRow>& rows, const Options& options) {
  Status denied;
  bool has_answer = false;
  for (const StatusRow& row : rows) {
    const Status status = row.status.status();
    if (options.state_hash && status.code() == StatusCode::kInvalid) return status;
    if (denied.ok() && status.code() == StatusCode::kDenied) denied = status;
    has_answer |= status.ok();
  }
  return has_answer ? Status() : denied;
}

// The time that a slow disk needs to hash the state of a replica.
Duration time_to_hash(const client::ReplicaStatus& status) {
  constexpr std::uint64_t kBytesPerMs = 10'000;
  constexpr std::uint64_t kMsMax = 86'400'000;
  const std::uint64_t bytes = counter_of(status, kSizeCounter).value_or(0);
  return milliseconds(static_cast<std::int64_t>(std::min(bytes / kBytesPerMs, kMsMax)));
}

// Asks the replicas that have answered for their hashes. A replica that takes too long for that,
// but still answers, keeps a status without a hash. Returns whether there is no such replica.
bool add_hashes(const client::Target& target, const Options& options,
                std::vector<StatusRow>& rows) {
  std::vector<StatusRow*> asked;
  std::vector<client::Server> servers;
  Duration timeout;
  for (StatusRow& row : rows) {
    if (!row.status.ok()) continue;
    asked.push_back(&row);
    servers.push_back(server_of(row, target));
    timeout = std::max(timeout, options.timeout + time_to_hash(row.status.value()));
  }
  if (servers.empty()) return true;
  std::vector<Result<client::ReplicaStatus>> answers =
      ask_each(target.with_servers(servers), client::AskStatus{true}, timeout);
  bool has_all = true;
  for (std::size_t i = 0; i < asked.size(); ++i) {
    StatusRow& row = *asked[i];
    row.status = std::move(answers[i]);
    const StatusCode code = row.status.status().code();
    if (code != StatusCode::kUnavailable && code != StatusCode::kUnknown) continue;
    row.status = ask_each(target.with_servers({servers[i]}), client::AskStatus(),
                          std::min(options.timeout, kTrialTime))
                     .front();
    if (!row.status.ok()) continue;
    has_all = false;
    write_error(fmt::format(
        "status: replica {} is up, but was still hashing after {:.1f} s: raise --timeout",
        row.replica.id.value, static_cast<double>(timeout.ms()) / 1000));
  }
  return has_all;
}

std::vector<ReplicaId> members_without_vote(const std::vector<StatusRow>& rows,
                                            const client::Target& target, Duration timeout) {
  std::vector<client::Server> servers;
  for (const StatusRow& row : rows) {
    if (row.status.ok()) servers.push_back(server_of(row, target));
  }
  if (servers.empty()) return {};
  const Result<client::Members> members = ask_members(target.with_servers(servers), timeout);
  std::vector<ReplicaId> ids;
  if (!members.ok()) return ids;
  for (const Member& each : members.value().list.members) {
    if (!each.votes) ids.push_back(each.address.id);
  }
  return ids;
}

// The replicas that have not applied, a second later, what was chosen when the rows were made.
// One that reports a problem is not asked again.
std::vector<ReplicaId> lagging_replicas(const std::vector<StatusRow>& rows, Position chosen,
                                        const client::Target& target, Duration timeout) {
  constexpr std::chrono::milliseconds kPause{50};
  const auto lags = [chosen](const Result<client::ReplicaStatus>& status) {
    return status.ok() && status.value().applied < chosen;
  };
  const TimePoint end = net::EventLoop::read_clock() + seconds(1);
  std::vector<ReplicaId> ids;
  for (const StatusRow& row : rows) {
    const client::Target one = target.with_servers({server_of(row, target)});
    bool is_behind = lags(row.status);
    while (is_behind && row.status.value().problem.empty()) {
      is_behind = lags(ask_each(one, client::AskStatus(), timeout).front());
      if (!is_behind || net::EventLoop::read_clock() >= end) break;
      std::this_thread::sleep_for(kPause);
    }
    if (is_behind) ids.push_back(row.replica.id);
  }
  return ids;
}

// The leader does not wait for a slow voter. Empty if a majority could lose one more without it.
std::string describe_lagging_voters(const std::vector<StatusRow>& rows,
                                    const client::Target& target, Duration timeout) {
  const auto leader = std::ranges::find_if(rows, [](const StatusRow& row) {
    return row.status.ok() && row.status.value().paxos &&
           row.status.value().leader == row.replica.id;
  });
  if (leader == rows.end()) return {};
  const client::ReplicaStatus& status = leader->status.value();
  const std::vector<ReplicaId> lagging = lagging_replicas(rows, status.applied, target, timeout);
  if (lagging.empty()) return {};
  const std::vector<ReplicaId> learners = members_without_vote(rows, target, timeout);
  std::size_t voters = 1;
  std::size_t current = 1;
  std::vector<std::uint32_t> needed;
  for (const client::PeerStatus& peer : status.peers) {
    if (std::ranges::contains(learners, peer.id)) continue;
    ++voters;
    if (!peer.up) continue;  // it is not catching up
    if (std::ranges::contains(lagging, peer.id)) {
      needed.push_back(peer.id.value);
    } else {
      ++current;
    }
  }
  if (needed.empty() || current != voters / 2 + 1) return {};
  return fmt::format("one more failure would stop writes until replica {} has caught up\n",
                     fmt::join(needed, " or "));
}

// If the reports leave it unclear whether writes work now, this tries one. It changes no key.
client::Verdict verdict_on(const std::vector<StatusRow>& rows, const Status& read,
                           const client::Target& target, const Options& options) {
  const Duration timeout = std::min(options.timeout, kTrialTime);
  client::Verdict verdict = judge_cluster(rows, read);
  if (!read.ok() || verdict.writes == client::Verdict::Writes::kWork) return verdict;
  verdict = judge_cluster(rows, read, members_without_vote(rows, target, timeout));
  std::vector<client::Server> servers;
  std::vector<ReplicaId> tried;
  for (const StatusRow& row : rows) {
    if (!std::ranges::contains(verdict.try_at, row.replica.id)) continue;
    servers.push_back(server_of(row, target));
    tried.push_back(row.replica.id);
  }
  if (servers.empty()) return verdict;
  const auto results = ask_each(target.with_servers(servers), client::TryHealth{true}, timeout);
  std::vector<client::WriteTrial> trials;
  trials.reserve(tried.size());
  for (std::size_t i = 0; i < tried.size(); ++i) trials.push_back({tried[i], results[i]});
  return judge_trials(verdict, trials);
}

// Whether the read has gone only to replicas that do not serve, while another one works.
bool has_missed_cluster(const std::vector<StatusRow>& rows, const client::Target& target) {
  bool works_elsewhere = false;
  std::size_t named_and_closed = 0;
  for (const StatusRow& row : rows) {
    if (!row.status.ok()) continue;
    const client::Witness witness = client::Witness::of(row.status.value());
    works_elsewhere |= witness.works();
    const bool is_named =
        std::ranges::contains(target.servers(), row.address, &client::Server::name);
    if (is_named && !witness.serves) ++named_and_closed;
  }
  return works_elsewhere && named_and_closed == target.servers().size();
}

std::string verdict_line(const std::vector<StatusRow>& rows, const Status& read,
                         const client::Target& target, const Options& options) {
  if (!read.ok() && why_two_clusters(rows).empty() && has_missed_cluster(rows, target)) {
    return "no server that was named serves: name another replica";
  }
  return without_repeated_advice(verdict_on(rows, read, target, options).words, rows);
}

Status try_to_read(const Options& options, Session& session) {
  const Result<client::Client*> client = session.client();
  if (!client.ok()) return client.status();
  return client::try_to_read(*client.value(), std::min(options.timeout, kTrialTime));
}

Status try_to_write(Options options, Session& session) {
  const Result<client::Client*> client = session.client();
  if (!client.ok()) return client.status();
  options.timeout = std::min(options.timeout, kTrialTime);
  return client::try_to_write(*client.value(), options.timeout, [&] {
    const Result<std::vector<ReplicaAddress>> replicas = all_replicas(options, session);
    if (!replicas.ok()) return replicas.status();
    const std::string why =
        why_no_room(ask_all(replicas.value(), options, session.cluster().value()->target));
    return why.empty() ? Status() : Status::unavailable(why);
  });
}

// Asks only the servers that were named, so a probe of one replica does not wait for the others.
Status check_one_cluster(const client::Target& target, Duration timeout) {
  constexpr Duration kTimeMax = milliseconds(500);
  if (target.servers().size() == 1) return {};
  std::vector<StatusRow> rows;
  for (auto& each : ask_each(target, client::AskStatus(), std::min(timeout, kTimeMax))) {
    rows.push_back({{}, {}, std::move(each)});
  }
  const std::string why = why_two_clusters(rows);
  return why.empty() ? Status() : Status::unavailable(why);
}

// Says how many replicas did not answer.
ExitStatus exit_status_after(const std::vector<StatusRow>& rows,
                             const std::vector<StatusRow>& judged, const Status& read) {
  const auto failed =
      std::ranges::count_if(rows, [](const StatusRow& row) { return !row.status.ok(); });
  if (failed == 0) return read.ok() && why_two_clusters(rows).empty() ? kExitOk : kExitUnavailable;
  write_error(fmt::format("status: {} of {} replicas did not answer", failed, rows.size()));
  if (const std::size_t hidden = rows.size() - judged.size(); hidden > 0) {
    write_error(fmt::format(
        "status: the cluster reaches {} of them, but this host does not: name them with -s too, by "
        "addresses that work here",
        hidden));
  }
  return kExitUnavailable;
}

}  // namespace

ExitStatus run_replicas(const Options& options, Session& session) {
  const Result<std::vector<ReplicaAddress>> replicas =
      options.offline ? replicas_of_file(session) : replicas_of_servers(options, session);
  if (!replicas.ok()) return report("replicas", replicas.status());
  write_output(options.format == OutputFormat::kJson
                   ? to_text(replicas_json(replicas.value()))
                   : replicas_table(replicas.value(), options.format));
  return kExitOk;
}

ExitStatus run_status(const Options& options, Session& session) {
  const Result<std::vector<ReplicaAddress>> replicas = all_replicas(options, session);
  if (!replicas.ok()) return report("status", replicas.status());
  if (const Status ids = check_ids_of_file(options, session); !ids.ok())
    return report("status", ids);
  const Cluster& cluster = *session.cluster().value();
  std::vector<StatusRow> rows = ask_all(replicas.value(), options, cluster.target);
  const bool has_other_addresses = ask_named(cluster.target, options, rows);
  const bool has_hashes = !options.state_hash || add_hashes(cluster.target, options, rows);
  const std::vector<StatusRow> judged = has_other_addresses ? without_hidden(rows) : rows;
  if (const Status refusal = refusal_in(rows, options); !refusal.ok())
    return report("status", refusal);
  const auto recent = [&] {
    return ask_recent(rows, cluster.target, std::min(options.timeout, kTrialTime));
  };
  const bool has_verdict = !options.events && options.format != OutputFormat::kJson;
  if (const std::string two = why_two_clusters(rows); !two.empty() && !has_verdict) {
    write_error("status: " + two);
  }
  if (options.events) {
    write_output(describe_events(recent(), options.format));
    return exit_status_after(rows, judged, Status());
  }
  const Status read = try_to_read(options, session);
  const auto notes = ask_notes(rows, cluster.target, std::min(options.timeout, kTrialTime));
  if (options.format == OutputFormat::kJson) {
    write_output(to_text(with_notes(status_json(rows, options.state_hash), rows, notes)));
  } else if (output_is_terminal()) {
    write_output(verdict_line(judged, read, cluster.target, options) + "\n");
    write_output((options.all ? status_table : short_status_table)(rows, options.format,
                                                                   options.state_hash));
  } else {
    write_error("status: " + verdict_line(judged, read, cluster.target, options));
    write_output(status_table(rows, options.format, options.state_hash));
  }
  if (options.format != OutputFormat::kJson)
    write_output(
        describe_lagging_voters(rows, cluster.target, std::min(options.timeout, kTrialTime)) +
        describe_gateways(recent()) + notes.text() + describe_security(rows, cluster.target.tls()));
  // Scripts count the lines of the plain output.
  if ((options.all || output_is_terminal()) && options.format != OutputFormat::kJson) {
    write_output(describe_history(rows));
  }
  if (options.all && options.format != OutputFormat::kJson) {
    write_output(describe_releases(rows));
  }
  if (const std::string advice = advice_without_quorum(rows); has_verdict && !advice.empty())
    write_error("status: " + advice);
  const ExitStatus status = exit_status_after(rows, judged, read);
  return has_hashes ? status : kExitUnavailable;
}

ExitStatus run_health(const Options& options, Session& session) {
  if (const Result<const Cluster*> named = session.cluster(); !named.ok()) {
    return report("health", named.status());
  }
  Status read = try_to_read(options, session);
  if (read.ok()) read = check_one_cluster(session.cluster().value()->target, options.timeout);
  if (read.code() == StatusCode::kDenied) return report("health", read);
  if (!read.ok()) {
    write_error("health: " + read.reason());
    return kExitUnavailable;
  }
  const Status written = options.write ? try_to_write(options, session) : Status();
  if (written.code() == StatusCode::kDenied) return report("health", written);
  if (!written.ok()) {
    write_error("health: reads work, writes do not: " + written.reason());
    return kExitUnavailable;
  }
  write_output("ok\n");
  return kExitOk;
}

}  // namespace rkv::cli
