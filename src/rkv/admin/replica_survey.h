#pragma once

#include <vector>

#include "client/core/cluster_verdict.h"
#include "client/core/target.h"
#include "rkv/io/session.h"
#include "rkv/syntax/command_options.h"

// Finds each replica of a cluster, for the commands that call all of them.

namespace rkv::cli {

using client::StatusRow;

constexpr Duration kTrialTime = seconds(3);  // for a call that tests whether such calls work

// The replicas, as the first server that answers knows them.
Result<std::vector<ReplicaAddress>> replicas_of_servers(const Options& options, Session& session);

// The status of each replica, in the order of their ids.
std::vector<StatusRow> ask_all(const std::vector<ReplicaAddress>& replicas, const Options& options,
                               const client::Target& target);

// This host may know a replica by another address than the cluster does, such as a published port
// of a container. So the servers that were named stand in for the replicas that did not answer.
// Returns whether one does.
bool ask_named(const client::Target& target, const Options& options, std::vector<StatusRow>& rows);

// The server that has answered for a row.
client::Server server_of(const StatusRow& row, const client::Target& target);

}  // namespace rkv::cli
