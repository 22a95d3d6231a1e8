#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/counted.h"
#include "base/limits.h"
#include "base/random.h"
#include "client/core/client.h"
#include "client/core/client_id.h"
#include "os/posix/system.h"
#include "rkv/bench/bench_load.h"
#include "rkv/bench/bench_plot.h"
#include "rkv/bench/bench_report.h"
#include "rkv/handlers.h"
#include "rkv/io/output.h"
#include "rkv/io/progress.h"
#include "rkv/io/stop_signals.h"
#include "rkv/syntax/files.h"
#include "rkv/syntax/shell_quoting.h"

namespace rkv::cli {
namespace {

constexpr Duration kDefaultDuration = seconds(10);
constexpr std::uint64_t kDefaultReadsPercent = 50;
constexpr std::size_t kKeyDigits = 8;                      // at least, behind the prefix
constexpr std::size_t kBytesMax = std::size_t{256} << 20;  // of the values under way at once
constexpr std::size_t kPreparingInFlight = 256;            // puts and dels before and after a run
constexpr std::size_t kPreparingBytes = std::size_t{4} << 20;  // of the values of these puts
// Of the process, besides a socket for each connection.
constexpr std::size_t kOtherDescriptors = 32;

// The command that removes the keys; it asks the same servers.
std::string removing_command(const Options& options, const std::string& prefix, bool has_ranges) {
  std::string rkv = "rkv";
  for (const GivenOption& given : options.given) {
    if (!given.is("servers") && !given.is("replicas")) continue;
    rkv += fmt::format(" {} {}", given.shown, shell_word(given.value));
  }
  const std::string word = shell_word(prefix);
  if (has_ranges) return fmt::format("{} del --prefix {}", rkv, word);
  return fmt::format("{0} ls -0 --consistency eventual -- {1} | xargs -0 -r -n 1000 {0} del --",
                     rkv, word);
}

Result<BenchRun> plan_run(const Options& options) {
  BenchRun run;
  run.options = options.bench;
  BenchOptions& bench = run.options;
  run.workload = options.arguments.empty() ? "mix" : options.arguments[0];
  if (run.workload != "put" && run.workload != "get" && run.workload != "mix") {
    return Status::invalid(
        fmt::format("'{}' is no workload: put, get or mix", printable(run.workload)));
  }
  if (bench.reads_percent && run.workload != "mix") {
    return Status::invalid("--reads goes with mix only");
  }
  run.reads_percent = run.workload == "put"   ? 0
                      : run.workload == "get" ? 100
                                              : bench.reads_percent.value_or(kDefaultReadsPercent);
  if (!bench.duration && !bench.operations) bench.duration = kDefaultDuration;
  if (bench.in_flight * bench.value_size > kBytesMax) {
    return Status::invalid(
        fmt::format("--in-flight times --value-size is {} bytes; the limit is {}",
                    bench.in_flight * bench.value_size, kBytesMax));
  }
  if (bench.key_prefix && bench.key_prefix->empty()) {
    return Status::invalid("--key-prefix is empty, but only keys of the benchmark may begin so");
  }
  run.key_prefix =
      bench.key_prefix.value_or(fmt::format("rkv-bench-{:016x}/", client::draw_client_id()));
  if (run.key_prefix.size() + kKeyDigits > kKeySizeMax) {
    return Status::invalid(
        fmt::format("--key-prefix is longer than {} bytes", kKeySizeMax - kKeyDigits));
  }
  return run;
}

// A benchmark in progress. Keys that may exist are known at any time, so that it can remove them.
class Bench {
 public:
  Bench(BenchRun run, const BenchLoad::Settings& settings)
      : run_(std::move(run)),
        may_exist_(run_.options.keys),
        random_(client::draw_client_id()),
        load_(settings) {}

  // Success: the whole run took place, perhaps with errors. Otherwise why it did not.
  Status measure() {
    Status status = put_every_key();
    if (status.ok() && StopSignals::count() == 0) run_operations();
    return status;
  }

  // Removes all keys.
  Status remove_keys();

  const BenchRun& run() const { return run_; }
  bool has_run() const { return has_run_; }
  // The number of puts that may take effect even after their keys have been removed.
  std::uint64_t puts_in_doubt() const { return puts_in_doubt_; }

 private:
  Status put_every_key();
  void run_operations();
  void show_run(Duration time);
  void note_put(const BenchOperation& operation, const Status& status);

  BenchRun run_;
  bool has_run_ = false;
  std::vector<bool> may_exist_;  // by key
  std::uint64_t puts_in_doubt_ = 0;
  std::uint64_t shown_operations_ = 0;
  Duration shown_at_;
  Random random_;
  Progress progress_;
  BenchLoad load_;
};

// Also connects all connections, so that the run does not measure that.
Status Bench::put_every_key() {
  const std::uint64_t keys = run_.options.keys;
  const std::size_t size = std::max<std::size_t>(run_.options.value_size, 1);
  Status failure;
  std::uint64_t next = 0;
  std::uint64_t done = 0;
  BenchPhase phase;
  phase.operations = std::max(keys, run_.options.connections);
  phase.in_flight = std::clamp<std::size_t>(kPreparingBytes / size, 1, kPreparingInFlight);
  phase.next = [&] {
    const std::uint64_t key = next++ % keys;
    may_exist_[key] = true;
    return BenchOperation{BenchOperation::Kind::kPut, key};
  };
  phase.ended = [&](const BenchOperation& operation, Duration, Duration, const Status& status) {
    ++done;
    note_put(operation, status);
    if (!status.ok() && failure.ok()) failure = status;
    return failure.ok();
  };
  phase.tick = [&](Duration) { progress_.show(done, phase.operations, "putting the keys"); };
  load_.run(phase);
  progress_.erase();
  return failure;
}

void Bench::note_put(const BenchOperation& operation, const Status& status) {
  if (operation.kind == BenchOperation::Kind::kPut &&
      certainty_of(status.code()) == Certainty::kUnknown) {
    ++puts_in_doubt_;
  }
}

void Bench::run_operations() {
  const BenchOptions& options = run_.options;
  BenchFigures& figures = run_.figures;
  BenchPhase phase;
  phase.operations = options.operations.value_or(UINT64_MAX);
  phase.duration = options.duration.value_or(Duration{});
  phase.rate = options.rate.value_or(0);
  phase.in_flight = options.in_flight;
  phase.next = [&] {
    const std::uint64_t key = random_.below(options.keys);
    const bool is_get = random_.below(100) < run_.reads_percent;
    return BenchOperation{is_get ? BenchOperation::Kind::kGet : BenchOperation::Kind::kPut, key};
  };
  phase.ended = [&](const BenchOperation& operation, Duration time, Duration latency,
                    const Status& status) {
    note_put(operation, status);
    figures.add(operation.kind == BenchOperation::Kind::kGet, time, latency, status);
    return true;
  };
  phase.tick = [&](Duration time) { show_run(time); };
  const BenchPhaseEnd end = load_.run(phase);
  progress_.erase();
  figures.elapsed = end.elapsed;
  figures.not_begun = end.not_begun;
  has_run_ = true;
}

// The throughput since the line was last shown, and what has failed so far.
void Bench::show_run(Duration time) {
  constexpr Duration kShowEvery = milliseconds(500);
  const Duration span = time - shown_at_;
  if (span < kShowEvery) return;
  const std::uint64_t operations = run_.figures.operations();
  const double rate =
      static_cast<double>(operations - shown_operations_) * 1e9 / static_cast<double>(span.ns);
  const std::string text = fmt::format("{}, {:.0f} operations/s, {}", run_.workload, rate,
                                       counted(run_.figures.error_count(), "error"));
  if (run_.options.duration) {
    progress_.show(static_cast<std::uint64_t>(time.ns),
                   static_cast<std::uint64_t>(run_.options.duration->ns), text);
  } else {
    progress_.show(operations, *run_.options.operations, text);
  }
  shown_at_ = time;
  shown_operations_ = operations;
}

Status Bench::remove_keys() {
  const auto count = static_cast<std::uint64_t>(std::ranges::count(may_exist_, true));
  if (count == 0) return Status();
  Status failure;
  std::uint64_t next = 0;
  run_.keys_left = count;
  BenchPhase phase;
  phase.operations = count;
  phase.in_flight = kPreparingInFlight;
  phase.ends_at_signal = false;
  phase.next = [&] {
    while (!may_exist_[next]) ++next;
    return BenchOperation{BenchOperation::Kind::kDel, next++};
  };
  phase.ended = [&](const BenchOperation&, Duration, Duration, const Status& status) {
    if (status.ok() || status.code() == StatusCode::kNotFound) {
      --run_.keys_left;
    } else if (failure.ok()) {
      failure = status;
    }
    return failure.ok();
  };
  phase.tick = [&](Duration) {
    progress_.show(count - run_.keys_left, count, "removing the keys");
  };
  load_.run(phase);
  progress_.erase();
  if (failure.ok() && run_.keys_left > 0) return Status::unavailable("interrupted");
  return failure;
}

// Whether the cluster can remove a range. Fails if it does not serve, or if there are keys with
// this prefix already.
Result<bool> look_at_cluster(client::Client& client, const std::string& prefix,
                             const Options& options) {
  client::RangeQuery query;
  query.range = client::Range::of_prefix(prefix);
  query.what = client::RangeWhat::kKeys;
  query.limit = 1;
  query.one_page = true;
  client::CallOptions call;
  call.timeout = options.timeout;
  client::PageOutcome page = client.call(client::ReadPage{query}, call);
  // Only paxos has linearizable ranges, and can remove them.
  const bool has_ranges = page.status.code() != StatusCode::kInvalid;
  if (!has_ranges) {
    call.consistency = client::Consistency::kEventual;
    page = client.call(client::ReadPage{query}, call);
  }
  if (!page.status.ok()) return page.status;
  if (page.entries.empty()) return has_ranges;
  return Status::invalid(
      fmt::format("there are keys that begin with {}; the benchmark would replace and remove them",
                  printable(prefix, 300)));
}

BenchLoad::Settings load_settings(const Options& options, const BenchRun& run,
                                  const client::Client& first) {
  return {.target = first.target(),
          .connections = run.options.connections,
          .key_prefix = run.key_prefix,
          .value_size = run.options.value_size,
          .client = {.timeout = options.timeout,
                     .discover = false,  // only the servers that were named are measured
                     .operations_max = BenchOptions::kInFlightMax + 1,
                     .bytes_max = kBytesMax + BenchOptions::kInFlightMax * kKeySizeMax,
                     .recorder = first.options().recorder,
                     .process = first.options().process},
          .call = options.call()};
}

ExitStatus report_errors(const BenchFigures& figures) {
  flush_output();  // both streams may go to one file
  ExitStatus worst = kExitOk;
  for (const auto& [code, kind] : figures.errors) {
    worst = worse_of(worst, exit_status_of(code));
    write_error(fmt::format("bench: {} times {}, first: {}", kind.count, to_string(code),
                            kind.first_reason));
  }
  return worst;
}

// What is left to do for the user, if the keys could not all be removed, or may come back.
ExitStatus report_keys(const Bench& bench, const Status& removed, const std::string& command) {
  const std::uint64_t left = bench.run().keys_left;
  if (!removed.ok()) {
    const ExitStatus status = report("bench: removing the keys", removed);
    write_error(fmt::format("bench: up to {} may still be there; this removes them: {}",
                            counted(left, "key"), command));
    return status;
  }
  if (bench.puts_in_doubt() > 0) {
    write_error(fmt::format("bench: {} may yet take effect; this removes their keys: {}",
                            counted(bench.puts_in_doubt(), "put"), command));
  }
  return kExitOk;
}

ExitStatus write_results(const BenchRun& run, const Options& options) {
  write_output(options.format == OutputFormat::kJson ? bench_json(run)
                                                     : bench_text(run, options.format));
  const ExitStatus status = report_errors(run.figures);
  if (!options.plot_file) return status;
  const Status written = replace_file(*options.plot_file, bench_plot(run));
  return written.ok() ? status : worse_of(status, report("bench: --plot", written));
}

// `has_ranges`: see look_at_cluster().
ExitStatus run_in_cluster(const Options& options, const BenchRun& run,
                          const BenchLoad::Settings& settings, bool has_ranges) {
  const StopSignals signals;
  Bench bench(run, settings);
  const Status measured = bench.measure();
  // Before anything is printed, as that may end the process (SIGPIPE).
  const Status removed = bench.remove_keys();
  ExitStatus status = measured.ok() ? kExitOk : report("bench: putting the keys", measured);
  if (bench.has_run()) status = worse_of(status, write_results(bench.run(), options));
  return worse_of(
      status, report_keys(bench, removed, removing_command(options, run.key_prefix, has_ranges)));
}

Status check_descriptors(std::uint64_t connections) {
  const std::uint64_t limit = posix::raise_descriptor_limit();
  if (connections + kOtherDescriptors <= limit) return Status();
  return Status::invalid(fmt::format(
      "--connections is {}, but this process may have only {} files and sockets open (ulimit -n)",
      connections, limit));
}

}  // namespace

ExitStatus run_bench(const Options& options, Session& session) {
  const Result<BenchRun> run = plan_run(options);
  Status status = run.status();
  if (status.ok() && options.plot_file) status = check_plot_file(*options.plot_file);
  if (status.ok()) status = check_descriptors(options.bench.connections);
  if (!status.ok()) return report_not_tried("bench", status);
  const Result<client::Client*> client = session.client();
  if (!client.ok()) return report_not_tried("bench", client.status());
  const std::string& prefix = run.value().key_prefix;
  const Result<bool> has_ranges = look_at_cluster(*client.value(), prefix, options);
  if (!has_ranges.ok()) return report_not_tried("bench", has_ranges.status());
  if (options.format != OutputFormat::kJson) {
    write_output(fmt::format("keys begin with {} and are removed at the end\n", printable(prefix)));
    flush_output();
  }
  const ExitStatus exit_status =
      run_in_cluster(options, run.value(), load_settings(options, run.value(), *client.value()),
                     has_ranges.value());
  if (StopSignals::count() > 0) {
    flush_output();
    StopSignals::raise_last();
  }
  return exit_status;
}

}  // namespace rkv::cli
