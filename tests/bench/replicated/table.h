#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "bench/page.h"
#include "closed_loop.h"
#include "options.h"

namespace rkv::bench {

// Unless a line of a table says otherwise.
constexpr std::size_t kReplicas = 3;
constexpr std::size_t kConnections = 30;
constexpr std::size_t kInFlight = 256;
constexpr Workload kWrites = {"write", 0, false};
constexpr Workload kReads = {"read", 100, false};

// By column, a value for each run.
using Runs = std::map<std::string, std::vector<double>>;
using LoadRuns = std::map<std::string, std::vector<LoadResult>>;

Runs figures_of(const LoadRuns& runs, const std::function<double(const LoadResult&)>& figure);

// There is at least one value.
double median(std::vector<double> values);

// "1,000,000".
std::string grouped(std::size_t number);

enum class Better { kMore, kLess };

// A table of docs/performance.txt, with a cluster for each column. The clusters run at the same
// time and take turns, run by run. A row has the median of each column, and then how many times as
// good the column rkv is as each other one.
class Table {
 public:
  // Throws std::runtime_error if `options` name a page that has no table under this heading.
  Table(const Options& options, const std::string& heading, std::vector<std::string> columns);

  const Options& options() const { return options_; }
  const std::vector<std::string>& columns() const { return columns_; }
  const DataSet& data() const { return data_; }

  // Takes the cluster of a column, and creates the keys of data() in it.
  Store& add_cluster(const std::string& column, std::unique_ptr<Store> store);
  void end_clusters() { stores_.clear(); }

  // Calls `measure` for each cluster in each run, when all clusters are quiet.
  void take_turns(const std::function<void(const std::string& column, Store& store)>& measure);
  // The same with a load.
  LoadRuns measure(const LoadPlan& plan);
  // One run of that, which is added to `runs`.
  void measure_once(const LoadPlan& plan, LoadRuns* runs);

  // Prints the row at once. A column without runs has a hyphen.
  void add_row(const std::string& name, Better better, const Runs& runs);
  // Ends the clusters, and writes the rows into the page. Throws std::runtime_error if it cannot.
  void finish();

 private:
  void wait_until_quiet() const;

  const Options& options_;
  const std::vector<std::string> columns_;
  const TablePlace place_;
  const DataSet data_{kFewKeys};
  std::map<std::string, std::unique_ptr<Store>> stores_;
  std::string rows_;
  std::string peer_version_;  // for the caption
};

// Each of these starts the clusters of one table and adds its rows. `folder` exists; the clusters
// have their data there.

// The columns are systems.
void measure_rates(Table& table, const std::string& folder);
// The columns are rkv, and perhaps etcd.
void measure_watches(Table& table, const std::string& folder);
// The same columns. One client of etcd's API calls rkv-etcd, and etcd.
void measure_gateway(Table& table, const std::string& folder);
// The same columns and servers, with the lists and watches of Kubernetes.
void measure_lists(Table& table, const std::string& folder);
// The columns are rkv, with TLS and access rules, and plain. Needs the command openssl.
void measure_tls(Table& table, const std::string& folder);

}  // namespace rkv::bench
