// make bench-replicated: clusters of rkvd, one for each of some replication protocols, beside
// clusters of etcd, on this machine and over loopback, in one run. One process with one thread
// asks; see options.cc for the options.
//
// All clusters of a size run at the same time and take turns, run by run: what else the machine
// does meets them alike. Generator and servers share the processors, so the figures say little for
// themselves: compare those of one run. Each generator is lean (etcd_connection.h), and what it
// takes is counted apart.

#include <fmt/core.h>
#include <unistd.h>

#include <cstdio>
#include <exception>
#include <filesystem>
#include <fstream>
#include <list>
#include <memory>

#include "bench/fail.h"
#include "bench/loopback.h"
#include "beside.h"
#include "closed_loop.h"
#include "etcd_store.h"
#include "options.h"
#include "os/posix/system.h"
#include "report.h"
#include "rkv_store.h"
#include "systems.h"
#include "table.h"
#include "workspace.h"

namespace rkv::bench {
namespace {

constexpr LoadPlan kPopulate = {{"populate", 0, true}, 64, 1, 0};

std::string new_folder(const std::string& parent, const std::string& name) {
  std::string folder = parent + "/" + name;
  std::filesystem::create_directory(folder);
  return folder;
}

// The clusters of one size.
class Comparison {
 public:
  Comparison(const Options& options, const std::string& folder, std::size_t replicas)
      : options_(options), folder_(new_folder(folder, std::to_string(replicas))) {
    for (const std::string& replication : options.replications) {
      auto store = std::make_unique<RkvStore>(options.rkvd, replication,
                                              new_folder(folder_, replication), replicas);
      if (rkv_ == nullptr) rkv_ = store.get();
      stores_.push_back(std::move(store));
    }
    if (options.etcd && EtcdStore::installed()) {
      stores_.push_back(std::make_unique<EtcdStore>(new_folder(folder_, "etcd"), replicas));
    }
    for (const auto& store : stores_) {
      ClosedLoop(*store, data_, store->leader(), kPopulate).populate();
    }
  }

  void run(Report* report) {
    for (const Workload& workload : options_.workloads) {
      for (const std::size_t in_flight : options_.in_flight) {
        measure({workload, in_flight, options_.connections, options_.seconds}, report);
      }
    }
  }

 private:
  void measure(const LoadPlan& plan, Report* report) {
    std::vector<std::vector<LoadResult>> results(stores_.size());
    for (std::size_t run = 0; run < options_.runs; ++run) {
      if (plan.in_flight == 1 && plan.workload.at_leader && rkv_ != nullptr) {
        const std::uint16_t port = rkv_->port(rkv_->leader());
        const Floor floor = measure_floor(port, folder_, options_.seconds / 2);
        report->add_floor(floor);
        write_json(to_json(rkv_->replicas(), floor));
      }
      for (std::size_t i = 0; i < stores_.size(); ++i) {
        Store& store = *stores_[i];
        results[i].push_back(ClosedLoop(store, data_, store.leader(), plan).run());
        write_json(to_json(store.replicas(), store.name(), plan, results[i].back()));
      }
    }
    for (std::size_t i = 0; i < stores_.size(); ++i) {
      report->add(stores_[i]->name(), plan, results[i]);
    }
  }

  void write_json(const std::string& line) const {
    if (!options_.json.empty()) std::ofstream(options_.json, std::ios::app) << line << '\n';
  }

  const Options& options_;
  const std::string folder_;
  const DataSet data_{kFewKeys};
  std::vector<std::unique_ptr<Store>> stores_;
  RkvStore* rkv_ = nullptr;  // the first of them, for the floor
};

void check_installed(const std::vector<std::string>& systems) {
  for (const std::string& system : systems) {
    if (!is_installed(system)) {
      fail(fmt::format("{} is not installed: sh scripts/deps.sh bench", system).c_str());
    }
  }
}

void make_tables(const Options& options, const std::string& folder) {
  std::vector<std::string> two = options.systems;  // the other systems have only rates
  std::erase_if(two, [](const auto& name) { return name != "rkv" && name != "etcd"; });
  // What is missing is refused now, not after all runs.
  const bool has_gateways = options.gateway || options.lists;
  if (options.rates || options.watches || has_gateways) {
    check_installed(options.rates ? options.systems : two);
  }
  if (has_gateways && ::access(options.gateway_program.c_str(), X_OK) != 0) {
    fail(("make bench builds the missing program " + options.gateway_program).c_str());
  }
  struct Section {
    Table table;
    void (*measure)(Table&, const std::string& folder);
  };
  std::list<Section> sections;
  if (options.rates) {
    sections.push_back(
        {{options, "Beside etcd, ZooKeeper and Redis", options.systems}, measure_rates});
  }
  if (options.watches) sections.push_back({{options, "Watches and leases", two}, measure_watches});
  if (options.gateway) sections.push_back({{options, "Through etcd's API", two}, measure_gateway});
  if (options.lists) sections.push_back({{options, "Lists and many watchers", two}, measure_lists});
  if (options.tls) {
    sections.push_back({{options, "With TLS and access rules", {"rkv", "plain"}}, measure_tls});
  }
  for (Section& section : sections) {
    section.measure(section.table, folder);
    section.table.finish();
  }
}

void compare(const Options& options, const std::string& folder) {
  if (options.etcd && !EtcdStore::installed()) {
    fmt::print("etcd is not installed (sh scripts/deps.sh bench): it is left out\n\n");
  }
  for (const std::size_t replicas : options.replicas) {
    Comparison comparison(options, folder, replicas);
    Report report(replicas);
    comparison.run(&report);
    report.print_floor();
  }
}

}  // namespace
}  // namespace rkv::bench

int main(int argc, char** argv) {
  std::setvbuf(stdout, nullptr, _IOLBF, 0);  // what is there when it is stopped is worth having
  const rkv::bench::Options options = rkv::bench::parse_options(argc, argv);
  rkv::bench::enter_own_network();
  rkv::posix::raise_descriptor_limit();  // for 1,000 connections; the servers inherit it
  return rkv::bench::run_in_workspace(options.folder, [&options](const std::string& folder) {
    try {
      if (!options.beside.empty()) return rkv::bench::measure_beside(options, folder);
      if (options.table.empty()) return rkv::bench::compare(options, folder);
      rkv::bench::make_tables(options, folder);
    } catch (const std::exception& error) {
      rkv::bench::fail(error.what());
    }
  });
}
