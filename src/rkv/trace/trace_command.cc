#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <map>
#include <nlohmann/json.hpp>
#include <string_view>
#include <tuple>
#include <utility>

#include "base/bytes.h"
#include "client/status/status_query.h"
#include "rkv/admin/replica_survey.h"
#include "rkv/commands.h"
#include "rkv/handlers.h"
#include "rkv/io/output.h"
#include "rkv/io/stop_signals.h"
#include "rkv/keys/txn_command.h"
#include "rkv/syntax/command_table.h"
#include "rkv/syntax/files.h"
#include "rkv/trace/trace_collector.h"
#include "rkv/trace/trace_plot.h"
#include "rkv/trace/trace_report.h"
#include "rkv/trace/trace_tries.h"

namespace rkv::cli {
namespace {

constexpr auto kTracedCommands =
    std::to_array<std::string_view>({"put", "get", "del", "incr", "append", "txn"});

Status check_trace(const Options& options) {
  if (options.arguments.empty() != options.trace_time.has_value()) {
    return Status::invalid(
        "give either a command, as in 'rkv trace put KEY VALUE', or --for SECONDS");
  }
  if (!options.trace_time &&
      !std::ranges::contains(kTracedCommands, to_command_name(options.arguments[0], false))) {
    return Status::invalid(fmt::format("{} is none of {}; --for shows what other commands cause",
                                       printable(options.arguments[0]),
                                       fmt::join(kTracedCommands, ", ")));
  }
  if (options.transport == net::Transport::kUdp)
    return Status::invalid("goes over TCP only, without -t udp");
  return options.plot_file ? check_plot_file(*options.plot_file) : Status();
}

// The command line without the word trace and its own options.
Options traced_command_of(Options options) {
  options.command = to_command_name(options.arguments.front(), false);
  options.arguments.erase(options.arguments.begin());
  options.arguments_after_dashes =
      std::min(options.arguments_after_dashes, options.arguments.size());
  std::erase_if(options.given,
                [](const GivenOption& it) { return it.is("plot") || it.is("heartbeats"); });
  return options;
}

// What rkv has found out before a trace.
struct TracedCluster {
  std::string replication;
  std::map<std::string, ReplicaId> replicas;  // by their addresses in the member list
  std::vector<client::Server> aliases = {};   // see answering_aliases()

  // 0: not known.
  ReplicaId replica_at(const std::string& server) const {
    const auto found = replicas.find(server);
    return found == replicas.end() ? ReplicaId() : found->second;
  }
};

// It has a client of its own. That of the session would remember a server that hangs, and the
// traced command would then not wait for it.
Result<std::vector<ReplicaAddress>> find_replicas(const Options& options,
                                                  const client::Target& target) {
  client::Client finder(target, {.retry_until_deadline = false, .discover = false});
  if (Status usable = finder.usable(); !usable.ok()) return usable;
  Result<client::ReplicaList> list = finder.call(client::AskReplicas(), options.call());
  if (!list.ok()) return list.status();
  return std::move(list.value().replicas);
}

// The given servers that answer, among those whose names are not in the member list.
std::vector<client::Server> answering_aliases(const client::Target& target, Duration timeout,
                                              const TracedCluster& cluster) {
  std::vector<client::Server> aliases = target.servers();
  std::erase_if(aliases, [&](const auto& it) { return cluster.replicas.contains(it.name()); });
  if (aliases.empty()) return {};
  const auto answers = ask_each(target.with_servers(aliases), client::AskStatus(), timeout);
  std::vector<client::Server> answering;
  for (std::size_t i = 0; i < aliases.size(); ++i) {
    if (answers[i].ok()) answering.push_back(aliases[i]);
  }
  return answering;
}

// Finds the replicas, and begins their traces.
Result<TracedCluster> begin_traces(Options options, const client::Target& target,
                                   TraceCollector& collector) {
  const Result<std::vector<ReplicaAddress>> replicas = find_replicas(options, target);
  if (!replicas.ok()) return replicas.status();
  options.timeout = std::min(options.timeout, kTrialTime);
  std::vector<StatusRow> rows = ask_all(replicas.value(), options, target);
  TracedCluster cluster;
  for (const StatusRow& row : rows) cluster.replicas.emplace(row.address, row.replica.id);
  cluster.aliases = answering_aliases(target, options.timeout, cluster);
  if (!cluster.aliases.empty()) ask_named(target.with_servers(cluster.aliases), options, rows);
  for (const StatusRow& row : rows) {
    collector.add_replica(row.replica.id, server_of(row, target), row.status.status());
    if (row.status.ok()) cluster.replication = row.status.value().replication;
  }
  if (Status begun = collector.begin(options.timeout); !begun.ok()) return begun;
  return cluster;
}

// Tells the traces by which connections the client reads. It leaves out the servers without a
// trace, so that the command still meets their faults.
void name_reader(client::Client& client, const TracedCluster& cluster,
                 const std::vector<TracedReplica>& replicas) {
  const client::Target target = client.target();
  for (const client::Server& server : target.servers()) {
    const auto replica =
        std::ranges::find(replicas, cluster.replica_at(server.name()), &TracedReplica::id);
    const bool is_traced = replica != replicas.end() && replica->is_traced;
    if (!is_traced && !std::ranges::contains(cluster.aliases, server)) continue;
    std::ignore =
        client.call(client::Trace{{}, client.id(), false, server.name()}, {.timeout = kTrialTime});
  }
}

// `result`: what the traced command has printed.
ExitStatus show_trace(const TraceReport& trace, const std::string& result, const Options& options) {
  // The picture comes first, because printing may end the process (SIGPIPE).
  const Status plotted =
      options.plot_file ? replace_file(*options.plot_file, trace_plot(trace)) : Status();
  if (options.format == OutputFormat::kJson) {
    Json json = trace_json(trace);
    if (Json parsed = parse_json(result); !parsed.is_discarded())
      json["result"] = std::move(parsed);
    write_output(to_text(json));
  } else {
    write_output(result);
    if (!result.empty() && !result.ends_with('\n')) write_output("\n");
    write_output(trace_text(trace, options.format == OutputFormat::kTable));
  }
  return plotted.ok() ? kExitOk : report("trace: --plot", plotted);
}

ExitStatus trace_period(const Options& options, std::string replication,
                        TraceCollector& collector) {
  const Duration period = options.trace_time.value_or(Duration());
  const Duration began_at = collector.now();
  {
    const StopSignals signals;
    write_error(fmt::format("trace: recording for {:g} s; Ctrl-C ends it early",
                            static_cast<double>(period.ms()) / 1000));
    collector.collect(period, [] { return StopSignals::count() > 0; });
  }
  const Duration lasted = std::min(period, collector.now() - began_at);
  TraceReport trace{std::move(replication), collector.replicas(), {}, {}, legend_of({})};
  std::vector<OrderedStep> steps = in_causal_order(collector.take_parts());
  trace.zero = steps.empty() ? began_at : std::min(began_at, steps.front().time);
  trace.time = summarize_period(steps, lasted);
  trace.lines = lines_of(std::move(steps), trace.zero);
  return show_trace(trace, {}, options);
}

// `epoch`: the time 0 of the collector.
std::vector<TracedTry> traced_tries(const std::vector<client::Try>& tries,
                                    const TracedCluster& cluster, TimePoint epoch) {
  std::vector<TracedTry> traced;
  traced.reserve(tries.size());
  for (const client::Try& it : tries) {
    traced.push_back(
        {it, cluster.replica_at(it.server), it.opened_at - epoch, it.ended_at - epoch});
  }
  return traced;
}

ExitStatus trace_command(const Options& options, Session& session, const TracedCluster& cluster,
                         TraceCollector& collector) {
  const Options command = traced_command_of(options);
  if (command.command == "get" || command.command == "txn")
    name_reader(*session.client().value(), cluster, collector.replicas());
  const Duration began_at = collector.now();
  ExitStatus status = kExitOk;
  session.tries().begin();
  const std::string result = capture_output([&] { status = run_command(command, session); });
  const Duration ended_at = collector.now();
  std::vector<TracedTry> tries = traced_tries(session.tries().end(), cluster, collector.made_at());
  if (tries.empty() && status == kExitUsage) return status;
  collector.collect_rest();
  std::vector<OrderedStep> steps = in_causal_order(collector.take_parts());
  match_tries(tries, steps);
  TraceReport trace{cluster.replication, collector.replicas(), {}, {}, legend_of(tries)};
  trace.zero = tries.empty() ? began_at : tries.front().opened;
  trace.time = summarize_command(tries, steps, ended_at);
  trace.lines = lines_of(with_client_steps(std::move(steps), tries), trace.zero);
  return worse_of(status, show_trace(trace, result, options));
}

// In the shell, the lines of a transaction that is not run must not be taken for commands.
ExitStatus refuse_trace(const Status& why, const Options& options, Session& session) {
  const bool has_lines = session.in_shell() && !options.arguments.empty() &&
                         has_lines_of_its_own(traced_command_of(options));
  if (!has_lines) return report_not_tried("trace", why);
  const ExitStatus status =
      report_not_tried("trace", why.with_reason(why.reason() + std::string(kLinesAreDropped)));
  drop_transaction(*session.lines());
  return status;
}

}  // namespace

ExitStatus run_trace(const Options& options, Session& session) {
  if (const Status checked = check_trace(options); !checked.ok())
    return refuse_trace(checked, options, session);
  const Result<client::Client*> client = session.client();
  if (!client.ok()) return refuse_trace(client.status(), options, session);
  // A command may wait long for its input. Its traces end when rkv closes their connections.
  const client::Trace request{options.trace_time.value_or(kTraceTimeMax),
                              options.trace_time ? 0 : client.value()->id(), options.heartbeats};
  const client::Target& target = session.cluster().value()->target;
  TraceCollector collector(target, request);
  const Result<TracedCluster> cluster = begin_traces(options, target, collector);
  if (!cluster.ok()) return refuse_trace(cluster.status(), options, session);
  if (options.trace_time) return trace_period(options, cluster.value().replication, collector);
  return trace_command(options, session, cluster.value(), collector);
}

}  // namespace rkv::cli
