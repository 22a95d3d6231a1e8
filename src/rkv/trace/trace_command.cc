#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <string_view>
#include <tuple>
#include <utility>

#include "base/bytes.h"
#include "rkv/admin/replica_survey.h"
#include "rkv/commands.h"
#include "rkv/handlers.h"
#include "rkv/io/output.h"
#include "rkv/io/stop_signals.h"
#include "rkv/syntax/command_table.h"
#include "rkv/syntax/files.h"
#include "rkv/trace/trace_collector.h"
#include "rkv/trace/trace_plot.h"
#include "rkv/trace/trace_report.h"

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
      std::ranges::count(kTracedCommands, to_command_name(options.arguments[0], false)) == 0) {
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

// Finds the replicas, and begins their traces. Returns the name of the replication.
Result<std::string> begin_traces(Options options, Session& session, TraceCollector& collector) {
  const Result<std::vector<ReplicaAddress>> replicas = replicas_of_servers(options, session);
  if (!replicas.ok()) return replicas.status();
  const client::Target& target = session.cluster().value()->target;
  options.timeout = std::min(options.timeout, kTrialTime);
  std::vector<StatusRow> rows = ask_all(replicas.value(), options, target);
  ask_named(target, options, rows);
  std::string replication;
  for (const StatusRow& row : rows) {
    collector.add_replica(row.replica.id, server_of(row, target), row.status.status());
    if (row.status.ok()) replication = row.status.value().replication;
  }
  if (Status begun = collector.begin(options.timeout); !begun.ok()) return begun;
  return replication;
}

// Tells the traces by which connections the client reads. A server that does not take this is
// missing from the trace too, and is named there.
void name_reader(client::Client& client) {
  const client::Target target = client.target();
  for (const client::Server& server : target.servers()) {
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
  TraceReport trace{std::move(replication), collector.replicas(), {}, {}};
  std::vector<OrderedStep> steps = in_causal_order(collector.take_parts());
  const Duration zero = steps.empty() ? began_at : std::min(began_at, steps.front().time);
  trace.time = summarize_period(steps, lasted);
  trace.lines = lines_of(std::move(steps), zero);
  return show_trace(trace, {}, options);
}

ExitStatus trace_command(const Options& options, Session& session, std::string replication,
                         TraceCollector& collector) {
  const Options command = traced_command_of(options);
  if (command.command == "get" || command.command == "txn") name_reader(*session.client().value());
  const Duration began_at = collector.now();
  ExitStatus status = kExitOk;
  const std::string result = capture_output([&] { status = run_command(command, session); });
  const Duration ended_at = collector.now();
  collector.collect_rest();
  TraceReport trace{std::move(replication), collector.replicas(), {}, {}};
  std::vector<OrderedStep> steps = in_causal_order(collector.take_parts());
  const auto call = std::ranges::find(steps, TraceStep::Kind::kCall, &OrderedStep::kind);
  if (call == steps.end() && status == kExitUsage) return status;
  const Duration zero = call == steps.end() ? began_at : call->time;
  trace.time = summarize_command(steps, ended_at);
  trace.lines = lines_of(std::move(steps), zero);
  return worse_of(status, show_trace(trace, result, options));
}

}  // namespace

ExitStatus run_trace(const Options& options, Session& session) {
  if (const Status checked = check_trace(options); !checked.ok())
    return report_not_tried("trace", checked);
  const Result<client::Client*> client = session.client();
  if (!client.ok()) return report_not_tried("trace", client.status());
  // A command may wait long for its input. Its traces end when rkv closes their connections.
  const client::Trace request{options.trace_time.value_or(kTraceTimeMax),
                              options.trace_time ? 0 : client.value()->id(), options.heartbeats};
  TraceCollector collector(client.value()->target(), request);
  Result<std::string> replication = begin_traces(options, session, collector);
  if (!replication.ok()) return report_not_tried("trace", replication.status());
  if (options.trace_time) return trace_period(options, std::move(replication).value(), collector);
  return trace_command(options, session, std::move(replication).value(), collector);
}

}  // namespace rkv::cli
