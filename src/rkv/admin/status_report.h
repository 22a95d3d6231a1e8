#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "client/core/cluster_verdict.h"
#include "rkv/syntax/command_options.h"

namespace rkv::cli {

using client::counter_of;
using client::StatusRow;

// The text of `rkv status` for these replicas, which are in the order of their ids: a table, drawn
// if the format is kTable. Below it there is a line for each transaction in doubt, for each replica
// that others report as down, and for each replica that reports a problem. Paxos and 2pc have
// columns of their own.
std::string status_table(const std::vector<StatusRow>& rows, OutputFormat format, bool with_hash);

// A shorter table for a terminal, with the most important columns, in at most 100 characters. Below
// it there are also the reasons why replicas do not answer.
std::string short_status_table(const std::vector<StatusRow>& rows, OutputFormat format,
                               bool with_hash);

// The tables give the advice for a replica that does not serve once, with its problem. This cuts
// that advice from another line that quotes the problem.
std::string without_repeated_advice(std::string line, const std::vector<StatusRow>& rows);

// "down" or "refused", as this replica sees that member; else empty.
std::string_view trouble_of_peer(const client::ReplicaStatus& witness, ReplicaId id);

// How far the longest history reaches back. Empty if no replica has one.
std::string describe_history(const std::vector<StatusRow>& rows);
// A line for each release that the replicas run, which says whether they can go back to 0.5.0.
std::string describe_releases(const std::vector<StatusRow>& rows);

}  // namespace rkv::cli
