#include "gateway_table.h"

#include <fmt/core.h>
#include <unistd.h>

#include <filesystem>
#include <map>
#include <memory>
#include <utility>

#include "../fail.h"
#include "closed_loop.h"
#include "etcd_store.h"
#include "systems.h"

namespace rkv::bench {
namespace {

constexpr const char* kGatewayPreface =
    R"(`make bench` writes this section. This command writes it alone, in about a minute and a half:

    make bench BENCH_OPTIONS='--sections etcd'

One client speaks etcd's gRPC API to three members of etcd, and to three rkvd with an rkv-etcd
before each. Keys, values and connections are as above, and 256 calls are in flight. The last column
says how many times as good rkv is. The goals are for that column.

    read         a linearizable Range of one key
    transaction  Kubernetes' update: if the key still has the mod revision that the client knows, a
                 put, else a get. No two calls conflict, so each one puts
    servers      the processor time of all servers for one call, with that of the gateways
    rkvd         the same of the three rkvd alone. The goal for a transaction is at most 1.3 puts

)";

std::string gateway_program(const Options& options) {
  return std::filesystem::path(options.rkvd).replace_filename("rkv-etcd");
}

// The clusters run at the same time and take turns, run by run.
class GatewayTable {
 public:
  GatewayTable(const Options& options, const std::string& folder) : options_(options) {
    for (const std::string& system : options.systems) {
      Store& store = *(stores_[system] = start(system, folder));
      ClosedLoop(store, data_, store.leader(), {kPuts, 64, kGatewayConnections}).populate();
    }
    fmt::print("{}", table_head(options.systems));
  }

  void add_rates() {
    Figures puts;
    Figures reads;
    Figures updates;
    for (std::size_t run = 0; run < options_.runs; ++run) {
      take_turns(kPuts, kInFlight, &puts);
      take_turns(kReads, kInFlight, &reads);
      take_turns(kUpdates, kInFlight, &updates);
    }
    add("puts a second (goal: 3)", true, puts.rate);
    add("reads a second (goal: 4)", true, reads.rate);
    add("transactions a second (goal: 2.5)", true, updates.rate);
    add("servers: a put, us", false, puts.servers_us);
    add("servers: a read, us", false, reads.servers_us);
    add("servers: a transaction, us", false, updates.servers_us);
    add("rkvd: a put, us", false, {{"rkv", puts.rkvd_us}});
    add("rkvd: a transaction, us", false, {{"rkv", updates.rkvd_us}});
    add("rkvd: a transaction, in puts", false,
        {{"rkv", {median(updates.rkvd_us) / median(puts.rkvd_us)}}});
  }

  void add_latency() {
    Figures puts;
    for (std::size_t run = 0; run < options_.runs; ++run) take_turns(kPuts, 1, &puts);
    add("a put, 1 in flight, median, ms", false, puts.p50_ms);
  }

  const std::vector<TableLine>& lines() const { return lines_; }

 private:
  static constexpr std::size_t kMembers = 3;
  static constexpr std::size_t kGatewayConnections = 30;
  static constexpr std::size_t kInFlight = 256;
  static constexpr Workload kPuts = {"put", 0, false};
  static constexpr Workload kReads = {"read", 100, false};
  static constexpr Workload kUpdates = {"transaction", 0, false, true};

  using Runs = std::map<std::string, std::vector<double>>;  // by system
  struct Figures {
    Runs rate;
    Runs p50_ms;
    Runs servers_us;
    std::vector<double> rkvd_us;
  };

  std::unique_ptr<Store> start(const std::string& system, const std::string& parent) const {
    if (system != "rkv") return start_store(system, options_, parent, kMembers);
    const std::string folder = parent + "/gateways";
    std::filesystem::create_directory(folder);
    return std::make_unique<GatewayStore>(options_.rkvd, gateway_program(options_), folder,
                                          kMembers);
  }

  // One run of each system.
  void take_turns(const Workload& workload, std::size_t in_flight, Figures* figures) {
    const LoadPlan plan = {workload, in_flight, kGatewayConnections, options_.seconds};
    for (const auto& [system, store] : stores_) {
      // What a cluster still does in the background must not count.
      for (const auto& [name, each] : stores_) each->wait_until_quiet();
      const LoadResult result = ClosedLoop(*store, data_, store->leader(), plan).run();
      if (result.errors > 0) {
        fmt::print("{}: {} calls of the kind \"{}\" failed\n", store->name(), result.errors,
                   workload.name);
      }
      figures->rate[system].push_back(result.operations_per_second);
      figures->p50_ms[system].push_back(result.p50_us / 1000);
      figures->servers_us[system].push_back(result.server_cpu_us + result.backend_cpu_us);
      if (system == "rkv") figures->rkvd_us.push_back(result.backend_cpu_us);
    }
  }

  void add(std::string name, bool is_more_better, const Runs& runs) {
    TableLine line{std::move(name), is_more_better, {}};
    for (const auto& [system, values] : runs) line.figures[system] = median(values);
    fmt::print("{}", table_row(line, options_.systems));
    lines_.push_back(std::move(line));
  }

  const Options& options_;
  const DataSet data_{kFewKeys};
  std::map<std::string, std::unique_ptr<Store>> stores_;
  std::vector<TableLine> lines_;
};

}  // namespace

const Section kGatewaySection = {"Through etcd's API", kGatewayPreface};

void check_has_gateway(const Options& options) {
  const std::string program = gateway_program(options);
  if (access(program.c_str(), X_OK) != 0) {
    fail(fmt::format("there is no program {}; make bench builds it", program).c_str());
  }
}

std::vector<TableLine> measure_gateway(const Options& options, const std::string& folder) {
  GatewayTable table(options, folder);
  table.add_rates();
  table.add_latency();
  return table.lines();
}

}  // namespace rkv::bench
