#include "systems.h"
#include "table.h"

namespace rkv::bench {
namespace {

constexpr Workload kUpdates = {"transaction", 0, false, true};

double all_servers_us(const LoadResult& result) {
  return result.server_cpu_us + result.backend_cpu_us;
}

double rkvd_us(const LoadRuns& runs) {
  return median(figures_of(runs, &LoadResult::backend_cpu_us).at("rkv"));
}

}  // namespace

void measure_gateway(Table& table, const std::string& folder) {
  const Options& options = table.options();
  for (const std::string& system : table.columns()) {
    table.add_cluster(system, start_etcd_api(system, options, folder));
  }
  LoadRuns puts;
  LoadRuns reads;
  LoadRuns updates;
  // The kinds of calls take turns too, because a row compares two of them.
  for (std::size_t run = 0; run < options.runs; ++run) {
    table.measure_once({kWrites, kInFlight, kConnections, options.seconds}, &puts);
    table.measure_once({kReads, kInFlight, kConnections, options.seconds}, &reads);
    table.measure_once({kUpdates, kInFlight, kConnections, options.seconds}, &updates);
  }
  const auto rate = &LoadResult::operations_per_second;
  table.add_row("puts a second", Better::kMore, figures_of(puts, rate));
  table.add_row("reads a second", Better::kMore, figures_of(reads, rate));
  table.add_row("transactions a second", Better::kMore, figures_of(updates, rate));
  table.add_row("servers: a put, us", Better::kLess, figures_of(puts, all_servers_us));
  table.add_row("servers: a read, us", Better::kLess, figures_of(reads, all_servers_us));
  table.add_row("servers: a transaction, us", Better::kLess, figures_of(updates, all_servers_us));
  table.add_row("rkvd: a put, us", Better::kLess, {{"rkv", {rkvd_us(puts)}}});
  table.add_row("rkvd: a transaction, us", Better::kLess, {{"rkv", {rkvd_us(updates)}}});
  table.add_row("rkvd: a transaction, in puts", Better::kLess,
                {{"rkv", {rkvd_us(updates) / rkvd_us(puts)}}});
  table.add_row("a put, 1 in flight, median, ms", Better::kLess,
                figures_of(table.measure({kWrites, 1, kConnections, options.seconds}),
                           [](const LoadResult& result) { return result.p50_us / 1000; }));
}

}  // namespace rkv::bench
