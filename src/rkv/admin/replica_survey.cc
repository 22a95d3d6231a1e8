#include "rkv/admin/replica_survey.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "client/status/status_query.h"

namespace rkv::cli {

Result<std::vector<ReplicaAddress>> replicas_of_servers(const Options& options, Session& session) {
  const Result<client::Client*> client = session.client();
  if (!client.ok()) return client.status();
  Result<client::ReplicaList> list = client.value()->call(client::AskReplicas(), options.call());
  if (!list.ok()) return list.status();
  return std::move(list.value().replicas);
}

std::vector<StatusRow> ask_all(const std::vector<ReplicaAddress>& replicas, const Options& options,
                               const client::Target& target) {
  const std::vector<client::Server> servers = client::servers_of(replicas);
  if (servers.empty()) return {};
  std::vector<Result<client::ReplicaStatus>> answers =
      ask_each(target.with_servers(servers), client::AskStatus(), options.timeout);
  std::vector<StatusRow> rows;
  for (std::size_t i = 0; i < replicas.size(); ++i) {
    StatusRow row{replicas[i], servers[i].name(), std::move(answers[i])};
    if (row.status.ok() && row.status.value().replica != row.replica.id) {
      row.status =
          Status::unavailable(fmt::format("replica {} answers there, not replica {}",
                                          row.status.value().replica.value, row.replica.id.value));
    }
    rows.push_back(std::move(row));
  }
  std::ranges::sort(
      rows, [](const StatusRow& a, const StatusRow& b) { return a.replica.id < b.replica.id; });
  return rows;
}

bool ask_named(const client::Target& target, const Options& options, std::vector<StatusRow>& rows) {
  const auto has_answer = [](const StatusRow& row) { return row.status.ok(); };
  if (std::ranges::all_of(rows, has_answer)) return false;
  std::vector<client::Server> named = target.servers();
  std::erase_if(named, [&rows](const client::Server& server) {
    return std::ranges::contains(rows, server.name(), &StatusRow::address);
  });
  if (named.empty()) return false;
  const Duration timeout = std::min(options.timeout, kTrialTime);
  std::vector<Result<client::ReplicaStatus>> answers =
      ask_each(target.with_servers(named), client::AskStatus(), timeout);
  bool stands_in = false;
  for (std::size_t i = 0; i < named.size(); ++i) {
    if (!answers[i].ok()) continue;
    const client::ReplicaStatus& status = answers[i].value();
    const auto other = std::ranges::find_if(rows, has_answer);
    if (other != rows.end() && other->status.value().cluster != status.cluster) continue;
    for (StatusRow& row : rows) {
      if (row.status.ok() || row.replica.id != status.replica) continue;
      row = {row.replica, named[i].name(), status};
      stands_in = true;
    }
  }
  return stands_in;
}

client::Server server_of(const StatusRow& row, const client::Target& target) {
  const auto named = std::ranges::find(target.servers(), row.address, &client::Server::name);
  return named != target.servers().end()
             ? *named
             : client::Server{row.replica.host, row.replica.client_port};
}

}  // namespace rkv::cli
