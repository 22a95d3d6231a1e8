#include "tls_table.h"

#include <fmt/core.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <utility>

#include "../fail.h"
#include "closed_loop.h"
#include "rkv_store.h"

namespace rkv::bench {
namespace {

constexpr const char* kTlsPreface =
    R"(`make bench` writes this section. This command writes it alone, in about a minute and a half:

    make bench BENCH_OPTIONS='--sections tls'

Two clusters of three rkvd take turns. The one in the column rkv requires TLS with certificates at
all ports, and has 1,000 access rules. Half of them are for the client, each with another prefix.
The one in the column plain has neither. The last column says how many times as good the first one
is. The goal for the rates is 0.85. The client shares the processors, and encrypts too.

    rates        with 256 calls in flight, on 12 connections
    servers      the processor time of all rkvd for one call

)";

constexpr std::size_t kRules = 1000;
constexpr const char* kClientName = "bench.example";

void run_openssl(std::vector<std::string> words) {
  words.insert(words.begin(), "openssl");
  std::vector<char*> pointers(words.size() + 1, nullptr);
  for (std::size_t i = 0; i < words.size(); ++i) pointers[i] = words[i].data();
  pid_t pid = 0;
  int status = 0;
  if (posix_spawnp(&pid, "openssl", nullptr, nullptr, pointers.data(), environ) != 0 ||
      waitpid(pid, &status, 0) != pid || status != 0) {
    fail("the command openssl makes no certificate");
  }
}

// Makes PATH.pem and PATH.key. Without an issuer it is a root.
void make_certificate(const std::string& path, const std::string& issuer = "",
                      const std::string& names = "") {
  run_openssl({"ecparam", "-name", "prime256v1", "-genkey", "-noout", "-out", path + ".key"});
  const std::string subject = "/CN=" + std::filesystem::path(path).filename().string();
  std::vector<std::string> words = {"req", "-x509", "-subj", subject, "-days", "365"};
  words.insert(words.end(), {"-key", path + ".key", "-out", path + ".pem"});
  if (!issuer.empty()) {
    words.insert(words.end(), {"-CA", issuer + ".pem", "-CAkey", issuer + ".key"});
    words.insert(words.end(), {"-addext", "basicConstraints=CA:FALSE"});
    words.insert(words.end(), {"-addext", "subjectAltName=" + names});
  }
  run_openssl(words);
}

// The line that grants the keys of the bench is the last one.
void write_rules(const std::string& path) {
  std::ofstream file(path);
  for (std::size_t i = 1; i < kRules; ++i) {
    const std::string name = i % 2 == 0 ? kClientName : fmt::format("other{}.example", i);
    file << fmt::format("name {} read,write kkk{}/\n", name, i);
  }
  file << fmt::format("name {} read,write kkkk\n", kClientName);
}

Security make_security(const std::string& folder) {
  const std::string at = folder + "/";
  make_certificate(at + "ca");
  make_certificate(at + "peer-ca");
  make_certificate(at + "server", at + "ca", "IP:127.0.0.1");
  make_certificate(at + "peer", at + "peer-ca", "IP:127.0.0.1");
  make_certificate(at + "client", at + "ca", fmt::format("DNS:{}", kClientName));
  write_rules(at + "rules");
  const Result<net::TlsContext> client = net::TlsContext::load(
      {{at + "ca.pem", "--ca"}, {at + "client.pem", "--cert"}, {at + "client.key", "--key"}});
  if (!client.ok()) fail(client.status().reason().c_str());
  return {{"--tls=require", "--ca=" + at + "ca.pem", "--cert=" + at + "server.pem",
           "--key=" + at + "server.key", "--peer-tls=require", "--peer-ca=" + at + "peer-ca.pem",
           "--peer-cert=" + at + "peer.pem", "--peer-key=" + at + "peer.key",
           "--access=" + at + "rules"},
          std::make_shared<net::TlsContext>(client.value())};
}

// The clusters run at the same time and take turns, run by run.
class TlsTable {
 public:
  TlsTable(const Options& options, const std::string& parent) : options_(options) {
    for (const std::string& column : tls_columns()) {
      const std::string folder = fmt::format("{}/tls-{}", parent, column);
      std::filesystem::create_directory(folder);
      auto store = std::make_unique<RkvStore>(options.rkvd, "paxos", folder, kMembers,
                                              column == "rkv" ? make_security(folder) : Security{});
      ClosedLoop(*store, data_, store->leader(), {{"put", 0, true}, 64, 1}).populate();
      stores_[column] = std::move(store);
    }
    fmt::print("{}", table_head(tls_columns()));
  }

  void add_rate(const std::string& name, const LoadPlan& plan) {
    const Runs runs = take_turns(plan);
    add(name + "s a second", true, runs, &LoadResult::operations_per_second);
    add("servers: a " + name + ", us", false, runs, &LoadResult::server_cpu_us);
  }

  void add_latency(const std::string& name, const LoadPlan& plan) {
    add("a " + name + ", 1 in flight, median, us", false, take_turns(plan), &LoadResult::p50_us);
  }

  const std::vector<TableLine>& lines() const { return lines_; }

 private:
  static constexpr std::size_t kMembers = 3;
  using Runs = std::map<std::string, std::vector<LoadResult>>;  // by column

  Runs take_turns(const LoadPlan& plan) {
    Runs runs;
    for (std::size_t run = 0; run < options_.runs; ++run) {
      for (const auto& [column, store] : stores_) {
        // What a cluster still does in the background must not count.
        for (const auto& [name, each] : stores_) each->wait_until_quiet();
        const LoadResult result = ClosedLoop(*store, data_, store->leader(), plan).run();
        if (result.errors > 0) fmt::print("{}: {} calls failed\n", column, result.errors);
        runs[column].push_back(result);
      }
    }
    return runs;
  }

  void add(std::string name, bool is_more_better, const Runs& runs, double LoadResult::*figure) {
    TableLine line{std::move(name), is_more_better, {}};
    for (const auto& [column, results] : runs) {
      std::vector<double> values;
      values.reserve(results.size());
      for (const LoadResult& result : results) values.push_back(result.*figure);
      line.figures[column] = median(values);
    }
    fmt::print("{}", table_row(line, tls_columns()));
    lines_.push_back(std::move(line));
  }

  const Options& options_;
  const DataSet data_{kFewKeys};
  std::map<std::string, std::unique_ptr<Store>> stores_;
  std::vector<TableLine> lines_;
};

}  // namespace

const Section kTlsSection = {"With TLS and access rules", kTlsPreface};

std::vector<std::string> tls_columns() { return {"rkv", "plain"}; }

std::vector<TableLine> measure_tls(const Options& options, const std::string& folder) {
  constexpr Workload kPuts = {"put", 0, false};
  constexpr Workload kGets = {"get", 100, false};
  constexpr std::size_t kInFlight = 256;
  constexpr std::size_t kConnections = 12;
  TlsTable table(options, folder);
  table.add_rate("put", {kPuts, kInFlight, kConnections, options.seconds});
  table.add_rate("get", {kGets, kInFlight, kConnections, options.seconds});
  table.add_latency("put", {kPuts, 1, kConnections, options.seconds});
  table.add_latency("get", {kGets, 1, kConnections, options.seconds});
  return table.lines();
}

}  // namespace rkv::bench
